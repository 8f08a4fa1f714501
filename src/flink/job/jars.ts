/**
 * A new leader recovers the stored job graph, but loads its classes from the jars that are on the hosts now. If they
 * have changed, the job fails or mixes two versions. So their checksums are recorded at the start, and compared.
 * @module
 */
import { basename, isAbsolute, relative, resolve } from "node:path";
import { listed } from "../../base/text/phrases.ts";
import { shortText } from "../../base/text/printable.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import type { Jars } from "../application.ts";
import type { FlinkKind } from "../distribution.ts";
import { refusal } from "../errors.ts";
import { optionValues } from "./arguments.ts";
import script from "./jars.sh" with { type: "text" };

export type JarVerb = "receive" | "keep" | "stage" | "check" | "put" | "remove" | "prune";

/** The jars that a host or a daemon has. */
export interface FoundJars {
  name: string;
  kind: FlinkKind;
  jars: Jars;
}

export const RESTORE_JARS =
  "Put the previous jars back (masterd-jars has copies), or move the job to the new ones with `masterd job upgrade`";

/** The command that applies a verb of jars.sh to each jar. */
export function jarCommand(verb: JarVerb, jars: Jars, { homeDir }: { homeDir: string }): string[] {
  return command(homeDir, verb, ...sumsAndPaths(jars));
}

/** The command whose output `parseJars()` reads. */
export function listCommand(args: readonly string[], { homeDir }: { homeDir: string }): string[] {
  return command(homeDir, "list", ...namedJars(args, { homeDir }).filter(isAbsolute));
}

/** The command that prints `found` if one of these jars, or one of Flink's own, contains the class. */
export function searchCommand(
  name: string,
  jars: Jars,
  { homeDir }: { homeDir: string },
): string[] {
  const pattern = `${name.replaceAll(".", "/")}.class`.replace(/[.*[\\]/g, "\\$&");
  return command(homeDir, "search", pattern, ...sumsAndPaths(jars));
}

/** The local files of `--jars`, with the paths that `Jars` has for them. */
export function namedJars(args: readonly string[], { homeDir }: { homeDir: string }): string[] {
  return jarUrls(args).filter((url) => !url.includes("://")).map((path) => resolve(homeDir, path))
    .map((path) => /^(?:usr)?lib\/.*/s.exec(relative(homeDir, path))?.[0] ?? path);
}

export function hasRemoteJars(args: readonly string[]): boolean {
  return jarUrls(args).some((url) => url.includes("://"));
}

export function parseJars(lines: readonly string[]): Jars {
  return Object.fromEntries(lines.flatMap((line) => {
    const [, sum, path] = /^jar ([0-9a-f]{16}) (.+)/.exec(line) ?? [];
    return sum && path ? [[path, sum]] : [];
  }));
}

/** TaskManagers get the jars of `--jars` from the leader. */
export function jarsFor(kind: FlinkKind, jars: Jars): Jars {
  return selectJars(jars, (path) => kind === "jobmanager" || !isAbsolute(path));
}

export function selectJars(jars: Jars, accepts: (path: string, sum: string) => boolean): Jars {
  return Object.fromEntries(Object.entries(jars).filter(([path, sum]) => accepts(path, sum)));
}

/** Names those who have other jars, and the differences; undefined if there are none. */
export function jarDifferences(expected: Jars, found: readonly FoundJars[]): string | undefined {
  const texts = found.flatMap(({ name, kind, jars }) => {
    const changes = Object.keys(jarsFor(kind, { ...expected, ...jars }))
      .filter((path) => expected[path] !== jars[path])
      .map((path) =>
        `${shortText(path)} ${!jars[path] ? "is missing" : expected[path] ? "differs" : "is new"}`
      );
    return changes.length > 0 ? [`${name} (${listed(changes)})`] : [];
  });
  return texts.length > 0 ? listed(texts) : undefined;
}

/** The jar that a file replaces: the one with its name, that name with another version, or the only one. */
export function replacedJar(file: string, jars: Jars): string {
  const paths = Object.keys(jars);
  const stem = (path: string) => basename(path).replace(/(?:[-_]v?\d.*)?\.jar$/, "");
  const [path] = [
    paths.filter((path) => basename(path) === basename(file)),
    paths.filter((path) => stem(path) === stem(file)),
    paths,
  ].find(({ length }) => length === 1) ?? [];
  if (path !== undefined) return path;
  throw refusal(
    paths.length === 0
      ? "The application has no jar on the hosts that --jar could replace"
      : `Give ${file} the name of the jar that it replaces. The application has ${listed(paths)}`,
  );
}

function jarUrls(args: readonly string[]): string[] {
  return optionValues(args, "jars").flatMap((list) => list.split(","))
    .map((url) => url.replace(/^(?:local|file):(?:\/\/)?/, ""));
}

function sumsAndPaths(jars: Jars): string[] {
  return Object.entries(jars).flatMap(([path, sum]) => [sum, path]);
}

function command(...args: string[]): string[] {
  return ["bash", "-pc", withoutComments(script), "masterd-jars", ...args];
}
