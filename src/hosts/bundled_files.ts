/**
 * Writes the files that the single binary contains, and tells which of them the operator has changed since.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { sha256 } from "../base/checksum.ts";
import { ifExists, replaceFile } from "../os/files.ts";
import { appendedFiles, readAppendedFile } from "../os/appended_files.ts";
import { formatSums, parseSums } from "./deploy/manifest.ts";
import { JAR_LIST, readContainedJars } from "../zookeeper_daemon/shipped_jars.ts";
import { OperationError } from "./errors.ts";

/** Texts by their path in an installation. */
export type BundledFiles = Readonly<Record<string, string>>;

/** Not SHA256SUMS as in a tarball, because that file may have been downloaded with the binary. */
export const WRITTEN_SUMS = ".sha256sums";
/** The files of an installation that list the checksums of what masterd has put there. */
export const SUM_FILES = [WRITTEN_SUMS, "SHA256SUMS", "current/sha256sums"];

/** Whether an upgrade removes this file once no version has it. Examples stay, because a configuration may run them. */
export function isManualPage(path: string): boolean {
  return /^docs\/(?:[\w-]+\/)*[\w-]+\.md$/.test(path);
}

/** tools/build/binary.sh moves them from the module to an appended file. A plain `deno compile` does not. */
export async function readBundledFiles(): Promise<BundledFiles> {
  const file = appendedFiles().find(({ name }) => name === "files.json");
  if (file === undefined) return (await import("./bundled_file_list.ts")).BUNDLED_FILES;
  return JSON.parse(new TextDecoder().decode(readAppendedFile(file)));
}

/**
 * Writes the files that are missing, replaces the unchanged ones of another version, and removes its unchanged pages that
 * this version lacks. `kept` are the files that the operator has changed, and `outdated` those of them that this
 * version changes, too.
 */
export function writeBundledFiles(
  files: BundledFiles,
  homeDir: string,
): { written: string[]; kept: string[]; outdated: string[] } {
  const read = (path: string) => ifExists(() => Deno.readTextFileSync(join(homeDir, path)));
  const records = SUM_FILES.map((name) => parseSums(read(name) ?? ""));
  const sums = new Map(records[0]);
  const written: string[] = [];
  const kept: string[] = [];
  const outdated: string[] = [];
  const isRecorded = (path: string, text: string): boolean =>
    records.some((sums) => sums.get(path) === sha256(text));
  for (const [path, text] of Object.entries(files)) {
    const old = read(path);
    if (old !== undefined && old !== text && !isRecorded(path, old)) {
      kept.push(path);
      if (!isRecorded(path, text)) outdated.push(path);
      continue;
    }
    sums.set(path, sha256(text));
    if (old === text) continue;
    installFile(join(homeDir, path), { text });
    written.push(path);
  }
  if (written.length > 0) installFile(join(homeDir, WRITTEN_SUMS), { text: formatSums(sums) });
  for (const path of new Set(records.flatMap((sums) => [...sums.keys()]))) {
    if (!isManualPage(path) || path in files) continue;
    try {
      const old = read(path);
      if (old !== undefined && isRecorded(path, old)) Deno.removeSync(join(homeDir, path));
    } catch {
      // A page that this user may not remove must not keep a cluster from starting.
    }
  }
  return { written, kept, outdated };
}

/**
 * Writes the jars that the single binary contains, unless they are there, and returns their paths. A running server
 * keeps the files that it has opened, because none is overwritten in place.
 */
export function writeJars(directory: string): string[] {
  const files = readContainedJars();
  if (files.size === 0) return [];
  const read = (name: string) => ifExists(() => Deno.readFileSync(join(directory, name)));
  const sums = parseSums(new TextDecoder().decode(files.get(JAR_LIST)));
  if (
    sums.size !== files.size - 1 ||
    [...sums].some(([name, sum]) => sha256(files.get(name) ?? "") !== sum)
  ) {
    throw new OperationError(
      `${Deno.execPath()} is damaged: its jars do not match their checksums.`,
    );
  }
  for (const [name, bytes] of files) {
    if (sha256(read(name) ?? "") !== (sums.get(name) ?? sha256(bytes))) {
      installFile(join(directory, name), { bytes });
    }
  }
  for (const { name } of Deno.readDirSync(directory)) {
    if (name.endsWith(".jar") && !sums.has(name)) {
      ifExists(() => Deno.removeSync(join(directory, name)));
    }
  }
  return [...sums.keys()].map((name) => join(directory, name));
}

/** Writes a text or bytes, or copies a program, so that no other process and no power failure leaves a part of it. */
export function installFile(
  path: string,
  { text = "", bytes, program }: { text?: string; bytes?: Uint8Array; program?: string },
): void {
  createDirectory(dirname(path));
  const prepare = (draft: string): void => {
    if (program) Deno.copyFileSync(program, draft);
    setAccess(draft, program || path.endsWith(".sh") && text.startsWith("#!") ? 0o755 : 0o644);
  };
  replaceFile(path, bytes ?? text, { isDurable: true, prepare });
}

function createDirectory(path: string): void {
  if (existsSync(path)) return;
  createDirectory(dirname(path));
  Deno.mkdirSync(path, { recursive: true });
  setAccess(path, 0o755);
}

/** Daemons may run as another user, whatever the umask. After `sudo`, the owner must still be able to upgrade. */
function setAccess(path: string, mode: number): void {
  Deno.chmodSync(path, mode);
  const { uid, gid } = Deno.statSync(dirname(path));
  if (uid !== 0 && Deno.statSync(path).uid === 0) Deno.chownSync(path, uid, gid);
}
