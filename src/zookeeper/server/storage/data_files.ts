import { join } from "node:path";
import type { Logger } from "../../../base/log/logger.ts";
import { listDirectory } from "../../../os/files.ts";
import { CorruptDataError, DataDirectoryError, wrapStorageErrors } from "./errors.ts";
import {
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileKind,
  type ReadHeader,
} from "./file_header.ts";
import { FileReader } from "./file_reader.ts";

/** The subdirectory in which Apache ZooKeeper stores its files. */
const APACHE_DIRECTORY = "version-2";

/** A data file with its header. */
export interface DataFile extends NamedFile {
  readonly header: ReadHeader;
}

/** Lists the server's own data files, oldest first; other files are ignored. */
export async function listDataFiles(
  directory: string,
): Promise<{ log: NamedFile[]; snapshots: NamedFile[] }> {
  const files: NamedFile[] = [];
  for (const name of await namesIn(directory)) {
    const parsed = parseFileName(name);
    if (parsed !== undefined) files.push({ ...parsed, path: join(directory, name) });
  }
  files.sort((one, other) => one.zxid < other.zxid ? -1 : 1);
  return {
    log: files.filter(({ kind }) => kind === "log"),
    snapshots: files.filter(({ kind }) => kind === "snapshot"),
  };
}

/** @throws {DataDirectoryError} if the directory contains data of Apache ZooKeeper. */
export async function rejectApacheData(directory: string): Promise<void> {
  for (const place of [directory, join(directory, APACHE_DIRECTORY)]) {
    const name = (await namesIn(place)).find(isApacheName);
    if (name === undefined) continue;
    throw new DataDirectoryError(
      `${join(place, name)} is a file of Apache ZooKeeper, which this server cannot read: ` +
        "use another data directory",
    );
  }
}

/** Deletes incomplete files that an earlier run has left. */
export async function removeTemporaryFiles(directory: string): Promise<void> {
  for (const name of await namesIn(directory)) {
    if (!isTemporaryName(name)) continue;
    const path = join(directory, name);
    await wrapStorageErrors(`remove ${path}`, () => Deno.remove(path));
  }
}

/** @throws {CorruptDataError} if the header does not match the file name. | {StorageFailedError} */
export async function readHeader(named: NamedFile): Promise<DataFile> {
  const { path, kind, zxid } = named;
  using reader = await FileReader.open(path);
  const header = decodeFileHeader(await reader.peek(FILE_HEADER_BYTES));
  if (typeof header === "string") throw CorruptDataError.at(path, 0, header);
  if (header.kind !== kind || header.zxid !== zxid) {
    throw CorruptDataError.at(path, 0, "the header does not match the file name");
  }
  return { ...named, header };
}

function namesIn(directory: string): Promise<string[]> {
  return wrapStorageErrors(`read ${directory}`, () => listDirectory(directory));
}

/** A data file, as its name describes it. */
export interface NamedFile {
  readonly kind: FileKind;
  /** The first record of a log file; the last record of a snapshot. */
  readonly zxid: bigint;
  readonly path: string;
}

/** The lock file of the data directory. */
export const LOCK_NAME = "lock";
/** The suffix of an incomplete file. */
export const TEMPORARY_SUFFIX = ".tmp";
/** The suffix of a damaged snapshot, which is kept for analysis. */
export const DAMAGED_SUFFIX = ".damaged";

const OWN_NAME = /^([0-9a-f]{16})\.(log|snapshot)$/;
/** File names of Apache ZooKeeper: `log.1`, `snapshot.0`. */
const APACHE_NAME = /^(?:log|snapshot)\.[0-9a-f]+(?:\.gz|\.snappy)?$/;

/** `0000000000000001.log`: alphabetical order is also the order of zxids. */
export function fileName(kind: FileKind, zxid: bigint): string {
  return `${BigInt.asUintN(64, zxid).toString(16).padStart(16, "0")}.${kind}`;
}

/** Parses the name of a data file; undefined for other files. */
export function parseFileName(name: string): Omit<NamedFile, "path"> | undefined {
  const match = OWN_NAME.exec(name);
  if (match === null) return undefined;
  return { kind: match[2] as FileKind, zxid: BigInt(`0x${match[1]}`) };
}

/** Whether this is an incomplete data file. */
export function isTemporaryName(name: string): boolean {
  return name.endsWith(TEMPORARY_SUFFIX) &&
    parseFileName(name.slice(0, -TEMPORARY_SUFFIX.length)) !== undefined;
}

export function isApacheName(name: string): boolean {
  return APACHE_NAME.test(name);
}

/**
 * Deletes old snapshots, and log files that are older than the oldest kept snapshot. Each kept
 * snapshot keeps its log, in case a newer one is damaged. Files that cannot be deleted are tried
 * again next time.
 */
export async function deleteOldFiles(
  directory: string,
  { snapshotsKept, logger }: { snapshotsKept: number; logger?: Logger },
): Promise<void> {
  const { log, snapshots } = await listDataFiles(directory);
  const kept = snapshots.slice(-snapshotsKept);
  if (kept.length < snapshotsKept) return;
  const unneeded = [
    ...snapshots.slice(0, -snapshotsKept),
    ...logBefore(log, kept[0]!.zxid + 1n),
  ];
  for (const { path } of unneeded) {
    await Deno.remove(path).catch((error) => {
      logger?.warn("cannot delete an old file", { file: path, error });
    });
  }
}

/** The log files that only contain records before this one. */
function logBefore(log: readonly NamedFile[], zxid: bigint): readonly NamedFile[] {
  return log.slice(0, Math.max(log.findLastIndex((file) => file.zxid <= zxid), 0));
}
