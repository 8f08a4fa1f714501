import { monotonicNow } from "../clock.ts";

/** Resolves after `ms` milliseconds; rejects with the signal's reason as soon as it aborts. */
export function delay(ms: number, options: { signal: AbortSignal }): Promise<void> {
  const { signal } = options;
  if (signal.aborted) return Promise.reject(signal.reason);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      signal.removeEventListener("abort", onAbort);
      resolve();
    }, ms);
    const onAbort = () => {
      clearTimeout(timer);
      reject(signal.reason);
    };
    signal.addEventListener("abort", onAbort, { once: true });
  });
}

/** Resolves after `ms`, or as soon as the signal aborts. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return delay(ms, { signal }).catch(() => {});
}

/**
 * The pause of periodic work, which lasts until the next multiple of its interval. Loops with related intervals then
 * run together: waking the process costs more than most of them.
 */
export function untilTickMs(intervalMs: number): number {
  // A timer that fires slightly early must not cause a second round.
  const earlyMs = intervalMs / 20;
  return Math.ceil(intervalMs + earlyMs - (monotonicNow() + earlyMs) % intervalMs);
}

/** Calls `act` at each multiple of the interval; rejects with the signal's reason. */
export async function repeat(
  intervalMs: number,
  act: () => void,
  signal: AbortSignal,
): Promise<void> {
  while (true) {
    await delay(untilTickMs(intervalMs), { signal });
    act();
  }
}

/** Reads until a value is accepted or the time is over, and returns the last one. */
export async function poll<T>(
  read: () => Promise<T>,
  accepts: (value: T) => boolean,
  options: { timeoutMs: number; intervalMs: number; now?: () => number; signal: AbortSignal },
): Promise<T> {
  const { now = monotonicNow } = options;
  const deadline = now() + options.timeoutMs;
  while (true) {
    const value = await read();
    if (accepts(value) || now() >= deadline) return value;
    await delay(options.intervalMs, options);
  }
}
