import { continueOnClock } from "../base/clock.ts";
import { libc } from "./libc.ts";

const CLOCK_BOOTTIME = 7;

const timespec = new BigInt64Array(new ArrayBuffer(16));
let isCounting = false;

/** Makes `monotonicNow()` include the time for which the host is suspended, because ZooKeeper keeps counting. */
export function countSuspendedTime(): void {
  if (!isCounting) continueOnClock(sinceBootMs);
  isCounting = true;
}

export function countsSuspendedTime(): boolean {
  return isCounting;
}

/** A clock that all processes of this host share. */
export function sinceBootMs(): number {
  libc().clock_gettime(CLOCK_BOOTTIME, timespec);
  return Number(timespec[0]) * 1000 + Number(timespec[1]) / 1e6;
}
