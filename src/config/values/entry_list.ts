import { isEntryName, NAME_RULE } from "../../state/entry.ts";
import { invalidValue } from "../../base/config_error.ts";
import { splitList } from "./plain_values.ts";

/** Parses names of state entries, separated by commas, and removes duplicates. */
export function parseEntryNames(text: string): string[] {
  const names = splitList(text);
  const bad = names.find((name) => !isEntryName(name));
  if (bad === undefined) return [...new Set(names)];
  throw invalidValue(
    text,
    `${JSON.stringify(bad)} is not a valid entry name; write ${NAME_RULE}`,
  );
}
