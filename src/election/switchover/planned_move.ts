import { type Acl, orGone, type ZooKeeper } from "#zookeeper";
import { monotonicNow } from "../../base/clock.ts";
import type { Watching } from "../watch_loop.ts";
import { decodeHold, decodeReady, encodeReady, type Hold } from "./documents.ts";

/** A leader that moves because of a defect tries again later, so it does not keep the service down for long. */
export const DEFECT_RETRY_MS = 2000;

/** A move before which the leader releases its resources, and which it cancels if that fails. */
export interface Move {
  /** Of the switchover, if there is one. */
  readonly id?: string;
  readonly target?: string;
  /** A defect of the leader causes it. With a watchdog, it is therefore not cancelled. */
  readonly isForDefect: boolean;
  /** Set if the leader serves nobody, and another master could. It then frees a disk by force. */
  readonly successor?: { canFence(signal: AbortSignal): Promise<boolean> };
  readonly retryMs: number;
  readonly expired?: AbortSignal;
  proceed(): void | Promise<void>;
  hold?(hold: Hold): void;
}

export interface PlannedMoveOptions {
  /** Of the switchover. */
  id: string;
  target?: string;
  /** On the clock of monotonicNow(). */
  deadline: number;
  /** For how long a failed cleanup is repeated, unless the deadline comes first. */
  retryMs: number;
  isForDefect?: boolean;
  onRelease: () => void;
  /** There is something to report. */
  onChange: () => void;
}

/**
 * A switchover without `--force`, as the leader sees it. The leader first releases its resources, and keeps
 * its leadership if that fails.
 */
export class PlannedMove implements Move {
  readonly id: string;
  readonly target?: string;
  readonly isForDefect: boolean;
  readonly retryMs: number;
  readonly #options: PlannedMoveOptions;
  readonly #expired = new AbortController();
  readonly #timer: ReturnType<typeof setTimeout>;
  #hold: Hold | undefined;
  #reported: Hold | undefined;

  constructor(options: PlannedMoveOptions) {
    this.id = options.id;
    this.target = options.target;
    this.isForDefect = options.isForDefect ?? false;
    this.retryMs = options.retryMs;
    this.#options = options;
    // The service is down meanwhile, so this must not depend on ZooKeeper.
    this.#timer = setTimeout(() => this.expire(), Math.max(0, options.deadline - monotonicNow()));
  }

  /** Aborts when the timeout has passed, or the request or its target is gone. */
  get expired(): AbortSignal {
    return this.#expired.signal;
  }

  get isCancelled(): boolean {
    return this.#hold?.isCancelled ?? false;
  }

  expire(): void {
    clearTimeout(this.#timer);
    this.#expired.abort();
  }

  /** Nothing is left on this host: the `handover` of the leadership aborts. */
  proceed(): void {
    this.#options.onRelease();
  }

  /** Tells the requester why the leader does not hand over yet, or not at all. */
  hold(hold: Hold): void {
    if (hold.problem === this.#hold?.problem && !hold.isCancelled) return;
    this.#hold = hold;
    this.#options.onChange();
  }

  /** Adds the latest hold to the target's confirmation, which the requester watches anyway. Can be repeated. */
  async report(
    zk: ZooKeeper,
    { path, acl, watch, signal }: Watching & { path: string; acl: readonly Acl[] },
  ): Promise<void> {
    const hold = this.#hold;
    if (hold === this.#reported) return;
    const data = encodeReady(this.id, hold);
    const node = await orGone(zk.getData(path, { watch, signal }));
    // A node of the leader's session confirms nothing, and the next target replaces it.
    if (node === undefined) await zk.create(path, data, { mode: "ephemeral", acl, signal });
    else if (decodeReady(node.data) === this.id) {
      if (!decodeHold(node.data)?.isCancelled) {
        await zk.setData(path, data, { version: node.stat.version, signal });
      }
      // A target that is stopping may take the node with it before the requester has read it.
      if (hold?.isCancelled && node.stat.ephemeralOwner !== zk.credentials.id) return;
    }
    this.#reported = hold;
  }
}
