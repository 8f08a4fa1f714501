import { monotonicNow } from "../clock.ts";
import { delay } from "./delay.ts";

/** Limits a rate, and allows a burst after a quiet period. Serves callers in order. */
export class TokenBucket {
  readonly #perMs: number;
  readonly #burst: number;
  /** Negative while callers wait. */
  #tokens: number;
  #countedAt = monotonicNow();

  constructor({ perSecond, burst }: { perSecond: number; burst: number }) {
    this.#perMs = perSecond / 1000;
    this.#burst = burst;
    this.#tokens = burst;
  }

  /** Waits until the rate allows this amount. Rejects with the reason of the signal. */
  async take(amount: number, options: { signal: AbortSignal }): Promise<void> {
    options.signal.throwIfAborted();
    const now = monotonicNow();
    const added = (now - this.#countedAt) * this.#perMs;
    this.#tokens = Math.min(this.#burst, this.#tokens + added) - amount;
    this.#countedAt = now;
    if (this.#tokens < 0) await delay(-this.#tokens / this.#perMs, options);
  }
}
