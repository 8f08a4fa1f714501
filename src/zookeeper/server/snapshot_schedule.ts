import { delay } from "../../base/async/delay.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import type { ServerStatistics } from "./statistics.ts";
import type { Store } from "./storage/mod.ts";
import type { Database } from "./tree/mod.ts";

const CHECK_INTERVAL_MS = 1000;

/** How much may be logged before a snapshot is due. */
export interface SnapshotLimits {
  readonly records: number;
  readonly bytes: number;
}

/**
 * Decides when a snapshot is due: at a random point between half and all of the limits, as in
 * ZooKeeper, so that servers that started together do not pause together (SyncRequestProcessor, 3.8).
 */
export class SnapshotSchedule {
  readonly #limits: SnapshotLimits;
  readonly #random: () => number;
  #records = 0;
  #bytes = 0;
  #due: SnapshotLimits;

  constructor(limits: SnapshotLimits, random: () => number = Math.random) {
    this.#limits = limits;
    this.#random = random;
    this.#due = this.#nextDue();
  }

  get isDue(): boolean {
    return this.#records >= this.#due.records || this.#bytes >= this.#due.bytes;
  }

  /** Counts a record that was logged. */
  count(bytes: number): void {
    this.#records++;
    this.#bytes += bytes;
  }

  /** A snapshot was started: counts from zero. A large tree is not written more often than its size is logged. */
  restart(treeBytes = 0): void {
    this.#records = this.#bytes = 0;
    const { records, bytes } = this.#nextDue();
    this.#due = { records, bytes: Math.max(bytes, treeBytes) };
  }

  #nextDue(): SnapshotLimits {
    const fraction = 0.5 + this.#random() / 2;
    return { records: this.#limits.records * fraction, bytes: this.#limits.bytes * fraction };
  }
}

/**
 * Takes a snapshot whenever one is due, until the signal aborts, so that the next start need not
 * replay the whole log. If it cannot be written, the log is kept, and the next one is due later.
 */
export async function takeSnapshots(
  { schedule, memory, store, statistics, logger }: {
    schedule: SnapshotSchedule;
    memory: Database;
    store: Store;
    statistics: ServerStatistics;
    logger: Logger;
  },
  signal: AbortSignal,
): Promise<void> {
  while (true) {
    await delay(CHECK_INTERVAL_MS, { signal });
    if (!schedule.isDue) continue;
    schedule.restart(memory.treeBytes);
    const startedAtMs = performance.now();
    try {
      await store.snapshot(memory.snapshot(), signal);
    } catch (error) {
      signal.throwIfAborted();
      logger.error("cannot take a snapshot", { error: asError(error) });
      continue;
    }
    statistics.snapshots++;
    const tookMs = Math.round(performance.now() - startedAtMs);
    logger.info("snapshot taken", { nodes: memory.nodeCount, tookMs });
  }
}
