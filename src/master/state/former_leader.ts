/**
 * Lets a former leader go first if it has lost its lease with unsaved changes of its files. Masters ask each other
 * directly, because that leader may not have reached ZooKeeper again. This affects only the order, never safety.
 * @module
 */
import { abandonAfter } from "../../base/async/abortable.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { MasterStatus } from "../../diagnosis/collect/master_status.ts";
import type { Obstacle } from "../../election/failsafe/member.ts";
import type { Lineage } from "../../state/files/path_record.ts";

type Answer = Pick<MasterStatus, "unsavedFiles" | "fitness">;

export interface FormerLeaderOptions {
  /** `host:port` of the other masters. */
  others: () => readonly string[];
  ask: (master: string, signal: AbortSignal) => Promise<Answer | undefined>;
  /** Whether no other master has saved since that leadership. */
  isLatest: (lineage: Lineage, signal: AbortSignal) => Promise<boolean>;
  /** Whether any leader is published. */
  isPublished: () => boolean;
  isLeading: () => boolean;
  sessionTimeoutMs: number;
}

const ANSWER_LIMIT_MS = 1000;
const INTERVAL_MS = 500;

export class FormerLeader {
  readonly #options: FormerLeaderOptions;
  /** The masters that have answered their last request since the leader's heartbeat is overdue. */
  readonly #answering = new Set<string>();
  #leaderSeenAt = -Infinity;
  /** The latest heartbeat of the first candidate, and since when it has sent them without a gap. */
  #beat = { id: "", at: -Infinity, since: -Infinity };
  #wait: { master: string; epoch: string; until: number } | undefined;

  constructor(options: FormerLeaderOptions) {
    this.#options = options;
  }

  /**
   * A single heartbeat shows no leader: after an outage, ZooKeeper still has the nodes of the former one, and its
   * session may even continue.
   */
  readonly onHeartbeat = (path: string, version: number): void => {
    const [before, id, at] = [this.#beat, `${path} ${version}`, monotonicNow()];
    if (id === before.id) return;
    const gapMs = this.#options.sessionTimeoutMs / 2;
    const since = at - before.at < gapMs ? before.since : at;
    this.#beat = { id, at, since };
    if (at - since >= gapMs && this.#options.isPublished()) this.#sawLeader();
  };

  #sawLeader(): void {
    this.#leaderSeenAt = monotonicNow();
    this.#answering.clear();
  }

  /** Finds out before an eviction which masters are silent, so that no failover waits for their answer. */
  async watch(signal: AbortSignal): Promise<void> {
    const { isLeading, others } = this.#options;
    while (true) {
      await delay(untilTickMs(INTERVAL_MS), { signal });
      if (isLeading()) this.#sawLeader();
      if (this.#silence !== "overdue") continue;
      await Promise.all(others().map((master) => this.#ask(master, signal)));
    }
  }

  /** Why this master, which is first in the queue, must not lead yet. */
  async obstacle(signal: AbortSignal): Promise<Obstacle | undefined> {
    const { others, sessionTimeoutMs } = this.#options;
    const asked = this.#silence === "outage" ? others() : [...this.#answering];
    if (asked.length === 0) return undefined;
    const found = await Promise.any(asked.map((master) => this.#requireUnsaved(master, signal)))
      .catch(() => undefined);
    signal.throwIfAborted();
    if (found === undefined) return undefined;
    const [{ master, epoch }, now] = [found, monotonicNow()];
    if (this.#wait?.master !== master || this.#wait.epoch !== epoch) {
      this.#wait = { master, epoch, until: now + sessionTimeoutMs };
    }
    if (now >= this.#wait.until) return undefined;
    return {
      reason: `${master} has lost its lease with unsaved files, and goes first`,
      yieldsTo: [{ participant: master }],
      until: Math.min(this.#wait.until, now + INTERVAL_MS),
    };
  }

  /** After an outage that is longer than any failover, or a start, earlier answers say nothing. */
  get #silence(): "none" | "overdue" | "outage" {
    const sessions = (monotonicNow() - this.#leaderSeenAt) / this.#options.sessionTimeoutMs;
    return sessions < 0.5 ? "none" : sessions < 3 ? "overdue" : "outage";
  }

  async #requireUnsaved(
    master: string,
    signal: AbortSignal,
  ): Promise<{ master: string; epoch: string }> {
    const { unsavedFiles, fitness } = await this.#ask(master, signal) ?? {};
    const limit = {
      act: "Reading the last save",
      timeoutMs: this.#options.sessionTimeoutMs,
      signal,
    };
    if (
      unsavedFiles && fitness?.level !== "down" && fitness?.level !== "barred" &&
      await abandonAfter((signal) => this.#options.isLatest(unsavedFiles, signal), limit)
    ) return { master, epoch: unsavedFiles.epoch };
    throw new Error(`${master} does not go first`);
  }

  async #ask(master: string, signal: AbortSignal): Promise<Answer | undefined> {
    const limit = { act: "The request", timeoutMs: ANSWER_LIMIT_MS, signal };
    const answer = await abandonAfter((signal) => this.#options.ask(master, signal), limit)
      .catch(() => undefined);
    if (answer === undefined) this.#answering.delete(master);
    else this.#answering.add(master);
    return answer;
  }
}
