import { abortable } from "../base/async/abortable.ts";
import { abortAfter } from "../base/async/time_limit.ts";
import { monotonicNow } from "../base/clock.ts";

/** A disk that needs longer for one small write counts as hung. */
export const DISK_LIMIT_MS = 5000;

/** Changes one file in order. Each update determines the whole content, so a waiting one is replaced by a later one. */
export class FileUpdates {
  readonly #path: string;
  #next: { update: () => Promise<void>; done: PromiseWithResolvers<void> } | undefined;
  #busySince: number | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Resolves when this update or a later one has succeeded. Rejects if it fails, or as soon as the disk has hung for
   * `limitMs`; it then still runs when the disk responds.
   */
  run(update: () => Promise<void>, limitMs = DISK_LIMIT_MS): Promise<void> {
    const done = this.#next?.done ?? Promise.withResolvers<void>();
    this.#next = { update, done };
    if (this.#busySince === undefined) void this.#runAll();
    const ms = Math.max(0, this.#busySince! + limitMs - monotonicNow());
    const reason = new Error(`Cannot write ${this.#path}: the disk does not respond`);
    return abortAfter({ ms, reason }, (signal) => abortable(done.promise, signal));
  }

  async #runAll(): Promise<void> {
    for (let next; (next = this.#next);) {
      this.#next = undefined;
      this.#busySince = monotonicNow();
      await next.update().then(next.done.resolve, next.done.reject);
    }
    this.#busySince = undefined;
  }
}
