import { ConfigError, invalidText } from "../base/config_error.ts";

/** How to correct an invalid value. */
export interface Correction {
  /** The expected syntax: `host:port`. */
  readonly form: string;
  /** Suggests a correction in one or several lines. It may be invalid, too. */
  readonly correct: (text: string) => readonly string[];
}

// Finding a correction takes quadratic time.
const MAX_CORRECTED = 4000;

/** Parses a value. If that fails and `read` accepts the correction, the error suggests the correction. */
export function parseOrSuggest<T>(
  text: string,
  read: (text: string) => T,
  { form, correct }: Correction,
): T {
  try {
    return read(text);
  } catch (error) {
    if (!(error instanceof ConfigError) || text.length > MAX_CORRECTED) throw error;
    const lines = correct(text);
    if (lines.length === 0 || !lines.every((line) => isAccepted(line, read))) throw error;
    const advice = lines.length === 1 ? "write" : "write each on a line of its own:";
    throw invalidText(text, `is not ${form}; ${advice} ${lines.join(", ")}`);
  }
}

/** Whether the parser accepts a text, instead of throwing a ConfigError. */
export function isAccepted(text: string, read: (text: string) => unknown): boolean {
  try {
    read(text);
    return true;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}
