import {
  formatServer,
  getDataIfExists,
  isFinal,
  isZkError,
  joinPath,
  type Watcher,
  type WatchEvent,
  type ZooKeeper,
} from "#zookeeper";
import { monotonicNow } from "../../base/clock.ts";
import type { ElectionLayout } from "../layout.ts";
import { readLeader } from "../leader_retrieval.ts";
import type { LeaderInformation } from "../leadership.ts";
import { decodeHold, decodeReady, type Hold } from "./documents.ts";
import { isOldLeader, type SwitchoverPlan } from "./plan.ts";
import { watchUntil } from "../watch_loop.ts";

/** The progress of a switchover. */
export interface Progress {
  leader: LeaderInformation | undefined;
  isTargetPresent: boolean;
  /** The leader has run out of time for its cleanup, and restarts its command. */
  isCancelled?: boolean;
}

/** The result of a switchover. */
export type SwitchoverEnd =
  | { kind: "switched"; leader: LeaderInformation }
  | { kind: "failed"; why: "another-leads" | "target-gone" | "timeout" };

/** Decides whether a switchover has ended, and how; undefined while it is in progress. */
export function switchoverEnd(
  { leader, isTargetPresent, isCancelled }: Progress,
  plan: SwitchoverPlan,
): SwitchoverEnd | undefined {
  if (leader !== undefined && !isOldLeader(leader, plan)) {
    return participantOf(leader) === plan.target.participant
      ? { kind: "switched", leader }
      : { kind: "failed", why: "another-leads" };
  }
  if (!isTargetPresent) return { kind: "failed", why: "target-gone" };
  return isCancelled ? { kind: "failed", why: "timeout" } : undefined;
}

/** The name of the leader as a candidate, if it is a master. */
function participantOf({ details }: LeaderInformation): string | undefined {
  return details && formatServer({ hostname: details.host, port: details.webuiPort });
}

/** Observes a switchover on behalf of the operator who requested it. */
export class SwitchoverObserver implements Disposable {
  readonly #zk: ZooKeeper;
  readonly #layout: ElectionLayout;
  readonly #requestId: string;
  readonly #targetPath: string;
  readonly #meter: GapMeter;
  readonly #unsubscribe: () => void;
  readonly #onHold: ((problem: string) => void) | undefined;
  #wasReady = false;
  #hold: Hold | undefined;
  #wake = (): void => {};

  constructor(
    zk: ZooKeeper,
    { layout, plan, requestId, onHold }: {
      layout: ElectionLayout;
      plan: SwitchoverPlan;
      requestId: string;
      onHold?: (problem: string) => void;
    },
  ) {
    this.#zk = zk;
    this.#layout = layout;
    this.#requestId = requestId;
    this.#onHold = onHold;
    this.#targetPath = joinPath(layout.latch, plan.target.name);
    this.#meter = new GapMeter(layout.connectionInfo);
    this.#unsubscribe = zk.onStateChange(() => this.#meter.reset());
  }

  /** For how long no leader was published; undefined if this could not be measured. */
  get gapMs(): number | undefined {
    return this.#meter.gapMs;
  }

  /** Whether the target has confirmed that it is ready: from then on the leader may hand over. */
  get wasReady(): boolean {
    return this.#wasReady;
  }

  /** The last report of a leader that could not hand over. */
  get hold(): Hold | undefined {
    return this.#hold;
  }

  /**
   * Reads the progress after each change, until `decide` returns a result.
   * @throws {ZkError} if the session ends
   */
  async until<T>(
    decide: (progress: Progress) => T | undefined,
    signal: AbortSignal,
  ): Promise<T> {
    return await watchUntil(this.#zk, async ({ watch, hasChanged }) => {
      this.#wake = watch;
      const progress = await this.#readProgress(signal);
      signal.throwIfAborted();
      return progress && !hasChanged() ? decide(progress) : undefined;
    }, { signal });
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }

  /** Undefined without a connection; after a reconnection the progress is read again. */
  async #readProgress(signal: AbortSignal): Promise<Progress | undefined> {
    const options = { watch: this.#watch, signal };
    const { switchover: { ready: readyPath } } = this.#layout;
    const reads = Promise.all([
      readLeader(this.#zk, { ...options, layout: this.#layout, onCorrupt: () => {} }),
      this.#zk.exists(this.#targetPath, options),
      getDataIfExists(this.#zk, readyPath, options),
    ]);
    const read = await reads.catch((error) => {
      if (!isZkError(error, "ConnectionLoss") && !isFinal(this.#zk.state)) throw error;
    });
    if (read === undefined || this.#zk.state.kind !== "connected") return undefined;
    const [leader, target, ready] = read;
    if (leader !== undefined) this.#meter.seen();
    if (ready !== undefined && decodeReady(ready.data) === this.#requestId) {
      this.#wasReady = true;
      const hold = decodeHold(ready.data) ?? this.#hold;
      if (hold?.isCancelled === false && hold.problem !== this.#hold?.problem) {
        this.#onHold?.(hold.problem);
      }
      this.#hold = hold;
    }
    return { leader, isTargetPresent: target !== undefined, isCancelled: this.#hold?.isCancelled };
  }

  readonly #watch: Watcher = (event) => {
    this.#meter.note(event);
    this.#wake();
  };
}

/** Measures for how long no leader was published, from the events of the leader's node. */
export class GapMeter {
  readonly #path: string;
  readonly #now: () => number;
  #vanishedAt: number | undefined;
  #appearedAt: number | undefined;

  constructor(path: string, now: () => number = () => monotonicNow()) {
    this.#path = path;
    this.#now = now;
  }

  /** Undefined until both the start and the end of the gap were seen. */
  get gapMs(): number | undefined {
    if (this.#vanishedAt === undefined || this.#appearedAt === undefined) return undefined;
    return this.#appearedAt - this.#vanishedAt;
  }

  note({ kind, path }: WatchEvent): void {
    if (path !== this.#path) return;
    if (kind === "created") this.seen();
    if (kind !== "deleted") return;
    this.#vanishedAt = this.#now();
    this.#appearedAt = undefined;
  }

  /** The node exists; it may have been created before a watch was set. */
  seen(): void {
    if (this.#vanishedAt !== undefined) this.#appearedAt ??= this.#now();
  }

  /** Discards the measurement: events are delayed while the connection is lost. */
  reset(): void {
    this.#vanishedAt = undefined;
    this.#appearedAt = undefined;
  }
}
