import { monotonicNow } from "../../../base/clock.ts";
import { ExchangeError } from "./errors.ts";

/** A signal that aborts with the caller's signal, or after a timeout without progress. */
export class ProgressWatch implements Disposable {
  readonly #timeoutMs: number;
  readonly #source: AbortSignal;
  readonly #stop = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #progressedAt = monotonicNow();
  #pauses = 0;

  constructor({ timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal }) {
    this.#timeoutMs = timeoutMs;
    this.#source = signal;
    signal.addEventListener("abort", this.#onAbort);
    this.#arm(timeoutMs);
  }

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** Reports progress, which restarts the timeout. */
  progressed(): void {
    this.#progressedAt = monotonicNow();
  }

  /** Suspends the timeout until `resume`, while nobody waits for the server. Can be nested. */
  pause(): void {
    this.#pauses += 1;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  resume(): void {
    this.#pauses -= 1;
    this.progressed();
    if (this.#pauses === 0) this.#arm(this.#timeoutMs);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#pauses = Infinity;
    this.#source.removeEventListener("abort", this.#onAbort);
  }

  #arm(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(), ms);
  }

  // Progress does not restart the timer, because a new timer for each chunk would be expensive.
  #check(): void {
    const leftMs = this.#progressedAt + this.#timeoutMs - monotonicNow();
    if (leftMs > 0) return this.#arm(leftMs);
    this.#abort(new ExchangeError("timeout", `no progress for ${this.#timeoutMs} ms`));
  }

  readonly #onAbort = (): void => this.#abort(this.#source.reason);

  #abort(reason: unknown): void {
    this[Symbol.dispose]();
    this.#stop.abort(reason);
  }
}
