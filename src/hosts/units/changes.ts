/**
 * Tells configuration management whether a call has changed anything, and which daemons run with old files. Both
 * compare versions of files instead of their times with a clock.
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { fileVersion, ignoreMissing, listDirectory } from "../../os/files.ts";
import { enabledDirectory, unitDirectory } from "../../os/systemd/boot.ts";
import type { DaemonSettings } from "../daemons/settings.ts";
import { LINGER_DIRECTORY, needrestartFile } from "./host_defaults.ts";
import { type Unit, unitPrefix } from "./unit.ts";

type Settings = Omit<DaemonSettings, "kind">;

/** Ends a cycle of symbolic links. */
const MAX_DEPTH = 8;

/** A text that changes with each file that install-units writes. */
export async function installedVersion(settings: Settings): Promise<string> {
  const paths = [LINGER_DIRECTORY, needrestartFile(settings)];
  for (const scope of ["system", "user"] as const) {
    for (const directoryOf of [unitDirectory, enabledDirectory]) {
      const directory = directoryOf(scope, settings.environment);
      const names = (await namesIn(directory)).filter((name) => name.startsWith("masterd"));
      paths.push(...names.map((name) => join(directory, name)));
    }
  }
  return await versionOf(paths);
}

/** A text that changes with each file that a daemon reads at its start. Like `upgrade`, it spares ZooKeeper. */
export async function startVersion(unit: Unit, settings: Settings): Promise<string> {
  const { name, kind, systemd } = unit;
  const { confDir, program } = settings;
  return await versionOf([
    await systemd.property(name, "FragmentPath"),
    ...(await systemd.property(name, "DropInPaths")).split(" "),
    join(systemd.directory, `${unitPrefix(systemd.scope, settings)}.env`),
    ...kind === "zookeeper" ? [join(confDir, "zoo.cfg")] : [confDir, program],
  ]);
}

/** The file with the `startVersion()` of the last start by install-units. With it, an interrupted change is resumed. */
export function startRecordOf({ name, systemd }: Unit): string {
  return join(systemd.directory, `.${name}.started`);
}

export function readStartRecord(unit: Unit): Promise<string | undefined> {
  return Deno.readTextFile(startRecordOf(unit)).catch(ignoreMissing);
}

async function versionOf(paths: readonly string[], depth = 0): Promise<string> {
  const hash = createHash("sha256");
  for (const path of paths) {
    const info = await Deno.stat(path).catch(() => undefined);
    const version = info?.isDirectory && depth < MAX_DEPTH
      ? await versionOf((await namesIn(path)).map((name) => join(path, name)), depth + 1)
      : fileVersion(info);
    hash.update(`${path}\0${version}\0`);
  }
  return hash.digest("hex");
}

/** Hidden files are drafts and records. A directory may belong to another user. */
async function namesIn(directory: string): Promise<string[]> {
  const names = await listDirectory(directory).catch(() => []);
  return names.filter((name) => !name.startsWith(".")).sort();
}
