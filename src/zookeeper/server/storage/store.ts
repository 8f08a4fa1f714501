import { join } from "node:path";
import { abandonAfter } from "../../../base/async/abortable.ts";
import type { Logger } from "../../../base/log/logger.ts";
import {
  deleteOldFiles,
  fileName,
  listDataFiles,
  rejectApacheData,
  removeTemporaryFiles,
} from "./data_files.ts";
import { DirectoryLock } from "./directory_lock.ts";
import { makeDirectory, syncDirectory } from "./durable_files.ts";
import { wrapStorageErrors } from "./errors.ts";
import type { LogRecord } from "./log_batch.ts";
import { logRecords } from "./log_reader.ts";
import type { LogWriter } from "./log_writer.ts";
import { createFirstLog, planRecovery, type RecoveryPlan, resumeLog } from "./recovery.ts";
import { readSnapshot, writeSnapshot } from "./snapshot_file.ts";

export interface StoreOptions {
  /** Size from which a new log file is started; 64 MiB by default. */
  readonly segmentBytes?: number;
  /** Number of snapshots to keep, with the log after them; 3 by default, at least 2. */
  readonly snapshotsKept?: number;
  /** How long to wait for another server that is shutting down; 3 seconds by default. */
  readonly lockLimitMs?: number;
  readonly logger?: Logger;
}

/** The recovered data. Read the snapshot first, then all records, before you append. */
export interface OpenStore {
  readonly store: Store;
  readonly snapshot: AsyncIterable<Uint8Array> | null;
  readonly records: AsyncIterable<LogRecord>;
}

const SEGMENT_BYTES = 64 * 1024 * 1024;
const SNAPSHOTS_KEPT = 3;
const LOCK_LIMIT_MS = 3000;
const CLOSE_LIMIT_MS = 30_000;

/**
 * A log and snapshots in a directory. It stores bytes with their zxids, and does not interpret
 * them.
 */
export class Store {
  readonly #directory: string;
  readonly #options: StoreOptions;
  readonly #lock: DirectoryLock;
  #recovered: { writer: LogWriter; databaseId: Uint8Array } | undefined;
  #isTakingSnapshot = false;

  /**
   * Locks the directory, and creates it if it is missing.
   * @throws {DataDirectoryError} if it is in use or contains other data. | {CorruptDataError} |
   * {StorageFailedError}
   */
  static async open(
    directory: string,
    options: StoreOptions,
    signal: AbortSignal,
  ): Promise<OpenStore> {
    await wrapStorageErrors(`create ${directory}`, () => makeDirectory(directory));
    await rejectApacheData(directory);
    const timeoutMs = options.lockLimitMs ?? LOCK_LIMIT_MS;
    const lock = await DirectoryLock.take(directory, { timeoutMs, signal });
    try {
      await removeTemporaryFiles(directory);
      const files = await listDataFiles(directory);
      await syncDirectory(directory);
      const isNew = files.log.length + files.snapshots.length === 0;
      const start = await planRecovery(isNew ? await createFirstLog(directory) : files, directory);
      return new Store(directory, options, lock).#opened(start);
    } catch (error) {
      lock[Symbol.dispose]();
      throw error;
    }
  }

  private constructor(directory: string, options: StoreOptions, lock: DirectoryLock) {
    this.#directory = directory;
    this.#options = options;
    this.#lock = lock;
  }

  /** The newest record that would survive a crash of the host. */
  get durableZxid(): bigint {
    return this.#writer.durableZxid.value;
  }

  /** Number of bytes that are not durable yet. Writers should wait if it grows too large. */
  get backlogBytes(): number {
    return this.#writer.backlogBytes;
  }

  /** Aborts with a StorageFailedError when writes can no longer become durable. */
  get failed(): AbortSignal {
    return this.#writer.failed;
  }

  /** Appends a copy of a record; its zxid must be greater than the previous one. */
  append(zxid: bigint, payload: Uint8Array): void {
    this.#writer.append(zxid, payload);
  }

  /** Calls the listener whenever more records are durable, with the newest zxid. */
  onDurable(listener: (zxid: bigint) => void): void {
    this.#writer.onDurable(listener);
  }

  /**
   * Writes a snapshot of all records appended before this call, and deletes old files. The chunks
   * may also contain later changes: the snapshot is completed when these are durable, too.
   * @throws {StorageFailedError} | the reason of the signal; nothing has changed then.
   */
  async snapshot(chunks: Iterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    if (this.#isTakingSnapshot) throw new Error("Another snapshot is already being taken");
    this.#isTakingSnapshot = true;
    try {
      await this.#writeSnapshot(abortableChunks(chunks, signal));
    } finally {
      this.#isTakingSnapshot = false;
    }
    const { snapshotsKept = SNAPSHOTS_KEPT, logger } = this.#options;
    await deleteOldFiles(this.#directory, { snapshotsKept: Math.max(snapshotsKept, 2), logger });
  }

  /** Makes all records durable, unless the disk has failed, and unlocks the directory. */
  async close(): Promise<void> {
    const closed = this.#recovered?.writer.close() ?? Promise.resolve();
    await abandonAfter(() => closed, { act: "close the log", timeoutMs: CLOSE_LIMIT_MS });
    // Not unlocked after a timeout: a late write must not reach the log of another server.
    this.#lock[Symbol.dispose]();
  }

  get #writer(): LogWriter {
    if (this.#recovered === undefined) {
      throw new Error("The store cannot be used before all records were read");
    }
    return this.#recovered.writer;
  }

  #opened(start: RecoveryPlan): OpenStore {
    const { snapshot } = start;
    return {
      store: this,
      snapshot: snapshot === null ? null : readSnapshot(snapshot.path, snapshot.header),
      records: this.#records(start),
    };
  }

  async *#records(start: RecoveryPlan): AsyncGenerator<LogRecord, void, void> {
    const lastLogFile = yield* logRecords(start.log, start.snapshot?.zxid ?? 0n);
    const directory = this.#directory;
    const { segmentBytes = SEGMENT_BYTES, logger } = this.#options;
    const writer = await resumeLog({ directory, segmentBytes, logger }, start, lastLogFile);
    this.#recovered = { writer, databaseId: lastLogFile.file.header.databaseId };
  }

  async #writeSnapshot(chunks: Iterable<Uint8Array>): Promise<void> {
    const writer = this.#writer;
    const zxid = writer.lastZxid;
    // Log files can only be deleted as a whole, so the part after the snapshot starts a new file.
    writer.rotate();
    const path = join(this.#directory, fileName("snapshot", zxid));
    const { databaseId } = this.#recovered!;
    await writeSnapshot(
      path,
      { kind: "snapshot", databaseId, zxid, previousChecksum: 0 },
      {
        chunks,
        finish: async () => {
          const newest = writer.lastZxid;
          await writer.flush();
          return newest;
        },
      },
    );
  }
}

function* abortableChunks(
  chunks: Iterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Generator<Uint8Array> {
  for (const chunk of chunks) {
    signal?.throwIfAborted();
    yield chunk;
  }
}
