import { join } from "node:path";
import { delay } from "../../base/async/delay.ts";
import type { CommandUser } from "../../supervisor/launch/command_user.ts";
import { decodeAcl } from "./acl.ts";
import { MAX_BYTES, MAX_FILES, type SavedFile } from "./archive.ts";
import { contains } from "./options.ts";
import type { Disk } from "./disk.ts";
import { type DiskProgram, type Examined, type FileStat, stampOf } from "./disk_program.ts";

/** A file, directory or anything else on this host. */
export interface LocalFile {
  /** Relative to the configured path; empty for that path itself. */
  name: string;
  path: string;
  stat: FileStat;
}

export interface DiskOptions {
  disk: Disk;
  signal: AbortSignal;
}

export interface FileOptions extends DiskOptions {
  /** The user of the command, if it has its own. It must not reach other files with the privileges of the daemon. */
  owner?: CommandUser;
}

/** The kernel follows no more in one path. */
const MAX_LINKS = 40;
const READ_ATTEMPTS = 5;
const READ_PAUSE_MS = 20;

/** Resolves a configured path. It may be a symbolic link; links below it are never followed. */
export async function realRoot(path: string, options: FileOptions): Promise<string> {
  // First, because it detects loops.
  const real = await options.disk.call("realPath", [path], options) ?? path;
  await refuseLinksOfOwner(path, options);
  return real;
}

async function refuseLinksOfOwner(path: string, options: FileOptions): Promise<void> {
  const { owner } = options;
  if (owner === undefined) return;
  for await (const link of linksOn(path, options)) {
    if (link.uid !== owner.uid) continue;
    throw new Error(
      `${link.path} is a symbolic link of ${owner.name}, which masterd does not follow`,
    );
  }
}

/** Throws if the way to a path has a link below another saved path: a save decides where that link leads. */
export async function refuseSavedLinks(
  path: string,
  savedPaths: readonly string[],
  options: DiskOptions,
): Promise<void> {
  const others = savedPaths.filter((saved) => saved !== path);
  if (others.length === 0) return;
  for await (const link of linksOn(path, options)) {
    for (const saved of others) {
      const root = await options.disk.call("realPath", [saved], options);
      if (root === undefined || !contains(root, link.path)) continue;
      throw new Error(
        `${path} leads through the symbolic link ${link.path}, which is saved with ${saved}; ` +
          "write the target of that link in masterd.jobmanager.files",
      );
    }
  }
}

/** Walks a path like the kernel, because one link can lead to another. */
async function* linksOn(
  path: string,
  options: DiskOptions,
): AsyncGenerator<{ path: string; uid: number }> {
  const names = path.split("/");
  for (let directory = "/", links = 0; names.length > 0 && links < MAX_LINKS;) {
    const part = join(directory, names.shift()!);
    const stat = await options.disk.call("lstat", [part], options);
    if (stat === undefined) return;
    if (!stat.isSymlink) directory = part;
    else {
      links++;
      yield { path: part, uid: stat.uid };
      const target = await options.disk.call("readLink", [part], options);
      if (target.startsWith("/")) directory = "/";
      names.unshift(...target.split("/"));
    }
  }
}

/** Lists a path and everything below it by name, so that a directory precedes its contents. */
export async function scan(root: string, options: DiskOptions): Promise<LocalFile[]> {
  const stat = await options.disk.call("examine", [root], options);
  return await scanBelow({ root, stat }, new Map(), options);
}

/** Like `scan()` of `realRoot()`. Unchanged files keep their objects from an `earlier` result. */
export async function scanConfigured(
  path: string,
  earlier: readonly LocalFile[],
  options: FileOptions,
): Promise<LocalFile[]> {
  const resolved = await options.disk.call("resolve", [path], options);
  await refuseLinksOfOwner(path, options);
  const known = new Map<string, LocalFile>();
  if (earlier[0]?.path === resolved.root) {
    for (const file of earlier) {
      known.set(file.name, file);
    }
  }
  return await scanBelow(resolved, known, options);
}

async function scanBelow(
  { root, stat }: { root: string; stat?: Examined },
  known: ReadonlyMap<string, LocalFile>,
  options: DiskOptions,
): Promise<LocalFile[]> {
  const files: LocalFile[] = [];
  const names = [""];
  const add = (file: LocalFile & { stat: Examined }): void => {
    files.push(file);
    if (file.stat.names === undefined) return;
    for (const child of file.stat.names) {
      if (isOfHost(child)) continue;
      names.push(file.name === "" ? child : `${file.name}/${child}`);
      if (names.length > MAX_FILES) throw new Error(`${root} has more than ${MAX_FILES} files`);
    }
  };
  if (stat !== undefined) add({ name: "", path: root, stat });
  for (let done = 1; done < names.length;) {
    const level = names.slice(done);
    done = names.length;
    const calls = level.map((name): Parameters<DiskProgram["examineAgain"]> => {
      const file = known.get(name);
      if (file === undefined) return [`${root}/${name}`];
      return file.stat.isSettled && !file.stat.isDirectory
        ? [file.path, stampOf(file.stat)]
        : [file.path];
    });
    (await options.disk.each("examineAgain", calls, options)).forEach((stat, index) => {
      const name = level[index]!;
      if (stat === true) files.push(known.get(name)!);
      else if (stat !== undefined) add({ name, path: calls[index]![0], stat });
    });
  }
  return files.sort((one, other) => one.name < other.name ? -1 : 1);
}

/** The files of all configured paths. `flat()` is much slower. */
export function allOf(found: ReadonlyMap<string, readonly LocalFile[]>): LocalFile[] {
  return ([] as LocalFile[]).concat(...found.values());
}

/** The root of a volume contains `lost+found`, which only root can read. The identity of a host must stay there. */
export function isOfHost(name: string): boolean {
  return /(^|\/)(lost\+found(\/|$)|masterd-host-[0-9a-f]{12}\.)/.test(name);
}

/** Whether this is a link that a save holds. The configured path itself is a link only if that leads nowhere. */
export function isSavedLink({ name, stat }: LocalFile): boolean {
  return stat.target !== undefined && name !== "";
}

/** Number and size of the regular files. */
export function measure(all: readonly LocalFile[]): { count: number; bytes: number } {
  const files = all.filter(({ stat }) => stat.isFile);
  return { count: files.length, bytes: files.reduce((sum, { stat }) => sum + stat.size, 0) };
}

/** A text that changes when one of the files does, unless that happens within one tick of the clock. */
export function fingerprint(files: readonly LocalFile[]): string {
  return files.map(({ name, stat: { ino, size, mode, uid, gid, modifiedMs, changedMs } }) =>
    `${name}\0${ino} ${size} ${mode} ${uid} ${gid} ${modifiedMs} ${changedMs}`
  ).join("\0");
}

/** Whether both lists have the same `fingerprint()`, which takes longer to make. */
export function areAlike(files: readonly LocalFile[], others: readonly LocalFile[]): boolean {
  return files.length === others.length &&
    files.every((file, index) =>
      file === others[index] || fingerprint([file]) === fingerprint([others[index]!])
    );
}

/**
 * Reads regular files, directories and links. Omits files that were deleted since the scan. Appending to a file or replacing
 * it does not disturb the read; overwriting it does.
 */
export async function readFiles(
  files: readonly LocalFile[],
  options: FileOptions & {
    /** Replaces the calls of `readStable()`. */
    readContents?: (paths: string[]) => Promise<ReturnType<DiskProgram["readStable"]>[]>;
  },
): Promise<SavedFile[]> {
  const { disk, owner } = options;
  const limits = { uid: owner?.uid, maxBytes: MAX_BYTES };
  const read = new Map<LocalFile, SavedFile>();
  let unread = files.filter(({ stat }) => stat.isFile);
  for (let attempt = 1; unread.length > 0; attempt++) {
    if (attempt > READ_ATTEMPTS) {
      throw new Error(
        `${
          unread[0]!.path
        } is overwritten faster than it can be read; write a new file and rename it`,
      );
    }
    if (attempt > 1) await delay(READ_PAUSE_MS, options);
    const paths = unread.map(({ path }) => path);
    const results = await (options.readContents?.(paths) ??
      disk.each("readStable", paths.map((path) => [path, limits]), options));
    unread = unread.filter((file, index) => {
      if (results[index] === undefined) return false;
      const { stat, content } = results[index];
      if (owner !== undefined && stat.uid !== owner.uid) {
        throw new Error(`${file.path} does not belong to ${owner.name}; run chown on it`);
      }
      if (content === undefined) return true;
      const saved = attributesOf(file, stat);
      saved.modifiedMs = stat.modifiedMs;
      saved.content = content;
      read.set(file, saved);
      return false;
    });
  }
  return files.map((file) => file.stat.isFile ? read.get(file) : attributesOf(file))
    .filter((file) => file !== undefined);
}

/** The details come from the scan, and the rest from the open file, if there is one. */
export function attributesOf(
  { name, stat }: LocalFile,
  { mode, uid, gid }: FileStat = stat,
): SavedFile {
  const file: SavedFile = { name, mode: mode & 0o7777, uid, gid };
  if (name === "") file.hasLinksAndAcls = true;
  if (stat.acl !== undefined) file.acl = decodeAcl(stat.acl);
  if (stat.defaultAcl !== undefined) file.defaultAcl = decodeAcl(stat.defaultAcl);
  return stat.isSymlink ? { ...file, modifiedMs: stat.modifiedMs, target: stat.target } : file;
}
