import { Buffer } from "node:buffer";
import { abortable } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import { contains, type FilesConfiguration } from "./options.ts";
import type { Logger } from "../../base/log/logger.ts";
import { isRolledBack, positionOf } from "./ancestry.ts";
import { idOf, type Manifest, type SavedFile, shortHash } from "./archive.ts";
import type { Disks } from "./disk.ts";
import type { FileStat } from "./disk_program.ts";
import { hasShrunk } from "./generations.ts";
import { isSpentJournal } from "./journals.ts";
import {
  type DiskOptions,
  type FileOptions,
  fingerprint,
  type LocalFile,
  measure,
  scanConfigured,
} from "./local_files.ts";
import { equalNames } from "./restore.ts";
import {
  isAdopted,
  type Lineage,
  type PathIds,
  pathIds,
  type PathRecord,
  RecordFile,
} from "./path_record.ts";

interface LocalPathOptions extends Pick<FileOptions, "owner"> {
  /** The stored identity of this host. Without one, its name stands for it. */
  hostId?: string;
  disks: Disks;
  logger: Logger;
}

/** How often a leader looks for what other masters on this host have changed in the record. */
const READ_RECORD_MS = 5000;

/** A configured path has disappeared. Its last save is the best copy. */
export class LostPathError extends Error {
  override readonly name = "LostPathError";
}

/** Whether nobody else has saved since this leadership. Every leader saves when it starts. */
export function isLatest({ base, writer }: Lineage, last: Manifest | undefined): boolean {
  return writer !== undefined && (writer === last?.writer || base === (last && idOf(last)));
}

export function localPaths(
  { paths, backupDir }: FilesConfiguration,
  options: LocalPathOptions,
): LocalPath[] {
  return [...paths].map(([name, path]) => new LocalPath({ name, path, backupDir }, options));
}

/** Reads the records again, which another master on this host may have changed. */
export async function readRecords(
  paths: readonly LocalPath[],
  signal?: AbortSignal,
): Promise<void> {
  await abortable(Promise.all(recordFiles(paths).map((file) => file.sync())), signal);
}

/** Waits until the changes of the records are written, unless their disk fails or hangs. */
export async function writeRecords(
  paths: readonly LocalPath[],
  signal?: AbortSignal,
): Promise<void> {
  await abortable(Promise.all(recordFiles(paths).map((file) => file.flush())), signal);
}

function recordFiles(paths: readonly LocalPath[]): RecordFile[] {
  return paths.flatMap(({ recordFile, positionFile }) => [recordFile, positionFile]);
}

/** One configured path on this host. Knows whether its files are newer than the last save, or unrelated. */
export class LocalPath {
  /** As it is configured, and named in manifests. */
  readonly name: string;
  readonly path: string;
  readonly recordFile: RecordFile;
  /** Each save replaces it without a sync, so a power loss can empty it. That must not happen to the record. */
  readonly positionFile: RecordFile;
  readonly #options: LocalPathOptions;
  readonly #ids: PathIds;
  /** The last leadership of this process has left unsaved changes, which are lost if another master leads next. */
  #isExposed = false;
  /** Another master has led without the unsaved changes, which are still in this path. */
  #isLeftBehind = false;
  /** The path as the command had it last. */
  #seen: { directory?: string; count: number; bytes: number; isLost?: boolean } | undefined;
  #lastScan: { files: readonly LocalFile[]; mountPoint: string } | undefined;
  #recordReadAt = -Infinity;

  constructor(
    { name, path, backupDir }: { name: string; path: string; backupDir: string },
    options: LocalPathOptions,
  ) {
    this.name = name;
    this.path = path;
    this.#options = options;
    this.#ids = pathIds(path, options.hostId);
    const file = { ...options, ids: this.#ids, disk: options.disks.backup };
    this.recordFile = new RecordFile(backupDir, file);
    this.positionFile = new RecordFile(backupDir, { ...file, prefix: "position" });
  }

  get record(): PathRecord {
    return this.recordFile.record;
  }

  remember(changes: PathRecord): void {
    this.recordFile.update(changes);
  }

  /** @throws {LostPathError} if its volume is not mounted */
  async scan({ signal }: { signal: AbortSignal }): Promise<LocalFile[]> {
    const options = this.#fileOptions(signal);
    const last = this.#lastScan;
    const files = await scanConfigured(this.path, last?.files ?? [], options);
    // After the scan, because the volume may vanish during it.
    const now = last && areOnSameVolumes(files, last.files)
      ? last.mountPoint
      : await options.disk.call("mountPoint", [this.path], options);
    const { mountPoint = now } = this.record;
    const isMounted = mountPoint === now || !contains(now, mountPoint);
    this.#lastScan = isMounted ? { files, mountPoint: now } : undefined;
    if (isMounted) return files;
    // The next save must notice if the operator follows this advice.
    this.#recordReadAt = -Infinity;
    throw new LostPathError(
      `${mountPoint} is not mounted; if that is intended, delete ${this.recordFile.path}`,
    );
  }

  /** Call this when the files are ready for the command of a new leadership. */
  async begin(
    record: PathRecord,
    { signal, ...size }: { count: number; bytes: number; signal: AbortSignal },
  ): Promise<void> {
    const options = this.#fileOptions(signal);
    const mountPoint = await options.disk.call("mountPoint", [this.path], options);
    const directory = directoryId(await options.disk.call("stat", [this.path], options));
    this.remember({ unsavedEpoch: undefined, ...record, mountPoint, atStop: undefined });
    this.#isLeftBehind = false;
    this.#lastScan = undefined;
    this.#recordReadAt = -Infinity;
    this.#seen = { ...size, directory };
  }

  /**
   * Lists the files for a save. A program may create its lost directory again before the next scan, so a new
   * directory without most of the data counts as lost, too.
   * @throws {LostPathError}
   */
  async scanForSave(options: { isSaved: boolean; signal: AbortSignal }): Promise<LocalFile[]> {
    const isDue = monotonicNow() - this.#recordReadAt >= READ_RECORD_MS;
    if (isDue) this.#recordReadAt = monotonicNow();
    // For the next save: this one must not wait for the log disk.
    void (isDue ? this.recordFile.sync() : this.recordFile.flush());
    const files = await this.scan(options);
    const seen = this.#seen!;
    const now = { ...measure(files), directory: directoryId(files[0]?.stat) };
    const isReplaced = now.directory !== seen.directory && (seen.isLost || hasShrunk(seen, now));
    if (!options.isSaved || files.length > 0 && !isReplaced) {
      this.#seen = now;
      return files;
    }
    // A path that is missing may be between two renames.
    seen.isLost ||= files.length > 0;
    // A restart must restore the path, and not keep what the program has created there.
    if (seen.isLost && this.record.writer) this.remember({ writer: undefined });
    throw new LostPathError(
      `${this.path} ${
        files.length > 0 ? "was replaced and has lost its files" : "has disappeared"
      }; ` +
        "restart this master to continue with the last save",
    );
  }

  setBacklog(backlog: PathRecord["backlog"]): void {
    if (backlog === undefined) this.setExposed(false);
    if (this.record.backlog !== backlog) this.remember({ backlog });
  }

  setExposed(isExposed: boolean): void {
    this.#isExposed = isExposed;
    this.#isLeftBehind &&= isExposed;
    const unsavedEpoch = isExposed ? this.record.epoch : undefined;
    if (this.record.unsavedEpoch !== unsavedEpoch) this.remember({ unsavedEpoch });
  }

  /** Whether the last leadership on this host has left changes that are lost if another master leads. */
  get hasUnsavedChanges(): boolean {
    const { epoch, unsavedEpoch } = this.record;
    return epoch !== undefined && epoch === unsavedEpoch;
  }

  /** Where the changes are without which the service has continued. */
  get leftBehindIn(): string[] {
    return [this.#isLeftBehind ? this.path : [], this.record.leftBehindIn ?? []].flat();
  }

  noticeLeftBehind(): void {
    this.#isLeftBehind = this.hasUnsavedChanges;
  }

  /** Forgets the backup of such changes once an operator has deleted it. */
  async checkBackup(options: { signal: AbortSignal }): Promise<void> {
    const { leftBehindIn } = this.record;
    if (!leftBehindIn || await this.#options.disks.backup.call("stat", [leftBehindIn], options)) {
      return;
    }
    if (this.record.leftBehindIn === leftBehindIn) this.remember({ leftBehindIn: undefined });
  }

  /** If another master has led, the changes were lost in a failover, and no longer by a stop of this master. */
  noticeSave(last: Manifest | undefined): void {
    this.#isExposed &&= isLatest(this.record, last);
  }

  /** Call this when the files were saved or restored. */
  rememberSave(save: Manifest | undefined): void {
    const position = save?.ancestry && positionOf(save.ancestry);
    if (position !== this.positionFile.record.position) this.positionFile.update({ position });
  }

  /** Changes whose save ZooKeeper has lost are unsaved again. An import, which changes the state's ID, is no loss. */
  noticeRollback(last: Manifest | undefined, stateId: string | undefined): void {
    const { record } = this;
    if (isLatest(record, last) || (record.stateId ?? stateId) !== stateId) return;
    if (!isRolledBack(this.positionFile.record.position, last?.ancestry)) return;
    this.#options.logger.warn("ZooKeeper has lost a save of these files", { path: this.path });
    this.remember({ unsavedEpoch: record.epoch });
    this.rememberSave(undefined);
  }

  /** Call this when the master stops. Returns whether it leaves unsaved changes, and records that. */
  close(): boolean {
    if (this.#isExposed) this.setBacklog("unsaved");
    return this.#isExposed;
  }

  /** Remembers what the command has left, so that the next leadership on this host can trust it. */
  async rememberUnsaved(
    last: Manifest | undefined,
    { signal }: { signal: AbortSignal },
  ): Promise<void> {
    const files = await this.scanForSave({ isSaved: last?.paths.has(this.name) ?? false, signal });
    this.remember({ atStop: shortHash(fingerprint(files)), saveAtStop: last && idOf(last) });
  }

  /** Whether these are the files that the command has left after a failed last save. */
  isAsAtStop(files: readonly LocalFile[]): boolean {
    return this.record.atStop === shortHash(fingerprint(files));
  }

  /** Whether a power loss, a snapshot or a deletion has taken from the last leader's files what it had saved. */
  async isBehind(
    files: readonly LocalFile[],
    saved: readonly SavedFile[],
    { signal }: { signal: AbortSignal },
  ): Promise<boolean> {
    if (this.isAsAtStop(files)) return false;
    if (files.length === 0) return true;
    if (measure(files).count === 0 && saved.some(({ content }) => content)) return true;
    const options = this.#fileOptions(signal);
    const local = new Map(files.map((file) => [file.name, file]));
    const savedMs = new Map(saved.map(({ name, modifiedMs = 0 }) => [name, modifiedMs]));
    const newer = new Set(
      files.filter(({ name, stat }) => (stat.modifiedMs ?? 0) > (savedMs.get(name) ?? Infinity))
        .map(({ path }) => path),
    );
    const older: LocalFile[] = [];
    const shorter: { path: string; start: Uint8Array }[] = [];
    for (const { name, content, target, modifiedMs = 0 } of saved) {
      if (content === undefined && target === undefined) continue;
      const file = local.get(name);
      // A deletion changes the time of the directory.
      const changed = file ?? local.get(name.replace(/\/?[^/]*$/, ""));
      if ((changed?.stat.modifiedMs ?? Infinity) < modifiedMs) {
        if (file === undefined) return true;
        older.push(file);
      } else if (content && file?.stat.isFile && file.stat.size < content.length) {
        if (isSpentJournal(file.path, newer)) continue;
        shorter.push({ path: file.path, start: content.subarray(0, file.stat.size) });
      }
    }
    if ((await equalNames(older, saved, options)).size < older.length) return true;
    const contents = await options.disk.each("read", shorter.map(({ path }) => [path]), options);
    return shorter.some(({ start }, index) => Buffer.compare(contents[index]!, start) === 0);
  }

  /** Whether the files do not descend from the last save, or have long gone their own way. */
  isUnrelatedTo(last: Manifest | undefined): boolean {
    if (this.record.backlog && !isLatest(this.record, last)) return true;
    // A stored manifest may have no origin.
    const origin = last?.origins.get(this.name);
    return origin !== undefined && origin !== this.record.origin &&
      !isAdopted(this.#ids, last?.adopted);
  }

  #fileOptions(signal: AbortSignal): FileOptions {
    return { disk: this.#options.disks.data, owner: this.#options.owner, signal };
  }
}

/** Whether a restore would replace or delete any content. */
export async function wouldLoseContent(
  files: readonly LocalFile[],
  saved: readonly SavedFile[],
  options: DiskOptions,
): Promise<boolean> {
  const filled = files.filter(({ stat }) => stat.isFile && stat.size > 0);
  return (await equalNames(filled, saved, options)).size < filled.length;
}

/** Whether two scans have found the same paths on the same devices. */
function areOnSameVolumes(files: readonly LocalFile[], others: readonly LocalFile[]): boolean {
  return files.length > 0 && files.length === others.length &&
    files.every(({ path, stat }, index) =>
      path === others[index]!.path && stat.dev === others[index]!.stat.dev
    );
}

/** Inode numbers alone are reused immediately. */
function directoryId(stat: FileStat | undefined): string | undefined {
  return stat?.isDirectory ? `${stat.ino} ${stat.createdMs}` : undefined;
}
