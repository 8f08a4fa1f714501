import { backoff } from "../../base/async/backoff.ts";
import { delay } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";

/** Limits for retries, with exponential backoff. */
export interface RetryLimits {
  /** Maximum number of attempts, including the first. */
  attempts: number;
  /** Maximum time between the starts of the first and the last attempt. */
  withinMs: number;
  /** Delay before the second attempt. It doubles with each attempt up to `maxMs`. */
  initialMs: number;
  maxMs: number;
}

export interface RetryOptions {
  limits: RetryLimits;
  /** True for transient errors. Only retry idempotent operations. */
  isRetriable: (error: unknown) => boolean;
  signal: AbortSignal;
}

/** Counts consecutive failures, and waits between attempts. */
export class Attempts {
  readonly #options: RetryOptions;
  #startedAt = monotonicNow();
  #delays: Generator<number, never, void>;
  #failures = 0;

  constructor(options: RetryOptions) {
    this.#options = options;
    this.#delays = backoff(options.limits);
  }

  /** Number of the current attempt, starting at 1. */
  get count(): number {
    return this.#failures + 1;
  }

  /** Waits before the next attempt. Throws the error if it is permanent or a limit is reached. */
  async waitAfter(error: unknown): Promise<void> {
    const { limits, isRetriable, signal } = this.#options;
    signal.throwIfAborted();
    this.#failures += 1;
    if (!isRetriable(error) || this.#failures >= limits.attempts) throw error;
    const delayMs = this.#delays.next().value;
    if (monotonicNow() + delayMs - this.#startedAt > limits.withinMs) throw error;
    await delay(delayMs, { signal });
  }

  /** Resets all limits, because the current attempt made progress. */
  progressed(): void {
    if (this.#failures > 0) this.#delays = backoff(this.#options.limits);
    this.#failures = 0;
    this.#startedAt = monotonicNow();
  }
}

/** Retries until success, a permanent error or a limit. Then throws the last error. */
export async function withRetries<T>(
  attempt: (count: number) => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  const attempts = new Attempts(options);
  while (true) {
    try {
      return await attempt(attempts.count);
    } catch (error) {
      await attempts.waitAfter(error);
    }
  }
}
