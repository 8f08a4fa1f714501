import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import type { Logger } from "../../base/log/logger.ts";
import type { SavedFile } from "./archive.ts";
import {
  type FileOptions,
  forEachFile,
  type LocalFile,
  realRoot,
  scan,
  SMALL_BYTES,
} from "./local_files.ts";
import { ifExists } from "../../os/files.ts";

/** Without the set-user-ID and set-group-ID bits: stored data must not grant privileges. */
const RESTORED_BITS = 0o1777;
const OWNER_BITS = 0o700;
const NEW_FILE: Deno.WriteFileOptions = { createNew: true, mode: 0o600 };

interface RestoreOptions extends FileOptions {
  backup: Backup;
}

/**
 * Makes a configured path equal to its saved files, which must come from `decodeArchives`. This is not
 * atomic, and need not be: no command starts after a failure, and the next leadership restores again.
 */
export async function restorePath(
  path: string,
  saved: readonly SavedFile[],
  options: RestoreOptions,
): Promise<void> {
  const root = realRoot(path, options.owner);
  const kept = await removeOutdated(await scan(root, options), saved, options);
  if (saved.length > 0) createDirectory(dirname(root), options);
  await forEachFile(saved.filter(({ name }) => !kept.has(name)), async ({ name, content }) => {
    const target = join(root, name);
    if (content === undefined) Deno.mkdirSync(target, { mode: OWNER_BITS });
    else if (content.length > SMALL_BYTES) await Deno.writeFile(target, content, NEW_FILE);
    else Deno.writeFileSync(target, content, NEW_FILE);
  }, options);
  // A directory comes after its contents, because its mode may deny access to them.
  await forEachFile(
    saved.toReversed(),
    (file) => setAttributes(join(root, file.name), file, options),
    options,
  );
}

/** New directories belong to the user of the command, who could not enter them under a strict umask. */
function createDirectory(path: string, options: FileOptions): void {
  if (ifExists(() => Deno.statSync(path)) !== undefined) return;
  createDirectory(dirname(path), options);
  Deno.mkdirSync(path);
  if (options.owner) Deno.chownSync(path, options.owner.uid, options.owner.gid);
}

/** Returns the files that remain. No saved name is a symbolic link after this. */
async function removeOutdated(
  local: readonly LocalFile[],
  saved: readonly SavedFile[],
  { backup, signal }: RestoreOptions,
): Promise<Set<string>> {
  const wanted = new Map(saved.map((file) => [file.name, file]));
  const kept = new Set<string>();
  for (const { path, stat: { isDirectory, mode } } of local) {
    const isLocked = isDirectory && (mode! & OWNER_BITS) !== OWNER_BITS;
    if (isLocked) await Deno.chmod(path, mode! & RESTORED_BITS | OWNER_BITS);
  }
  await forEachFile(local.toReversed(), async (file) => {
    const { name, path, stat } = file;
    if (await isEqual(file, wanted.get(name))) return void kept.add(name);
    if (stat.isFile) await backup.add(file);
    signal.throwIfAborted();
    if (stat.isFile || stat.isDirectory || wanted.has(name)) {
      Deno.removeSync(path, { recursive: true });
    }
  }, { signal });
  return kept;
}

/** Compares type and content. */
export async function isEqual(
  { path, stat }: LocalFile,
  saved: SavedFile | undefined,
): Promise<boolean> {
  if (saved === undefined) return false;
  if (saved.content === undefined) return stat.isDirectory;
  if (!stat.isFile || stat.size !== saved.content.length) return false;
  const content = stat.size > SMALL_BYTES ? await Deno.readFile(path) : Deno.readFileSync(path);
  return Buffer.compare(content, saved.content) === 0;
}

function setAttributes(path: string, file: SavedFile, { owner }: FileOptions): void {
  const { mode, modifiedMs } = file;
  // The user of the command may have other IDs on each host.
  const uid = owner?.uid ?? file.uid;
  const gid = owner === undefined || owner.groups.includes(file.gid) ? file.gid : owner.gid;
  const stat = Deno.lstatSync(path);
  const isPrivileged = Deno.uid() === 0 || owner !== undefined;
  // Only a privileged daemon can change the files of other users, give files away, or choose any group.
  if (!isPrivileged && stat.uid !== Deno.uid()) return;
  try {
    if (stat.uid !== uid || stat.gid !== gid) Deno.chownSync(path, isPrivileged ? uid : null, gid);
  } catch (error) {
    if (isPrivileged || !(error instanceof Deno.errors.PermissionDenied)) throw error;
  }
  if (modifiedMs !== undefined && stat.mtime?.getTime() !== modifiedMs) {
    Deno.utimeSync(path, new Date(modifiedMs), new Date(modifiedMs));
  }
  if ((stat.mode! ^ mode) & RESTORED_BITS) Deno.chmodSync(path, mode & RESTORED_BITS);
}

/**
 * Keeps the local files that one restore replaces or deletes: they may contain changes that were never
 * saved. A failure, such as a full disk, is logged and does not prevent the failover, except for
 * originals, of which no other copy exists. Their backup is never deleted.
 */
export class Backup {
  readonly #directory: string;
  readonly #hasOriginals: boolean;
  #count = 0;
  #error: Error | undefined;

  constructor(
    parent: string,
    { epoch, hasOriginals = false }: { epoch: bigint; hasOriginals?: boolean },
  ) {
    this.#directory = join(parent, hasOriginals ? `${epoch}-originals` : String(epoch));
    this.#hasOriginals = hasOriginals;
  }

  /** Copies a file into the backup. */
  async add({ path, stat }: LocalFile): Promise<void> {
    const copy = join(this.#directory, path);
    this.#count += 1;
    try {
      Deno.mkdirSync(dirname(copy), { recursive: true, mode: OWNER_BITS });
      // A rename would fail between mounts, such as the writable directories of a systemd unit.
      if (stat.size > SMALL_BYTES) await Deno.copyFile(path, copy);
      else Deno.copyFileSync(path, copy);
    } catch (error) {
      if (this.#hasOriginals) throw error;
      this.#error = error as Error;
    }
  }

  /** Deletes older backups, except the previous one and the first, in which earlier releases kept originals. */
  async finish(logger: Logger): Promise<void> {
    if (this.#count === 0) return;
    const fields = { files: this.#count, backup: this.#directory };
    const parent = dirname(this.#directory);
    try {
      const older = (await Array.fromAsync(Deno.readDir(parent), ({ name }) => name))
        .filter((name) => /^\d+$/.test(name) && join(parent, name) !== this.#directory)
        .sort((one, other) => Number(one) - Number(other));
      for (const name of older.slice(1, -1)) {
        await Deno.remove(join(parent, name), { recursive: true });
      }
    } catch (error) {
      this.#error ??= error as Error;
    }
    if (this.#error === undefined) logger.info("local files replaced", fields);
    else {logger.warn("local files replaced, but their backup failed", {
        ...fields,
        error: this.#error,
      });}
  }
}
