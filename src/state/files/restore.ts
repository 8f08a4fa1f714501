import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { abandonAfter } from "../../base/async/abortable.ts";
import { discard } from "../../base/bytes.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { DISK_LIMIT_MS } from "../../os/file_updates.ts";
import type { Accounts } from "./accounts.ts";
import { isSavedDirectory, type SavedFile } from "./archive.ts";
import type { Disk } from "./disk.ts";
import {
  type DiskOptions,
  type FileOptions,
  type LocalFile,
  realRoot,
  refuseSavedLinks,
  scan,
} from "./local_files.ts";
import type { FilesConfiguration } from "./options.ts";
import { findAccounts, localAttributes, needsOf, noAclsText } from "./permissions.ts";

const OWNER_BITS = 0o700;
/** For how long a slow disk may delay a takeover with the backup of one path, unless it has originals. */
const BACKUP_LIMIT_MS = 30_000;

interface RestoreOptions extends FileOptions {
  configuration: Pick<FilesConfiguration, "paths" | "hasNumericOwners">;
  backup: Backup;
}

/**
 * Makes a configured path equal to its saved files, which must come from `decodeArchives`. This is not
 * atomic, and need not be: no command starts after a failure, and the next leadership restores again.
 * Returns why files have got other owners or ACLs than they had.
 */
export async function restorePath(
  path: string,
  saved: readonly SavedFile[],
  options: RestoreOptions,
): Promise<string | undefined> {
  const { disk, configuration: { paths } } = options;
  const root = await realRoot(path, options);
  await refuseSavedLinks(path, [...paths.values()], options);
  const [local, accounts] = await Promise.all([
    scan(root, options),
    findAccounts(needsOf(path, saved), options),
  ]);
  const kept = await removeOutdated(local, saved, options);
  if (saved.length > 0) await createDirectory(dirname(root), options);
  const missing = saved.filter(({ name }) => !kept.has(name));
  await disk.each(
    "create",
    missing.filter(({ target }) => target === undefined).map(({ name, content }) => [
      join(root, name),
      // A copy, because a view would take its whole archive to the other thread.
      content ? { content: new Uint8Array(content), mode: 0o600 } : { mode: OWNER_BITS },
    ]),
    options,
  );
  await disk.each(
    "createLink",
    missing.filter(({ target }) => target).map(({ name, target }) => [join(root, name), target!]),
    options,
  );
  const problem = await setAttributes(root, saved, { ...options, local, accounts: accounts.found });
  return accounts.problem ?? problem;
}

/** Returns why ACLs are missing. `local` are the files from before the restore. */
async function setAttributes(
  root: string,
  saved: readonly SavedFile[],
  options: RestoreOptions & { local: readonly LocalFile[]; accounts: Accounts },
): Promise<string | undefined> {
  const { disk, owner, local } = options;
  const hasAcls = saved[0]?.hasLinksAndAcls ?? false;
  const rules = { ...options, hasAcls };
  // A file whose content was replaced must not lose an ACL of which the save knows nothing.
  const unrecorded = new Map(
    local.filter(({ stat }) => !hasAcls && stat.isFile && stat.acl)
      .map(({ name, stat: { acl } }) => [name, { acl }]),
  );
  const isPrivileged = Deno.uid() === 0 || owner !== undefined;
  // A directory comes after its contents, because its mode may deny access to them.
  const outcomes = await disk.each(
    "setAttributes",
    saved.toReversed().map((file) => {
      const attributes = localAttributes(file, rules);
      if (file.content) attributes.acls ??= unrecorded.get(file.name);
      return [join(root, file.name), attributes, isPrivileged];
    }),
    options,
  );
  return outcomes.includes("acl-unsupported") ? noAclsText(root) : undefined;
}

/** New directories belong to the user of the command, who could not enter them under a strict umask. */
async function createDirectory(path: string, options: FileOptions): Promise<void> {
  const { disk, owner } = options;
  if (await disk.call("stat", [path], options) !== undefined) return;
  await createDirectory(dirname(path), options);
  await disk.call("create", [path, {}], options);
  if (owner) await disk.call("chown", [path, owner.uid, owner.gid], options);
}

/** Returns the files that remain. After this, a saved name is a symbolic link only if it is saved as that link. */
async function removeOutdated(
  local: readonly LocalFile[],
  saved: readonly SavedFile[],
  options: RestoreOptions,
): Promise<Set<string>> {
  const { disk, backup } = options;
  const locked = local.filter(({ stat }) =>
    stat.isDirectory && (stat.mode & OWNER_BITS) !== OWNER_BITS
  );
  await disk.each(
    "chmod",
    locked.map(({ path, stat }) => [path, stat.mode & 0o1777 | OWNER_BITS]),
    options,
  );
  const kept = await equalNames(local, saved, options);
  const wanted = new Set(saved.map(({ name }) => name));
  // A link also goes with its directory.
  const isOutdatedLink = ({ name, stat }: LocalFile) =>
    stat.isSymlink && (saved[0]?.hasLinksAndAcls || !kept.has(name.replace(/\/?[^/]*$/, "")));
  const outdated = local.filter((file) =>
    !kept.has(file.name) &&
    (file.stat.isFile || file.stat.isDirectory || wanted.has(file.name) || isOutdatedLink(file))
  ).reverse();
  await backup.add(outdated.filter(({ stat }) => stat.isFile || stat.isSymlink), options);
  await disk.each("remove", outdated.map(({ path }) => [path]), options);
  return kept;
}

/** The names of the local files that are saved with the same type and content. */
export async function equalNames(
  local: readonly LocalFile[],
  saved: readonly SavedFile[],
  options: DiskOptions,
): Promise<Set<string>> {
  const wanted = new Map(saved.map((file) => [file.name, file]));
  const others = local.filter(({ name, stat: { isDirectory, target } }) =>
    isDirectory
      ? wanted.has(name) && isSavedDirectory(wanted.get(name)!)
      : target !== undefined && target === wanted.get(name)?.target
  );
  const sameSize = local.filter(({ name, stat }) =>
    stat.isFile && stat.size === wanted.get(name)?.content?.length
  );
  const contents = await options.disk.each("read", sameSize.map(({ path }) => [path]), options);
  const files = sameSize.filter(({ name }, index) =>
    Buffer.compare(contents[index]!, wanted.get(name)!.content!) === 0
  );
  contents.forEach(discard);
  return new Set([...others, ...files].map(({ name }) => name));
}

/**
 * Ends the name of a backup: its files were never saved, have changes that were left behind, or were only used during an
 * outage. A backup replaces only older ones of its own kind.
 */
export type BackupKind = "originals" | "unsaved" | "outage";

/**
 * Keeps the local files that one restore replaces or deletes: they may contain changes that were never
 * saved. A failure, such as a full or hung disk, is logged and does not prevent the failover, except for
 * originals, of which no other copy exists. Their backup is never deleted.
 */
export class Backup {
  readonly #directory: string;
  readonly #disk: Disk;
  readonly #hasOriginals: boolean;
  readonly #suffix: string;
  readonly #isInOutage: boolean;
  #count = 0;
  #error: Error | undefined;

  constructor(
    parent: string,
    { disk, epoch, kind, isInOutage = false }: {
      disk: Disk;
      epoch: bigint;
      kind?: BackupKind;
      isInOutage?: boolean;
    },
  ) {
    this.#suffix = kind ? `-${kind}` : "";
    this.#directory = join(parent, epoch + this.#suffix);
    this.#disk = disk;
    this.#hasOriginals = kind === "originals";
    this.#isInOutage = isInOutage;
  }

  /** Undefined if the restore has replaced no file. */
  get directory(): string | undefined {
    return this.#count > 0 ? this.#directory : undefined;
  }

  /** Copies files into the backup. A rename would fail between mounts, such as the writable directories of a systemd unit. */
  async add(files: readonly LocalFile[], { signal }: { signal: AbortSignal }): Promise<void> {
    this.#count += files.length;
    const copy = (options: { signal: AbortSignal; stallMs?: number }) =>
      this.#disk.each(
        "copy",
        files.map(({ path, stat }) => [join(this.#directory, path), path, {
          root: this.#directory,
          isLink: stat.isSymlink,
          isOptional: !this.#hasOriginals,
        }]),
        options,
      );
    if (this.#hasOriginals) return void await copy({ signal });
    try {
      const failures = await abandonAfter(
        (signal) => copy({ signal, stallMs: DISK_LIMIT_MS }),
        { act: "The backup", timeoutMs: BACKUP_LIMIT_MS, signal },
      );
      const failure = failures.find((failure) => failure !== undefined);
      if (failure !== undefined) this.#error = new Error(failure);
    } catch (error) {
      signal.throwIfAborted();
      this.#error = asError(error);
    }
  }

  /** Deletes older backups, except the previous one and the first, which may hold the originals. */
  async finish(logger: Logger): Promise<void> {
    if (this.#count === 0) return;
    const fields = { files: this.#count, backup: this.#directory };
    const parent = dirname(this.#directory);
    const options = { stallMs: DISK_LIMIT_MS };
    try {
      const older = (await this.#disk.call("list", [parent], options))
        .filter((name) =>
          /^\d+(.*)$/.exec(name)?.[1] === this.#suffix && join(parent, name) !== this.#directory
        )
        .sort((one, other) => parseInt(one) - parseInt(other));
      // An outage adds one ordinary backup, with the files from before it.
      const kept = this.#hasOriginals ? Infinity : this.#isInOutage && !this.#suffix ? 2 : 1;
      await this.#disk.each(
        "remove",
        older.slice(1, -kept).map((name) => [join(parent, name)]),
        options,
      );
    } catch (error) {
      this.#error ??= error as Error;
    }
    if (this.#error === undefined) logger.info("local files replaced", fields);
    else {
      logger.warn("local files replaced, but their backup failed", {
        ...fields,
        error: this.#error,
      });
    }
  }
}
