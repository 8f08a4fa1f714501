import { monotonicNow } from "../clock.ts";

/**
 * A timer whose time is put off again and again. Deno wakes the process even for a timer that was cleared, and one that
 * fires costs more still. So an earlier timer is kept until it covers less than half of the time.
 */
export class DeadlineTimer implements Disposable {
  readonly #onDue: () => void;
  readonly #now: () => number;
  #dueAt = Infinity;
  #firesAt = Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onDue: () => void, now: () => number = () => monotonicNow()) {
    this.#onDue = onDue;
    this.#now = now;
  }

  /** Replaces the time at which the listener is called; Infinity means never. */
  set(dueAt: number): void {
    this.#dueAt = dueAt;
    const now = this.#now();
    if (dueAt === Infinity || dueAt >= this.#firesAt && this.#firesAt >= (now + dueAt) / 2) return;
    clearTimeout(this.#timer);
    this.#firesAt = dueAt;
    this.#timer = setTimeout(() => this.#fire(), Math.max(0, Math.ceil(dueAt - now)));
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#firesAt = Infinity;
  }

  #fire(): void {
    this.#firesAt = Infinity;
    if (this.#now() < this.#dueAt) this.set(this.#dueAt);
    else this.#onDue();
  }
}
