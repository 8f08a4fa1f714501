import { invalidText, invalidValue } from "../../base/config_error.ts";
import type { ParseContext, ValueType } from "../key.ts";
import { resolvePath } from "./path_value.ts";

export const SECRET: ValueType<string> = { parse: parseSecret, isSensitive: true };
export const SECRET_FILE: ValueType<string> = { parse: parsePath, isSecretFile: true };

export function parseText(text: string): string {
  // Scripts read such values line by line and split them at tabs.
  // deno-lint-ignore no-control-regex
  if (!/[\u0000-\u001f\u007f]/.test(text)) return text.trim();
  throw invalidText(text, "contains control characters; write one line of text");
}

/** Splits a comma-separated list and removes empty items. */
export function splitList(text: string): string[] {
  return text.split(",").map((item) => item.trim()).filter((item) => item !== "");
}

/** Parses a path. Relative paths start at the installation directory, not at the working directory. */
export function parsePath(text: string, context: ParseContext): string {
  return resolvePath(parseText(text), context);
}

/** Parses a secret without blanks. Errors never contain it. */
export function parseSecret(text: string): string {
  const secret = text.trim();
  if (/^[\x21-\x7e]+$/.test(secret)) return secret;
  throw invalidValue(
    "******",
    "the value contains spaces or special characters; write one word",
  );
}

/** Parses `true` or `false`, ignoring case. */
export function parseBoolean(text: string): boolean {
  return parseChoice(text, { true: true, false: false });
}

export function parseInteger(text: string, limits: { min: number; max: number }): number {
  const { min, max } = limits;
  const value = /^\d+$/.test(text.trim()) ? Number(text) : NaN;
  if (value >= min && value <= max) return value;
  throw invalidText(text, `is not a whole number from ${min} to ${max}`);
}

/** Parses one of several words, ignoring case, and returns the value of that word. */
export function parseChoice<T>(text: string, choices: Readonly<Record<string, T>>): T {
  const word = text.trim().toLowerCase();
  if (Object.hasOwn(choices, word)) return choices[word]!;
  const known = Object.keys(choices).join(", ");
  throw invalidText(text, `is not one of the possible values: ${known}`);
}

export function integerIn(min: number, max: number): (text: string) => number {
  return (text) => parseInteger(text, { min, max });
}

/** A parser for words that stand for themselves. */
export function oneOf<const T extends string>(...words: readonly T[]): (text: string) => T {
  return (text) => parseChoice(text, Object.fromEntries(words.map((word) => [word, word])));
}
