/** Timers stop while the host is suspended. Code without an `Alarm` reads the clock this often. */
export const RESUME_CHECK_MS = 100;

let source: (() => number) | undefined;

/** Milliseconds since the start of this process. The clock of all deadlines. */
export function monotonicNow(): number {
  return source === undefined ? performance.now() : source();
}

/** Lets `monotonicNow()` continue on another clock, without a step. */
export function continueOnClock(nowMs: () => number): void {
  const originMs = nowMs() - monotonicNow();
  source = () => nowMs() - originMs;
}

/** The last resort for a wait that the limits of units end. It is far below the maximum of a timer. */
export const LONGEST_UNIT_WAIT_MS = 86_400_000;
