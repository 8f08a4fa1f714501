/**
 * Lets operations wait as long as units take. Only the hosts know their limits, and a unit can extend its own. A timeout
 * that covered all that would also wait for hours for a master that is gone. So operations keep their timeouts, and
 * measure them with this clock.
 * @module
 */
import { abandonAfter } from "../base/async/abortable.ts";
import { sleep } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import type { Configuration } from "../config/configuration.ts";
import type { ClusterCollector } from "./collect/cluster_collector.ts";
import type { MasterStatus } from "./collect/master_status.ts";
import { answering, masterName } from "./snapshot.ts";

type ReadStatuses = (signal: AbortSignal) => Promise<readonly (MasterStatus | undefined)[]>;

const INTERVAL_MS = 2000;
const READ_LIMIT_MS = 10_000;

/** Stands still while a master reports that a unit starts or stops. A repeated attempt counts, so a loop of them ends. */
export class UnitClock implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #following: Promise<void>;
  /** For how long each step had lasted at its last report; Infinity once it was repeated. */
  readonly #steps = new Map<string, number>();
  #skippedMs = 0;
  #stoppedAt: number | undefined;

  constructor(read: ReadStatuses, { intervalMs = INTERVAL_MS } = {}) {
    this.#following = this.#follow(read, intervalMs);
  }

  readonly now = (): number => (this.#stoppedAt ?? monotonicNow()) - this.#skippedMs;

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#following;
  }

  async #follow(read: ReadStatuses, intervalMs: number): Promise<void> {
    const { signal } = this.#stop;
    const limit = { act: "Asking the masters", timeoutMs: READ_LIMIT_MS, signal };
    while (true) {
      await sleep(intervalMs, signal);
      if (signal.aborted) return;
      const statuses = await abandonAfter(read, limit).catch(() => []);
      const busy = statuses.filter((status) => status && this.#noteStep(status));
      const time = monotonicNow();
      this.#skippedMs += time - (this.#stoppedAt ?? time);
      this.#stoppedAt = busy.length > 0 ? time : undefined;
    }
  }

  /** Returns whether the master is in the first attempt of a step. */
  #noteStep({ node, unitStep: step }: MasterStatus): boolean {
    if (step === undefined) return false;
    const key = `${masterName(node)} ${step.kind} ${step.unit}`;
    const isFirst = step.forMs >= (this.#steps.get(key) ?? 0);
    this.#steps.set(key, isFirst ? step.forMs : Infinity);
    return isFirst;
  }
}

/** A clock that follows all masters; undefined without units. */
export function openUnitClock(
  cluster: Pick<ClusterCollector, "collect">,
  { jobmanager: { command } }: Configuration,
): UnitClock | undefined {
  return command?.units &&
    new UnitClock(async (signal) =>
      answering(await cluster.collect({ limitMs: INTERVAL_MS, signal })).map(({ status }) => status)
    );
}
