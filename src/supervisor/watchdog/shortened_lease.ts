import { DeadlineTimer } from "../../base/async/deadline_timer.ts";
import { monotonicNow } from "../../base/clock.ts";
import { LeadershipLostError } from "../../election/leadership.ts";
import type { Lease } from "../virtual_ip/guarded_addresses.ts";

/** A lease without its last part. Like the whole one, it is never extended after its deadline. */
export class ShortenedLease implements Lease, Disposable {
  readonly #whole: Lease;
  readonly #lost = new AbortController();
  readonly #timer = new DeadlineTimer(() => this.#check());
  readonly #onLoss = (): void => this.#check();
  readonly #unsubscribe: () => void;
  #deadline = Infinity;

  constructor(whole: Lease, reservedMs: number) {
    this.#whole = whole;
    const renew = (): void => {
      if (this.lost.aborted) return;
      this.#deadline = whole.deadline() - reservedMs;
      this.#timer.set(this.#deadline);
    };
    // The first listener, so that those of `onRenewal()` see the new deadline.
    this.#unsubscribe = whole.onRenewal(renew);
    whole.lost.addEventListener("abort", this.#onLoss);
    renew();
  }

  get lost(): AbortSignal {
    this.#check();
    return this.#lost.signal;
  }

  deadline(): number {
    this.#check();
    return this.#deadline;
  }

  onRenewal(listener: () => void): () => void {
    return this.#whole.onRenewal(listener);
  }

  end(reason: unknown): void {
    this.#deadline = Math.min(this.#deadline, monotonicNow());
    this.#lost.abort(reason);
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.#whole.lost.removeEventListener("abort", this.#onLoss);
    this.#timer[Symbol.dispose]();
  }

  #check(): void {
    const { lost } = this.#whole;
    if (lost.aborted) this.end(lost.reason);
    else if (monotonicNow() >= this.#deadline) {
      this.end(
        new LeadershipLostError("Leadership ended: the watchdog needs the rest of its lease"),
      );
    }
  }
}
