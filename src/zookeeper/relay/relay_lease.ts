import { LatestValue } from "../../base/async/latest_value.ts";
import { monotonicNow, RESUME_CHECK_MS } from "../../base/clock.ts";

/**
 * Until when a relay may connect its program to ZooKeeper. A term lasts as long as each renewal arrives before the
 * deadline, and a connection belongs to one term. So a late renewal cannot hide from the program that the lease had ended.
 */
export class RelayLease implements Disposable {
  readonly #term = new LatestValue<AbortController | undefined>(undefined);
  readonly #onChange: (isValid: boolean) => void;
  #deadline = -Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `onChange` is called at the start and the end of each term, before any connection is affected. */
  constructor(onChange: (isValid: boolean) => void = () => {}) {
    this.#onChange = onChange;
  }

  /** Sets the deadline, on the clock of `monotonicNow()`. */
  renew(deadline: number): void {
    this.check();
    this.#deadline = deadline;
    if (monotonicNow() < deadline && this.#term.value === undefined) {
      this.#onChange(true);
      this.#term.set(new AbortController());
    }
    this.#watch();
  }

  /** Ends the term if its deadline has passed. After a freeze, bytes can be ready before the timer fires. */
  check(): void {
    const term = this.#term.value;
    if (term === undefined || monotonicNow() < this.#deadline) return;
    this.#term.set(undefined);
    this.#onChange(false);
    term.abort();
  }

  /** Waits until the lease is valid; returns a signal that aborts at the end of that term. */
  async term(signal: AbortSignal): Promise<AbortSignal> {
    this.check();
    return (await this.#term.until<AbortController>(Boolean, { signal })).signal;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  #watch(): void {
    clearTimeout(this.#timer);
    this.check();
    if (this.#term.value === undefined) return;
    const waitMs = Math.min(this.#deadline - monotonicNow(), RESUME_CHECK_MS);
    this.#timer = setTimeout(() => this.#watch(), waitMs);
  }
}
