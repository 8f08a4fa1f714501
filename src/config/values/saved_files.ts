import { posix } from "node:path";
import { contains } from "../../state/files/options.ts";
import { invalidValue } from "../../base/config_error.ts";
import type { ParseContext } from "../key.ts";
import { parsePath, splitList } from "./plain_values.ts";

/**
 * Parses paths that are separated by commas. Returns the absolute path for each one as it is written,
 * which identifies it also on a host with another installation directory.
 */
export function parseSavedPaths(text: string, context: ParseContext): Map<string, string> {
  const paths = new Map<string, string>();
  for (const item of splitList(text)) {
    const path = parsePath(item, context);
    const problem = problemOf(item, path, { others: [...paths.values()], ...context });
    if (problem !== undefined) throw invalidValue(text, `${JSON.stringify(item)} ${problem}`);
    paths.set(posix.join(item, "."), path);
  }
  return paths;
}

function problemOf(
  item: string,
  path: string,
  { others, homeDir }: ParseContext & { others: readonly string[] },
): string | undefined {
  if (/[*?]/.test(item)) {
    return "is a pattern; write files or directories, for example /var/lib/app";
  }
  if (/[\s;]\//.test(item)) return "contains several paths; write commas between them";
  // state/ is the default place of ZooKeeper's data.
  if (contains(path, posix.join(homeDir, "state"))) {
    return "contains files of masterd; write a path that only the command uses";
  }
  const other = others.find((other) => contains(other, path) || contains(path, other));
  return other && `overlaps ${other}; write only one of them`;
}
