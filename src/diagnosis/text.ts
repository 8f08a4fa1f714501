import type { Pause } from "../election/pause.ts";
import { describeError } from "../base/log/logger.ts";
import { StateError } from "../state/errors.ts";
import { StorageError } from "../state/storage/errors.ts";
import { isTimeoutError } from "../base/async/abortable.ts";

const MAX_TEXT = 255;

/** Makes untrusted text safe to print: one line, no control characters, limited length. */
export function shortText(text: string, maxLength = MAX_TEXT): string {
  const line = text.slice(0, maxLength + 1).replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "?");
  return line.length > maxLength ? `${line.slice(0, maxLength - 1)}…` : line;
}

/** Why a request failed, in one line for operators. */
export function failureText(error: unknown): string {
  if (isTimeoutError(error)) return "no answer in time";
  // The messages of these errors include their causes.
  const isComplete = error instanceof StateError || error instanceof StorageError;
  const text = isComplete ? error.message : describeError(error);
  return shortText(text.replace(/ \(os error \d+\)$/, ""), 300);
}

/** `since 2025-01-02T03:04:05.678Z by root@host (disk replaced)`. */
export function describePause({ since, by, reason }: Pause): string {
  return shortText(`since ${since} by ${by}${reason === null ? "" : ` (${reason})`}`, 600);
}

/** Compares host names, or names like `host:port`. */
export function isSameName(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

/** A string value as safe text; `otherwise` for any other value. */
export function textOr<T>(otherwise: T, value: unknown): string | T {
  return typeof value === "string" ? shortText(value) : otherwise;
}

const MAX_LISTED = 4;

/** `a`, `a and b`, `a, b and c`; only the first few of a long list. */
export function listed(names: readonly string[]): string {
  const shown = names.length > MAX_LISTED
    ? [...names.slice(0, MAX_LISTED - 1), `${names.length - MAX_LISTED + 1} more`]
    : names;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/** `1 master`, `2 masters`. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}

/** `0.3 s`, `90 s`, `3.5 h`. */
export function duration(ms: number): string {
  const seconds = Math.abs(ms) / 1000;
  if (seconds >= 7200) return `${(seconds / 3600).toFixed(1)} h`;
  return seconds >= 10 ? `${Math.round(seconds)} s` : `${seconds.toFixed(1)} s`;
}
