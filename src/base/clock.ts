import { libc } from "../os/libc.ts";

const CLOCK_BOOTTIME = 7;

/** Timers stop while the host is suspended. Code without an `Alarm` reads the clock this often. */
export const RESUME_CHECK_MS = 100;

const timespec = new BigInt64Array(new ArrayBuffer(16));
let originMs: number | undefined;

/** Milliseconds since the start of this process. The clock of all deadlines. */
export function monotonicNow(): number {
  return originMs === undefined ? performance.now() : sinceBootMs() - originMs;
}

/** Makes `monotonicNow()` include the time for which the host is suspended, because ZooKeeper keeps counting. */
export function countSuspendedTime(): void {
  originMs ??= sinceBootMs() - performance.now();
}

export function countsSuspendedTime(): boolean {
  return originMs !== undefined;
}

/** A clock that all processes of this host share. */
export function sinceBootMs(): number {
  libc().clock_gettime(CLOCK_BOOTTIME, timespec);
  return Number(timespec[0]) * 1000 + Number(timespec[1]) / 1e6;
}
