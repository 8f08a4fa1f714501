import { LatestValue } from "../../../base/async/latest_value.ts";
import type { Logger } from "../../../base/log/logger.ts";
import { BATCH_HEADER_BYTES, BatchWriter, RECORD_HEADER_BYTES } from "./log_batch.ts";
import type { LogFile } from "./log_file.ts";

/**
 * Maximum size of a batch before the next one is started; the reader holds a whole batch in memory.
 */
const BATCH_BYTES = 4 * 1024 * 1024;
/** Larger buffers are not used again. */
const MAX_KEPT_BYTES = 1024 * 1024;
/**
 * After this time without a record, an empty batch is written to prove that the last one is
 * durable.
 */
const IDLE_MS = 100;

export interface LogWriterOptions {
  readonly file: LogFile;
  /** The newest record in the log. */
  readonly lastZxid: bigint;
  /** Whether damage to that record would be detected. */
  readonly isConfirmed: boolean;
  /** Creates the next log file. */
  readonly nextFile: (
    firstZxid: bigint,
    previousChecksum: number,
  ) => Promise<{ file: LogFile; publish: () => Promise<void> }>;
  /** Size from which the next file is started. */
  readonly fileBytes: number;
  readonly logger?: Logger;
}

/** The next action of the writer. */
type Step = { kind: "batch"; batch: BatchWriter } | { kind: "idle" } | { kind: "end" };

/**
 * Appends records in batches (group commit): while one batch is being written, the next one
 * collects records. After a failed write nothing more is written, because the content of the disk
 * is unknown.
 */
export class LogWriter {
  readonly durableZxid: LatestValue<bigint>;
  readonly #options: LogWriterOptions;
  readonly #failure = new AbortController();
  readonly #full: BatchWriter[] = [];
  readonly #running: Promise<void>;
  #file: LogFile;
  #lastZxid: bigint;
  #collecting = new BatchWriter();
  #spare: BatchWriter | undefined;
  #backlogBytes = 0;
  #state: "open" | "closing" = "open";
  /** The position from which the next batch goes to a new file. */
  #rotateAtBytes: number;
  #wake: () => void = () => {};
  #listeners: ((zxid: bigint) => void)[] = [];

  constructor(options: LogWriterOptions) {
    this.#options = options;
    this.#file = options.file;
    this.#rotateAtBytes = options.fileBytes;
    this.#lastZxid = options.lastZxid;
    this.durableZxid = new LatestValue(options.lastZxid);
    this.#running = this.#run();
  }

  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  /** Aborts with a StorageFailedError when writes can no longer become durable. */
  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  /** Number of bytes that are not durable yet. */
  get backlogBytes(): number {
    return this.#backlogBytes;
  }

  onDurable(listener: (zxid: bigint) => void): void {
    this.#listeners.push(listener);
  }

  /** Appends a copy of the record; ignored after a failure. */
  append(zxid: bigint, payload: Uint8Array): void {
    if (zxid <= this.#lastZxid) throw new RangeError(`${zxid} does not follow ${this.#lastZxid}`);
    if (this.#state === "closing") throw new Error("The log is closed");
    this.#lastZxid = zxid;
    if (this.failed.aborted) return;
    this.#collecting.add(zxid, payload);
    this.#backlogBytes += RECORD_HEADER_BYTES + payload.length;
    if (this.#collecting.length >= BATCH_BYTES) {
      this.#full.push(this.#collecting);
      this.#collecting = new BatchWriter();
    }
    this.#wake();
  }

  /** Starts a new file with the next batch, so that the old one can be deleted later. */
  rotate(): void {
    this.#rotateAtBytes = 0;
  }

  /** Waits until all appended records are durable; rejects if they cannot become durable. */
  async flush(): Promise<void> {
    const target = this.#lastZxid;
    await this.durableZxid.until((zxid) => zxid >= target, { signal: this.failed });
  }

  /** Makes all records durable, unless a write has failed, and closes the file. */
  async close(): Promise<void> {
    this.#state = "closing";
    this.#wake();
    await this.#running;
  }

  async #run(): Promise<void> {
    try {
      for (let { isConfirmed } = this.#options;;) {
        const step: Step = this.#step() ?? await this.#nextStep(isConfirmed);
        if (step.kind === "batch") await this.#write(step.batch);
        else if (!isConfirmed) await this.#file.append(new BatchWriter());
        if (step.kind === "end") break;
        isConfirmed = step.kind === "idle";
      }
      await this.#file.trim();
    } catch (error) {
      await this.#file.cut();
      this.#failure.abort(error);
    } finally {
      this.#file.close();
    }
  }

  #step(): Step | undefined {
    const full = this.#full.shift();
    if (full !== undefined) return { kind: "batch", batch: full };
    if (this.#collecting.length === BATCH_HEADER_BYTES) {
      return this.#state === "closing" ? { kind: "end" } : undefined;
    }
    const batch = this.#collecting;
    this.#collecting = this.#spare ?? new BatchWriter();
    this.#spare = undefined;
    return { kind: "batch", batch };
  }

  /**
   * Waits for a record or for `close()`; for a limited time if the last batch is not confirmed yet.
   */
  async #nextStep(isConfirmed: boolean): Promise<Step> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = isConfirmed ? undefined : setTimeout(resolve, IDLE_MS);
    await promise;
    clearTimeout(timer);
    return this.#step() ?? { kind: "idle" };
  }

  async #write(batch: BatchWriter): Promise<void> {
    const zxid = batch.lastZxid!;
    if (this.#file.position >= this.#rotateAtBytes) await this.#startFile();
    await this.#file.append(batch);
    // Only records were counted, not the header of the batch.
    this.#backlogBytes -= batch.length - BATCH_HEADER_BYTES;
    if (batch.capacity <= MAX_KEPT_BYTES) {
      batch.clear();
      this.#spare = batch;
    }
    for (const listener of this.#listeners) listener(zxid);
    this.durableZxid.set(zxid);
  }

  async #startFile(): Promise<void> {
    const { nextFile, fileBytes, logger } = this.#options;
    const old = this.#file;
    const created = await nextFile(this.durableZxid.value + 1n, old.checksum).catch((error) => {
      logger?.warn("cannot start another log file, continuing with the current one", { error });
    });
    this.#rotateAtBytes = created === undefined ? old.position + fileBytes : fileBytes;
    if (created === undefined) return;
    // A failed rename stops the writer: it is unknown which file the next start would find.
    await created.publish();
    this.#file = created.file;
    // The old file is marked as continued only after the new one exists: a last file with this mark
    // proves a loss.
    await old.end(new BatchWriter());
  }
}
