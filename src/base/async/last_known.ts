import { monotonicNow } from "../clock.ts";
import { abortable } from "./abortable.ts";
import { TimeLimit } from "./time_limit.ts";

/**
 * A value from a source that can be slow or hang, such as a name server or a disk. Callers get a fresh value if the
 * source is quick, and otherwise the last one. There is at most one request at a time.
 */
export class LastKnown<T> {
  readonly #load: () => Promise<T>;
  readonly #patienceMs: number;
  #request: { since: number; value: Promise<T> } | undefined;
  #last: { value: T } | undefined;
  #lastDurationMs = 0;

  constructor(load: () => Promise<T>, { patienceMs }: { patienceMs: number }) {
    this.#load = load;
    this.#patienceMs = patienceMs;
  }

  /** The last value that was loaded. */
  get last(): T | undefined {
    return this.#last?.value;
  }

  /** How long the last request took, or the current one if that is longer. */
  get durationMs(): number {
    return Math.max(this.#lastDurationMs, this.#request ? monotonicNow() - this.#request.since : 0);
  }

  /** Without a last value, waits for the source without a limit. Rejects if the source fails in time. */
  async get(): Promise<T> {
    const { since, value } = this.#request ??= { since: monotonicNow(), value: this.#refresh() };
    if (this.#last === undefined) return await value;
    // Callers do not wait for a source that was slow last time.
    const isSlow = this.durationMs > this.#patienceMs;
    using limit = new TimeLimit({ ms: isSlow ? 0 : since + this.#patienceMs - monotonicNow() });
    return await abortable(value, limit.signal).catch((error) => {
      if (error !== limit.signal.reason) throw error;
      return this.#last!.value;
    });
  }

  async #refresh(): Promise<T> {
    const since = monotonicNow();
    try {
      const value = await Promise.try(this.#load);
      this.#last = { value };
      return value;
    } finally {
      this.#lastDurationMs = monotonicNow() - since;
      this.#request = undefined;
    }
  }
}
