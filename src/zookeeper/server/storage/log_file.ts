import type { BatchKind, BatchWriter } from "./log_batch.ts";
import { wrapStorageErrors } from "./errors.ts";
import { UnpublishedFile } from "./durable_files.ts";
import { encodeFileHeader, FILE_HEADER_BYTES, type FileHeader } from "./file_header.ts";
import { writeAll } from "../../../base/bytes.ts";

/**
 * The file grows in steps of this size, with zeros that use no disk space: writes within it need
 * not make a new file length durable, which would take a third of the time of a small write.
 */
const GROWTH_BYTES = 4 * 1024 * 1024;

/** Where to append the next batch. */
export interface LogEnd {
  readonly position: number;
  readonly checksum: number;
  readonly seed: number;
}

/** The log file that is being written. */
export class LogFile {
  readonly path: string;
  readonly #file: Deno.FsFile;
  readonly #seed: number;
  #position: number;
  #checksum: number;
  #allocated: number;

  /** Creates a file; `publish` gives it its name durably. @throws {StorageFailedError} */
  static async create(
    path: string,
    header: FileHeader,
  ): Promise<{ file: LogFile; publish: () => Promise<void> }> {
    const { bytes, seed } = encodeFileHeader(header);
    const unnamed = await UnpublishedFile.create(
      path,
      (file) => wrapStorageErrors(`write ${path}`, () => writeAll(file, bytes)),
    );
    const end = { position: FILE_HEADER_BYTES, checksum: header.previousChecksum, seed };
    return { file: new LogFile(path, unnamed.file, end), publish: () => unnamed.publish() };
  }

  /**
   * Continues after the last valid batch, and truncates what follows it. @throws
   * {StorageFailedError}
   */
  static async resume(path: string, end: LogEnd): Promise<LogFile> {
    return await wrapStorageErrors(`write ${path}`, async () => {
      const file = await Deno.open(path, { write: true });
      try {
        await file.truncate(end.position);
        await file.seek(end.position, Deno.SeekMode.Start);
        // Bytes that a killed server has written may still be only in the page cache.
        await file.sync();
        return new LogFile(path, file, end);
      } catch (error) {
        file.close();
        throw error;
      }
    });
  }

  private constructor(path: string, file: Deno.FsFile, end: LogEnd) {
    this.path = path;
    this.#file = file;
    this.#seed = end.seed;
    this.#position = this.#allocated = end.position;
    this.#checksum = end.checksum;
  }

  /** The position of the next batch: the length of the file without the zeros. */
  get position(): number {
    return this.#position;
  }

  /** The checksum of the last batch. */
  get checksum(): number {
    return this.#checksum;
  }

  /** Appends a batch and waits until it is durable. @throws {StorageFailedError} */
  async append(batch: BatchWriter, kind: BatchKind = "records"): Promise<void> {
    const position = this.#position;
    const previousChecksum = this.#checksum;
    const { bytes, checksum } = batch.finish(
      { position, previousChecksum, seed: this.#seed },
      kind,
    );
    await wrapStorageErrors(`write ${this.path}`, async () => {
      await this.#allocate(position + bytes.length);
      await writeAll(this.#file, bytes);
    });
    // Never retried after an error, because the system may have dropped the unwritten pages.
    await wrapStorageErrors(`flush ${this.path}`, () => this.#file.syncData());
    this.#position += bytes.length;
    this.#checksum = checksum;
  }

  /**
   * Marks that the log continues in another file, and closes this one. @throws {StorageFailedError}
   */
  async end(batch: BatchWriter): Promise<void> {
    try {
      await this.append(batch, "end");
      await this.trim();
    } finally {
      this.close();
    }
  }

  /** Removes the zeros at the end of the file. @throws {StorageFailedError} */
  async trim(): Promise<void> {
    await wrapStorageErrors(`write ${this.path}`, async () => {
      await this.#file.truncate(this.#position);
      this.#allocated = this.#position;
      await this.#file.sync();
    });
  }

  /**
   * After a failure: truncates bytes that did not become durable, if possible. The next start would
   * read them from the page cache, and take them for durable.
   */
  async cut(): Promise<void> {
    // The server stops with the first failure of the disk.
    await this.#file.truncate(this.#position).catch(() => {});
  }

  close(): void {
    this.#file.close();
  }

  async #allocate(end: number): Promise<void> {
    if (end <= this.#allocated) return;
    const length = end + GROWTH_BYTES;
    await this.#file.truncate(length);
    this.#allocated = length;
  }
}
