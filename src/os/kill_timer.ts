import { libc } from "./libc.ts";

/** Their functions are in libc only since glibc 2.34. */
const [TIMER_CREATE, TIMER_SETTIME, TIMER_DELETE] = Deno.build.arch === "aarch64"
  ? [107n, 110n, 111n]
  : [222n, 223n, 226n];
const [CLOCK_MONOTONIC, SIGKILL] = [1, 9];

/** A timer with which the kernel kills this process, even if it is stopped or waits for its own code. */
export class KillTimer implements Disposable {
  readonly #id: number;

  constructor() {
    // A struct sigevent: the signal follows a value of 8 bytes, and zero means SIGEV_SIGNAL.
    const [event, id] = [new Int32Array(16).fill(SIGKILL, 2, 3), new Int32Array(1)];
    if (libc().createTimer(TIMER_CREATE, CLOCK_MONOTONIC, event, id) !== 0) {
      throw new Error(`Cannot create a timer (os error ${libc().errno()})`);
    }
    this.#id = id[0]!;
  }

  /** Replaces the previous time. 0 stops the timer. */
  killAfter(ms: number): void {
    const [seconds, nanoseconds] = [Math.floor(ms / 1000), Math.floor(ms % 1000 * 1e6)];
    const setting = BigInt64Array.of(0n, 0n, BigInt(seconds), BigInt(nanoseconds));
    libc().changeTimer(TIMER_SETTIME, this.#id, 0, setting, null);
  }

  [Symbol.dispose](): void {
    libc().changeTimer(TIMER_DELETE, this.#id, 0, null, null);
  }
}
