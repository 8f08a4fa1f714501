import { Buffer } from "node:buffer";
import type { DataFile } from "./data_files.ts";
import { CorruptDataError } from "./errors.ts";
import { FILE_HEADER_BYTES, type ReadHeader } from "./file_header.ts";
import { FileReader } from "./file_reader.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  type BatchHeader,
  checksumOf,
  decodeBatchHeader,
  type LogRecord,
  recordsOf,
} from "./log_batch.ts";

/** The end of a log file, after its last valid batch. */
export interface LogTail {
  /** The position after the last valid batch. */
  readonly position: number;
  /** The checksum of the last batch of records. */
  readonly checksum: number;
  /** Whether the log continues in another file. */
  readonly isEnded: boolean;
  /**
   * Whether the last batch is empty, or there is none: then damage to the last records would be
   * detected.
   */
  readonly isConfirmed: boolean;
  /**
   * Number of bytes after the last valid batch, without trailing zeros: they belong to a batch that
   * did not become durable.
   */
  readonly tornBytes: number;
}

const SCAN_BYTES = 256 * 1024;

/** Reads one log file with a fixed amount of memory. */
export class LogFileReader implements Disposable {
  readonly #reader: FileReader;
  readonly #seed: number;
  #checksum: number;
  #isConfirmed = true;
  #tail: LogTail | undefined;

  /** @throws {StorageFailedError} */
  static async open(path: string, header: ReadHeader): Promise<LogFileReader> {
    const reader = await FileReader.open(path);
    await reader.seek(FILE_HEADER_BYTES);
    return new LogFileReader(reader, header);
  }

  private constructor(reader: FileReader, { seed, previousChecksum }: ReadHeader) {
    this.#reader = reader;
    this.#seed = seed;
    this.#checksum = previousChecksum;
  }

  /** The end of the file; only available after all records were read. */
  get tail(): LogTail {
    return this.#tail!;
  }

  /**
   * Returns the records up to the first invalid batch.
   * @throws {CorruptDataError} if a valid batch follows the invalid one, which proves that the
   * invalid one was durable.
   */
  async *records(): AsyncGenerator<LogRecord, void, void> {
    while (true) {
      const { position } = this.#reader;
      const batch = await this.#batch();
      if (batch?.header.previousChecksum !== this.#checksum) return await this.#end(false);
      this.#reader.skip(batch.bytes.length);
      if (batch.header.kind === "end") return await this.#end(true);
      this.#checksum = batch.header.checksum;
      this.#isConfirmed = batch.header.length === 0;
      try {
        yield* recordsOf(batch.bytes);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        throw this.#corrupt(position, "a record is longer than its batch");
      }
    }
  }

  [Symbol.dispose](): void {
    this.#reader[Symbol.dispose]();
  }

  /** The batch at the current position, if it is complete and valid. */
  async #batch(): Promise<{ header: BatchHeader; bytes: Uint8Array } | undefined> {
    const { position, size } = this.#reader;
    const header = decodeBatchHeader(await this.#reader.peek(BATCH_HEADER_BYTES), position);
    if (header === undefined || position + BATCH_HEADER_BYTES + header.length > size) {
      return undefined;
    }
    const bytes = await this.#reader.peek(BATCH_HEADER_BYTES + header.length);
    return checksumOf(bytes, this.#seed) === header.checksum ? { header, bytes } : undefined;
  }

  async #end(isEnded: boolean): Promise<void> {
    const { position } = this.#reader;
    const tornBytes = await this.#scan(position);
    const [checksum, isConfirmed] = [this.#checksum, this.#isConfirmed];
    this.#tail = { position, checksum, isEnded, isConfirmed, tornBytes };
  }

  // Each batch is durable before the next is written, so everything before a valid batch was
  // durable.
  async #scan(end: number): Promise<number> {
    const reader = this.#reader;
    let tornBytes = 0;
    for (let at = end; at < reader.size;) {
      await reader.seek(at);
      const bytes = await reader.peek(SCAN_BYTES);
      if (bytes.length === 0) break;
      const length = lengthWithoutZeros(bytes);
      if (length > 0) tornBytes = at - end + length;
      for (const candidate of this.#candidates(bytes, at)) {
        await reader.seek(candidate);
        if (await this.#batch() === undefined) continue;
        throw this.#corrupt(end, damageBefore(candidate, end));
      }
      // A header may start at the end of one portion and continue in the next.
      at += Math.max(bytes.length - BATCH_HEADER_BYTES, 1);
    }
    return tornBytes;
  }

  #candidates(bytes: Uint8Array, position: number): number[] {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const found: number[] = [];
    for (let at = buffer.indexOf(BATCH_MAGIC); at >= 0; at = buffer.indexOf(BATCH_MAGIC, at + 1)) {
      const header = decodeBatchHeader(bytes.subarray(at), position + at);
      if (header !== undefined) found.push(position + at);
    }
    return found;
  }

  #corrupt(offset: number, fact: string): CorruptDataError {
    return CorruptDataError.at(this.#reader.path, offset, fact);
  }
}

function damageBefore(whole: number, end: number): string {
  return whole === end
    ? "this batch does not continue the previous one"
    : `this batch is damaged, but the batch at ${whole} is valid`;
}

function lengthWithoutZeros(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** The last file of the log, and how it ends. */
export interface LastLogFile {
  readonly file: DataFile;
  readonly tail: LogTail;
  readonly lastZxid: bigint;
}

/**
 * Returns the records after `afterZxid` from consecutive log files.
 * @throws {CorruptDataError} if a record is missing or damaged. | {StorageFailedError}
 */
export async function* logRecords(
  files: readonly DataFile[],
  afterZxid: bigint,
): AsyncGenerator<LogRecord, LastLogFile, void> {
  let lastZxid = files[0]!.zxid - 1n;
  for (const [index, file] of files.entries()) {
    using reader = await LogFileReader.open(file.path, file.header);
    for await (const record of reader.records()) {
      if (record.zxid <= lastZxid) throw zxidOutOfOrder(file, record.zxid);
      lastZxid = record.zxid;
      if (lastZxid > afterZxid) yield record;
    }
    const next = files[index + 1];
    if (next === undefined) return lastLogFile(file, reader.tail, lastZxid);
    requireContinuation(file, reader.tail, { next, lastZxid });
  }
  throw new Error("There are no log files");
}

function lastLogFile(file: DataFile, tail: LogTail, lastZxid: bigint): LastLogFile {
  if (!tail.isEnded) return { file, tail, lastZxid };
  throw CorruptDataError.at(file.path, tail.position, "the next log file is missing");
}

// The next file was created when this one was durable, and contains its last checksum.
function requireContinuation(
  file: DataFile,
  tail: LogTail,
  { next, lastZxid }: { next: DataFile; lastZxid: bigint },
): void {
  if (next.header.previousChecksum === tail.checksum && next.zxid === lastZxid + 1n) return;
  const fact = tail.isEnded
    ? `the log file between this one and ${next.path} is missing`
    : `this batch is damaged or missing, but ${next.path} continues after it`;
  throw CorruptDataError.at(file.path, tail.position, fact);
}

function zxidOutOfOrder({ path }: DataFile, zxid: bigint): CorruptDataError {
  return new CorruptDataError(
    `The data is corrupt: ${path}: zxid 0x${zxid.toString(16)} follows a larger one`,
  );
}
