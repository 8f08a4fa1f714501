import { nearest } from "../base/text/edit_distance.ts";

/** Suggests a name: the only one that starts with the typed text, or else the most similar one. */
export function suggestion(typed: string, names: readonly string[]): string | undefined {
  const matches = names.filter((name) => name.startsWith(typed));
  if (typed.length > 1 && matches.length === 1) return matches[0];
  // With two differences, a short word is similar to any other.
  return typed.length < 4 ? nearest(typed, names, 1) : nearest(typed, names);
}
