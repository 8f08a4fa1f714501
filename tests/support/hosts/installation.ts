import { cp, rm } from "node:fs/promises";
import { SOURCE_PROGRAM } from "../daemons/program.ts";
import type { Host } from "./host.ts";

const REPOSITORY = new URL("../../..", import.meta.url).pathname;

/** Files in an installation directory besides `bin`. */
export interface InstallationParts {
  /** Files of `conf` by name. */
  conf: Record<string, string>;
  /** The version that the binary reports; by default that of the sources. */
  version?: string;
}

/** Copies an installation to a host, like an unpacked archive. */
export async function install(host: Host, home: string, parts: InstallationParts): Promise<void> {
  const directory = host.path(home);
  await cp(`${REPOSITORY}bin`, `${directory}/bin`, { recursive: true });
  await writeProgram(host, home, parts.version);
  await Deno.mkdir(`${directory}/conf`, { recursive: true });
  for (const [name, text] of Object.entries(parts.conf)) {
    await Deno.writeTextFile(`${directory}/conf/${name}`, text);
  }
}

/**
 * Writes a script that runs masterd from its sources, because building the binary takes minutes.
 */
export async function writeProgram(host: Host, home: string, version?: string): Promise<void> {
  const path = `${host.path(home)}/masterd`;
  // Replaces the file, so that hard links to the old one do not change.
  await rm(path, { force: true });
  await Deno.writeTextFile(path, sourceScript(version), { mode: 0o755 });
}

/** Quotes a word for a POSIX shell. */
export function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

/** A script that runs masterd from its sources. */
export function sourceScript(version?: string): string {
  const words = SOURCE_PROGRAM.map(quoted).join(" ");
  const cache = Deno.env.get("DENO_DIR");
  const lines = [
    "#!/bin/sh",
    `export DENO_NO_UPDATE_CHECK=1 DENO_NO_PROMPT=1${cache ? ` DENO_DIR=${quoted(cache)}` : ""}`,
    // masterd starts its guards with tools/masterd.sh.
    `export MASTERD_DENO=${quoted(Deno.execPath())} MASTERD_MAIN=${quoted(SOURCE_PROGRAM.at(-1)!)}`,
  ];
  if (version) {
    lines.push(
      `case "$1" in script-env | --version)`,
      `  ${words} "$@" | sed 's/^\\(version\\t\\|masterd \\).*/\\1${version}/'; exit ;;`,
      "esac",
    );
  }
  return [...lines, `exec ${words} "$@"`, ""].join("\n");
}
