import { inParallel } from "../base/async/in_parallel.ts";
import { isStorageError } from "./storage/errors.ts";
import type { BlobInfo } from "./storage/storage.ts";
import { findOrphans } from "./garbage_collector.ts";
import { asStateError } from "./failure.ts";
import { blobDirectory, type StateIdentity, verifyStorage } from "./identity.ts";
import type { DecodedPointer, VersionRecord } from "./pointer.ts";
import type { StateReader } from "./state_reader.ts";
import { DamagedContentError, drain, verified } from "./verified_content.ts";

/** Maximum number of blobs that are read concurrently. */
const PARALLEL_READS = 4;

/** A problem with one version of an entry, or with its pointer. */
export interface CheckProblem {
  name: string;
  /** Null if the pointer cannot be read. */
  version: bigint | null;
  kind:
    | "unreadable-pointer"
    | "missing-blob"
    | "wrong-length"
    | "wrong-checksum"
    | "unreadable-blob";
  detail: string;
  /** The entry has a newer version. */
  isOld?: true;
}

/** The result of comparing ZooKeeper with the storage. */
export interface CheckReport {
  /** Null if no state was ever written. */
  stateId: string | null;
  entries: number;
  versions: number;
  /** Total size of all versions. */
  bytes: number;
  problems: CheckProblem[];
  /** Blobs without a pointer. A running leader may still write the pointers of some of them. */
  orphans: BlobInfo[];
  unfinishedDeletions: string[];
}

export interface CheckOptions {
  /** True: reads every blob and verifies its checksum. False: only compares the lengths. */
  readContents: boolean;
  /** Receives the number of checked bytes and of all bytes. */
  onProgress?: (done: number, total: number) => void;
  signal: AbortSignal;
}

// Only the leader knows its pending blobs, so the report contains them as orphans.
const NOTHING_PENDING = { mayBePending: () => false };

interface CheckedVersion {
  name: string;
  record: VersionRecord;
  isOld: boolean;
}

/**
 * Compares all pointers with all blobs. Read-only, and works without a leader. Concurrent writes of
 * a leader do not cause false problems.
 * @throws {StateError} `wrong-storage` | `storage` | `unavailable` | `broken`
 */
export function checkState(reader: StateReader, options: CheckOptions): Promise<CheckReport> {
  return asStateError("check the state", async () => {
    const identity = await reader.identity(options);
    if (identity === undefined) return emptyReport();
    await verifyStorage(reader.storage, identity, options);
    // List the blobs first. Otherwise a blob that is written in between would look like an orphan.
    const blobs = await Array.fromAsync(reader.storage.list(blobDirectory(identity), options));
    const pointers = await reader.pointers(options);
    const report = { ...emptyReport(), stateId: identity.stateId };
    const versions = addPointers(pointers, report);
    report.orphans = findOrphans(blobs, pointers, NOTHING_PENDING);
    await checkVersions(reader, { identity, blobs, versions, report }, options);
    report.problems.sort((one, other) =>
      one.name < other.name ? -1 : one.name > other.name ? 1 : 0
    );
    return report;
  });
}

function emptyReport(): CheckReport {
  return {
    stateId: null,
    entries: 0,
    versions: 0,
    bytes: 0,
    problems: [],
    orphans: [],
    unfinishedDeletions: [],
  };
}

/** Adds totals and unreadable pointers to the report, and returns the versions to check. */
function addPointers(
  pointers: ReadonlyMap<string, DecodedPointer>,
  report: CheckReport,
): CheckedVersion[] {
  const versions: CheckedVersion[] = [];
  for (const [name, found] of pointers) {
    if (found.kind === "unreadable") {
      const detail = found.problem;
      report.problems.push({ name, version: null, kind: "unreadable-pointer", detail });
    } else if (found.pointer.isDeleted) report.unfinishedDeletions.push(name);
    else {
      versions.push(
        ...found.pointer.versions.map((record, index) => ({ name, record, isOld: index > 0 })),
      );
    }
  }
  report.entries = pointers.size - report.unfinishedDeletions.length;
  report.versions = versions.length;
  report.bytes = versions.reduce((sum, { record }) => sum + record.length, 0);
  return versions;
}

async function checkVersions(
  reader: StateReader,
  { identity, blobs, versions, report }: {
    identity: StateIdentity;
    blobs: readonly BlobInfo[];
    versions: readonly CheckedVersion[];
    report: CheckReport;
  },
  options: CheckOptions,
): Promise<void> {
  const lengths = new Map(blobs.map(({ name, length }) => [name, length]));
  const advance = progressCounter(report.bytes, options.onProgress);
  await inParallel(versions, PARALLEL_READS, async (version) => {
    const { blob, length } = version.record;
    let left = length;
    const onPiece = (count: number) => {
      left -= count;
      advance(count);
    };
    const isRead = options.readContents || lengths.get(blob) !== length;
    const problem = isRead
      ? await problemOf(reader, identity, version, { ...options, onPiece })
      : undefined;
    if (problem !== undefined && await isCurrent(reader, version, options)) {
      report.problems.push({ ...problem, ...version.isOld && { isOld: true } });
    }
    advance(left);
  });
}

function progressCounter(
  total: number,
  onProgress: CheckOptions["onProgress"],
): (count: number) => void {
  let done = 0;
  onProgress?.(done, total);
  return (count) => {
    done += count;
    onProgress?.(done, total);
  };
}

async function problemOf(
  { storage }: StateReader,
  identity: StateIdentity,
  { name, record }: CheckedVersion,
  options: { onPiece: (length: number) => void; signal: AbortSignal },
): Promise<CheckProblem | undefined> {
  const { version } = record;
  const problem = (kind: CheckProblem["kind"], detail: string) => ({ name, version, kind, detail });
  try {
    const content = storage.read(`${blobDirectory(identity)}/${record.blob}`, options);
    await drain(verified(content, { name, expected: record }), options.onPiece);
    return undefined;
  } catch (error) {
    options.signal.throwIfAborted();
    if (isStorageError(error, "not-found")) return problem("missing-blob", "its blob is missing");
    if (isStorageError(error, "failed", "denied")) return problem("unreadable-blob", error.message);
    if (!(error instanceof DamagedContentError)) throw error;
    return problem(error.damage.kind, error.damage.detail);
  }
}

// A leader may have deleted the version and its blob since the pointers were read. The sync is
// needed because the server of this session may lag behind.
async function isCurrent(
  reader: StateReader,
  { name, record }: CheckedVersion,
  options: { signal: AbortSignal },
): Promise<boolean> {
  await reader.sync(options);
  const found = await reader.find(name, options);
  if (found.kind !== "pointer" || found.pointer.isDeleted) return false;
  return found.pointer.versions.some(({ blob }) => blob === record.blob);
}
