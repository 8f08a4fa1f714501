import type { Pause } from "../election/pause.ts";
import { describeError } from "../base/log/logger.ts";
import { StateError } from "../state/errors.ts";
import { StorageError } from "../state/storage/errors.ts";
import { isTimeoutError } from "../base/async/abortable.ts";
import { shortText } from "../base/text/printable.ts";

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
