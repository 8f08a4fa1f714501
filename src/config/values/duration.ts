import { parseQuantity, type Quantity } from "./quantity.ts";

// Deno runs a timer with a longer delay immediately.
const LONGEST_TIMER_MS = 2 ** 31 - 1;

const DURATION: Quantity = {
  name: "a duration",
  example: "60 s",
  baseUnit: "ms",
  units: [
    { factor: 86_400_000, names: ["d", "day", "days"] },
    { factor: 3_600_000, names: ["h", "hour", "hours"] },
    { factor: 60_000, names: ["min", "m", "minute", "minutes"] },
    { factor: 1000, names: ["s", "sec", "secs", "second", "seconds"] },
    { factor: 1, names: ["ms", "milli", "millis", "millisecond", "milliseconds"] },
    // The micro sign and the Greek letter look alike, but are different characters.
    {
      factor: 1e-3,
      names: ["us", "\u00b5s", "\u03bcs", "micro", "micros", "microsecond", "microseconds"],
    },
    { factor: 1e-6, names: ["ns", "nano", "nanos", "nanosecond", "nanoseconds"] },
  ],
};

/** Parses a duration in Flink's syntax, `60 s` or `60000` (milliseconds), and returns milliseconds. */
export function parseDuration(
  text: string,
  { minMs = 0, maxMs = LONGEST_TIMER_MS }: { minMs?: number; maxMs?: number } = {},
): number {
  return parseQuantity(text, DURATION, { min: minMs, max: maxMs });
}

/** Like `parseDuration()`, for intervals and timeouts, which cannot be 0. */
export function parsePositiveDuration(text: string): number {
  return parseDuration(text, { minMs: 1 });
}

/** Like `parseDuration()`, for keys that may be 0. */
export function parseDelay(text: string): number {
  return parseDuration(text);
}
