import { abandonAfter } from "../../base/async/abortable.ts";
import type { Logger } from "../../base/log/logger.ts";
import { StorageError } from "./errors.ts";
import { ignoreMissing, isFileError } from "./file/file_error.ts";
import type { FileId, FilePart, FileSystem } from "./file/file_system.ts";
import { type FileOperation, FileOperations } from "./file/bounded_operations.ts";
import { NewBlob } from "./file/new_blob.ts";
import { SystemFiles } from "./file/system_files.ts";
import {
  type BlobInfo,
  type Bytes,
  checkDirectoryName,
  isNameSegment,
  parseBlobName,
  type RemovalOptions,
  type Storage,
} from "./storage.ts";
import { isTemporaryName, newTemporaryName } from "./unfinished_blobs.ts";

/** Number of concurrent `stat` calls of a listing. */
const BATCH_SIZE = 16;

export interface FileStorageOptions {
  /** Timeout of each file system call. */
  timeoutMs: number;
  logger: Logger;
  files?: FileSystem;
}

/**
 * Stores blobs as files in a directory on a local disk or a file server. If the file system hangs,
 * operations fail after the timeout, and the effects of their late calls are undone when those
 * calls end.
 *
 * Memory use: one chunk per write, 256 KiB per read.
 */
export class FileStorage implements Storage {
  readonly url: string;
  readonly #root: string;
  readonly #options: FileStorageOptions;
  readonly #files: FileSystem;
  readonly #operations: FileOperations;
  /** Names of the temporary files of running writes. */
  readonly #unfinished = new Set<string>();

  /** `root` is an absolute path. The first write creates the directory. */
  constructor(root: string, options: FileStorageOptions) {
    this.url = `file://${root}`;
    this.#root = root;
    this.#options = options;
    this.#files = options.files ?? new SystemFiles();
    this.#operations = new FileOperations(options);
  }

  async write(name: string, content: Bytes, options: { signal: AbortSignal }): Promise<void> {
    const { directory, segment } = parseBlobName(name);
    const temporaryName = newTemporaryName();
    const { logger } = this.#options;
    await this.#operations.run(`write ${this.#path(name)}`, options, async (operation) => {
      this.#unfinished.add(temporaryName);
      const place = { directory: this.#path(directory), name: segment, temporaryName };
      try {
        await new NewBlob({ files: this.#files, operation, ...place, logger }).write(content);
      } finally {
        this.#unfinished.delete(temporaryName);
      }
    });
  }

  async *read(
    name: string,
    options: { signal: AbortSignal },
  ): AsyncGenerator<Uint8Array, void, void> {
    parseBlobName(name);
    const act = `read ${this.#path(name)}`;
    let part = await this.#operations.run(act, options, (operation) => this.#open(name, operation));
    const close = () => {
      const { file } = part;
      if (file !== undefined) {
        this.#operations.start(act, (operation) => this.#close(file, operation));
      }
    };
    // A reader that is cancelled between two chunks may never ask for the next one, nor close the
    // content.
    options.signal.addEventListener("abort", close, { once: true });
    try {
      while (true) {
        if (part.bytes.length > 0) yield part.bytes;
        const { file } = part;
        if (file === undefined) return;
        part = await this.#operations.run(act, options, (operation) => this.#next(file, operation));
      }
    } finally {
      options.signal.removeEventListener("abort", close);
      close();
    }
  }

  async *list(
    directory: string,
    options: { signal: AbortSignal },
  ): AsyncGenerator<BlobInfo, void, void> {
    const names = (await this.#names(directory, options)).filter(isNameSegment);
    for (let at = 0; at < names.length; at += BATCH_SIZE) {
      const batch = names.slice(at, at + BATCH_SIZE)
        .map((name) => this.#info(directory, name, options));
      for (const info of await Promise.all(batch)) if (info !== undefined) yield info;
    }
  }

  async delete(name: string, options: { signal: AbortSignal }): Promise<void> {
    parseBlobName(name);
    await this.#remove(name, options);
  }

  async removeUnfinished(directory: string, options: RemovalOptions): Promise<string[]> {
    const names = await this.#names(directory, options);
    const left = names.filter((name) => isTemporaryName(name) && !this.#unfinished.has(name));
    if (left.length > 0) await options.proveLeadership?.();
    for (const name of left) await this.#remove(`${directory}/${name}`, options);
    return left;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { timeoutMs } = this.#options;
    // A call that hangs on a dead file server must not prevent the shutdown.
    await abandonAfter(() => this.#operations.idle(), { act: "Ending calls", timeoutMs }).catch(
      () => {},
    );
    this.#files[Symbol.dispose]();
  }

  async #open(name: string, operation: FileOperation): Promise<FilePart> {
    let opened: FilePart | undefined;
    try {
      opened = await operation.call(() => this.#files.open(this.#path(name)));
      operation.done();
      return opened;
    } catch (error) {
      if (opened?.file !== undefined) await this.#close(opened.file, operation);
      if (!isFileError(error, "ENOENT")) throw error;
      throw new StorageError("not-found", `${this.#path(name)} does not exist`, {
        cause: error.cause,
      });
    }
  }

  async #next(file: FileId, operation: FileOperation): Promise<FilePart> {
    return await operation.call(() => this.#files.read(file));
  }

  async #close(file: FileId, operation: FileOperation): Promise<void> {
    await operation.cleanUp(() => this.#files.close(file));
  }

  async #names(directory: string, options: { signal: AbortSignal }): Promise<string[]> {
    checkDirectoryName(directory);
    const path = this.#path(directory);
    return await this.#operations.run(`list ${path}`, options, async (operation) => {
      return await ignoreMissing(operation.call(() => this.#files.names(path))) ?? [];
    });
  }

  async #info(
    directory: string,
    name: string,
    options: { signal: AbortSignal },
  ): Promise<BlobInfo | undefined> {
    const path = this.#path(`${directory}/${name}`);
    return await this.#operations.run(`read the size of ${path}`, options, async (operation) => {
      const stat = await ignoreMissing(operation.call(() => this.#files.stat(path)));
      return stat && { name, length: stat.length };
    });
  }

  async #remove(name: string, options: { signal: AbortSignal }): Promise<void> {
    const path = this.#path(name);
    await this.#operations.run(`delete ${path}`, options, async (operation) => {
      await ignoreMissing(operation.call(() => this.#files.remove(path)));
    });
  }

  #path(name: string | undefined): string {
    return name === undefined ? this.#root : `${this.#root}/${name}`;
  }
}
