import { aborted } from "../base/async/abortable.ts";
import { untilTickMs } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import { countsSuspendedTime } from "./boot_clock.ts";
import { libc } from "./libc.ts";

const [CLOCK_BOOTTIME, TFD_CLOEXEC] = [7, 0o2000000];
/** setTimeout() takes 32 bits. */
const MAX_WAIT_MS = 3_600_000;
const SUSPEND_MS = 10;
const DEADLINE_CHECK_MS = 1000;
/** Must be longer than the pause between two checks. */
const SOON_MS = 5000;

/**
 * A timer for deadlines. Deno's timers stop while the host is suspended, so a timer of the kernel runs beside them,
 * which fires as soon as the host resumes. Reading the clock ten times a second instead would cost more processor
 * time than anything else that an idle guard does.
 */
export class Alarm implements Disposable {
  readonly #ring: () => void;
  #at = Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Undefined if the clock does not count suspended time. */
  #fd: number | undefined;
  #isClosed = false;

  /** The listener can be called early, and must then set the alarm again. */
  constructor(ring: () => void) {
    this.#ring = ring;
    if (!countsSuspendedTime()) return;
    const fd = libc().timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC);
    if (fd < 0) throw new Error(`Cannot create a timer (os error ${libc().errno()})`);
    this.#fd = fd;
    void this.#listen(fd);
  }

  /** Rings by this time of `monotonicNow()`. An earlier time stays in effect, so extending a deadline costs nothing. */
  set(time: number): void {
    if (time >= this.#at || this.#isClosed) return;
    this.#at = time;
    const waitMs = Math.min(Math.max(Math.ceil(time - monotonicNow()), 0), MAX_WAIT_MS);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#fire(), waitMs);
    this.#arm(waitMs);
    // The host may have been suspended since the clock was read.
    const leftMs = time - monotonicNow();
    if (leftMs < waitMs - SUSPEND_MS) this.#arm(Math.max(Math.ceil(leftMs), 0));
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    // Ends the read.
    this.#arm(0);
  }

  #fire(): void {
    this.#at = Infinity;
    clearTimeout(this.#timer);
    this.#ring();
  }

  /** The read occupies a thread. If a hung disk has taken all of them, Deno's timer still fires. */
  async #listen(fd: number): Promise<void> {
    const expirations = new Uint8Array(8);
    while (true) {
      await libc().readInBackground(fd, expirations, 8n);
      if (this.#isClosed) break;
      this.#fire();
    }
    this.#fd = undefined;
    libc().close(fd);
  }

  #arm(waitMs: number): void {
    if (this.#fd === undefined) return;
    // A struct itimerspec without an interval. A time of zero would stop the timer.
    const [seconds, nanoseconds] = [Math.floor(waitMs / 1000), waitMs % 1000 * 1e6 + 1];
    const setting = BigInt64Array.of(0n, 0n, BigInt(seconds), BigInt(nanoseconds));
    libc().timerfd_settime(this.#fd, 0, setting, null);
  }
}

/** Reads a deadline when it is due, and regularly to learn of a new one, until the signal aborts. */
export async function watchDeadline(read: () => number, signal: AbortSignal): Promise<void> {
  const check = (): void => {
    const [now, deadline] = [monotonicNow(), read()];
    const isSoon = now < deadline && deadline <= now + SOON_MS;
    alarm.set(isSoon ? deadline : now + untilTickMs(DEADLINE_CHECK_MS));
  };
  using alarm = new Alarm(check);
  check();
  await aborted(signal);
}
