import { join } from "node:path";
import type { Logger } from "../../../base/log/logger.ts";
import {
  DAMAGED_SUFFIX,
  type DataFile,
  fileName,
  type NamedFile,
  readHeader,
} from "./data_files.ts";
import { syncDirectory } from "./durable_files.ts";
import { CorruptDataError, wrapStorageErrors } from "./errors.ts";
import { DATABASE_ID_BYTES, type FileHeader } from "./file_header.ts";
import { LogFile } from "./log_file.ts";
import type { LastLogFile } from "./log_reader.ts";
import { LogWriter } from "./log_writer.ts";
import { verifySnapshot } from "./snapshot_file.ts";

/** A damaged snapshot and its error. */
export interface DamagedSnapshot {
  readonly file: NamedFile;
  readonly error: CorruptDataError;
}

/** The files from which the database is restored. */
export interface RecoveryPlan {
  /** Null if there is no valid snapshot: the log is replayed from its first record. */
  readonly snapshot: DataFile | null;
  /** Newer snapshots that are damaged. */
  readonly damaged: readonly DamagedSnapshot[];
  /** The log files from the snapshot on; at least one. */
  readonly log: readonly DataFile[];
  /** The log must contain all records up to this one. */
  readonly requiredZxid: bigint;
}

/** The zxid of the first record. */
export const FIRST_ZXID = 1n;

/**
 * Finds the newest valid snapshot and the log files after it.
 * @throws {CorruptDataError} if the log files do not reach back to the snapshot. |
 * {StorageFailedError}
 */
export async function planRecovery(
  files: { log: readonly NamedFile[]; snapshots: readonly NamedFile[] },
  directory: string,
): Promise<RecoveryPlan> {
  const damaged: DamagedSnapshot[] = [];
  const whole = await newestWhole(files.snapshots, damaged);
  const firstZxid = whole === null ? FIRST_ZXID : whole.snapshot.zxid + 1n;
  const named = logFrom(files.log, firstZxid);
  if (named.length === 0) throw missing(directory, firstZxid, damaged);
  const log = await Array.fromAsync(named, readHeader);
  requireSameDatabase([...whole === null ? [] : [whole.snapshot], ...log]);
  const newest = files.snapshots.at(-1)?.zxid ?? 0n;
  const shown = whole?.endZxid ?? 0n;
  return {
    snapshot: whole?.snapshot ?? null,
    damaged,
    log,
    requiredZxid: newest > shown ? newest : shown,
  };
}

async function newestWhole(
  snapshots: readonly NamedFile[],
  damaged: DamagedSnapshot[],
): Promise<{ snapshot: DataFile; endZxid: bigint } | null> {
  for (const file of snapshots.toReversed()) {
    try {
      const snapshot = await readHeader(file);
      return { snapshot, endZxid: await verifySnapshot(file.path, snapshot.header) };
    } catch (error) {
      if (!(error instanceof CorruptDataError)) throw error;
      damaged.push({ file, error });
    }
  }
  return null;
}

function logFrom(log: readonly NamedFile[], zxid: bigint): readonly NamedFile[] {
  const first = log.findLastIndex((file) => file.zxid <= zxid);
  return first < 0 ? [] : log.slice(first);
}

function missing(
  directory: string,
  zxid: bigint,
  [newest]: readonly DamagedSnapshot[],
): CorruptDataError {
  const fact = `no log file in ${directory} contains zxid 0x${zxid.toString(16)}`;
  return newest === undefined
    ? new CorruptDataError(`The data is corrupt: ${fact}`)
    : new CorruptDataError(`${newest.error.message}; without this snapshot, ${fact}`);
}

function requireSameDatabase([first, ...others]: readonly DataFile[]): void {
  for (const { path, header } of others) {
    if (header.databaseId.every((byte, index) => byte === first!.header.databaseId[index])) {
      continue;
    }
    throw CorruptDataError.at(path, 0, `the file belongs to another database than ${first!.path}`);
  }
}

/** Creates the first log file of a new database. @throws {StorageFailedError} */
export async function createFirstLog(
  directory: string,
): Promise<{ log: NamedFile[]; snapshots: NamedFile[] }> {
  const databaseId = crypto.getRandomValues(new Uint8Array(DATABASE_ID_BYTES));
  const zxid = FIRST_ZXID;
  const created = await createLog(directory, { databaseId, zxid, previousChecksum: 0 });
  await created.publish();
  created.file.close();
  return { log: [{ kind: "log", zxid, path: created.file.path }], snapshots: [] };
}

function createLog(directory: string, header: Omit<FileHeader, "kind">) {
  return LogFile.create(join(directory, fileName("log", header.zxid)), { kind: "log", ...header });
}

/**
 * Opens the log for appending. Truncates records that did not become durable, which no client has
 * seen.
 * @throws {CorruptDataError} if durable records are missing at the end. | {StorageFailedError}
 */
export async function resumeLog(
  options: { directory: string; segmentBytes: number; logger?: Logger },
  start: RecoveryPlan,
  { file, tail, lastZxid }: LastLogFile,
): Promise<LogWriter> {
  const { directory, segmentBytes, logger } = options;
  if (lastZxid < start.requiredZxid) throw logTooShort(file, tail.position, start.requiredZxid);
  await renameDamaged(start, options);
  if (tail.tornBytes > 0) {
    const { position: offset, tornBytes: bytes } = tail;
    logger?.warn("removed an incomplete write from the end of the log", {
      file: file.path,
      offset,
      bytes,
    });
  }
  const { databaseId, seed } = file.header;
  return new LogWriter({
    file: await LogFile.resume(file.path, { ...tail, seed }),
    lastZxid,
    isConfirmed: tail.isConfirmed,
    fileBytes: segmentBytes,
    logger,
    nextFile: (zxid, previousChecksum) =>
      createLog(directory, { databaseId, zxid, previousChecksum }),
  });
}

/** Renames damaged snapshots, so that no later start uses them. */
async function renameDamaged(
  { snapshot, damaged }: RecoveryPlan,
  { directory, logger }: { directory: string; logger?: Logger },
): Promise<void> {
  for (const { file: { path }, error } of damaged) {
    const used = snapshot?.path ?? "only the log";
    logger?.warn("snapshot is damaged, using an older one", { used, error });
    await wrapStorageErrors(`rename ${path}`, () => Deno.rename(path, path + DAMAGED_SUFFIX));
  }
  if (damaged.length > 0) await syncDirectory(directory);
}

function logTooShort({ path }: DataFile, offset: number, zxid: bigint): CorruptDataError {
  const fact = `the log ends before zxid 0x${zxid.toString(16)}, which was durable`;
  return CorruptDataError.at(path, offset, fact);
}
