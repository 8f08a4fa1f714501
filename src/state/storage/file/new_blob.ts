import { dirname } from "node:path";
import type { Logger } from "../../../base/log/logger.ts";
import type { Bytes } from "../storage.ts";
import { untilAborted } from "../../../base/async/abortable.ts";
import { FileError, ignoreMissing, isFileError } from "./file_error.ts";
import type { FileId, FileStat, FileSystem } from "./file_system.ts";
import type { FileOperation } from "./bounded_operations.ts";

/** Error codes of file systems without hard links. */
const NO_LINKS = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** Flushing regularly keeps each call short, so that a large file does not cause a timeout. */
const FLUSH_BYTES = 8 * 1024 * 1024;

interface NewBlobOptions {
  files: FileSystem;
  operation: FileOperation;
  directory: string;
  /** Name within the directory, like `temporaryName`. */
  name: string;
  temporaryName: string;
  logger: Logger;
}

/** A blob that is being written. It has a temporary name until its whole content is durable. */
export class NewBlob {
  readonly #options: NewBlobOptions;
  readonly #temporary: string;
  readonly #path: string;
  #stage: "temporary" | "publishing" | "published" = "temporary";
  #file: FileId | undefined;
  #unflushed = 0;

  constructor(options: NewBlobOptions) {
    this.#options = options;
    this.#temporary = `${options.directory}/${options.temporaryName}`;
    this.#path = `${options.directory}/${options.name}`;
  }

  /**
   * Writes the blob, or deletes it again after an error. Keeps one chunk of the content in memory.
   * @throws {FileError} | the error of the content | the reason, if the operation was cancelled
   */
  async write(content: Bytes): Promise<void> {
    const { files, directory, operation } = this.#options;
    try {
      await this.#fill(content);
      this.#stage = "publishing";
      await this.#publish();
      await operation.call(() => files.syncDirectory(directory));
      operation.done();
    } catch (error) {
      await this.#undo();
      throw error;
    }
  }

  async #fill(content: Bytes): Promise<void> {
    const { files, operation } = this.#options;
    for await (const piece of untilAborted(content, operation.cancelled)) await this.#append(piece);
    const file = this.#file ?? await this.#create(new Uint8Array());
    await operation.call(() => files.seal(file));
    this.#file = undefined;
  }

  async #append(piece: Uint8Array): Promise<void> {
    const { files, operation } = this.#options;
    const file = this.#file;
    if (file === undefined) await this.#create(piece);
    else await operation.call(() => files.append(file, piece));
    this.#unflushed += piece.length;
    if (this.#unflushed < FLUSH_BYTES) return;
    await operation.call(() => files.flush(this.#file!));
    this.#unflushed = 0;
  }

  async #create(bytes: Uint8Array): Promise<FileId> {
    const { files, operation, directory } = this.#options;
    const create = () => operation.call(() => files.create(this.#temporary, bytes));
    try {
      this.#file = await create();
    } catch (error) {
      if (!isFileError(error, "ENOENT")) throw error;
      await this.#makeDirectory(directory);
      this.#file = await create();
    }
    return this.#file;
  }

  /** Creates a directory and its missing parents, accessible only to their owner, and makes them durable. */
  async #makeDirectory(path: string): Promise<void> {
    const { files, operation } = this.#options;
    const parent = dirname(path);
    if (!await this.#tryMakeDirectory(path)) {
      await this.#makeDirectory(parent);
      await this.#tryMakeDirectory(path);
    }
    await operation.call(() => files.syncDirectory(parent));
  }

  /** Returns false if the parent directory does not exist. */
  async #tryMakeDirectory(path: string): Promise<boolean> {
    const { files, operation } = this.#options;
    try {
      await operation.call(() => files.makeDirectory(path));
      return true;
    } catch (error) {
      if (isFileError(error, "ENOENT")) return false;
      if (!isFileError(error, "EEXIST")) throw error;
      return true;
    }
  }

  // Unlike a rename, a link never replaces an existing file.
  async #publish(): Promise<void> {
    const { files, operation } = this.#options;
    try {
      await operation.call(() => files.link(this.#temporary, this.#path));
    } catch (error) {
      if (isFileError(error, ...NO_LINKS)) return await this.#rename();
      // An NFS client repeats the call if the response was lost, and then finds the link of its
      // first call.
      if (!isFileError(error, "EEXIST") || !await this.#isLinked()) throw error;
    }
    this.#stage = "published";
    await ignoreMissing(operation.call(() => files.remove(this.#temporary)));
  }

  // If two writers used the same name at the same time, the later one would replace the file of the
  // other. This cannot happen, because blob names end with random digits.
  async #rename(): Promise<void> {
    const { files, operation } = this.#options;
    if (await this.#stat(this.#path) !== undefined) {
      throw new FileError(Object.assign(new Error("The name already exists"), { code: "EEXIST" }));
    }
    await operation.call(() => files.rename(this.#temporary, this.#path));
    this.#stage = "published";
  }

  async #undo(): Promise<void> {
    const { files } = this.#options;
    const file = this.#file;
    await this.#cleanUp(async () => {
      if (file !== undefined) await files.close(file);
    });
    if (await this.#isPublished()) await this.#cleanUp(() => files.remove(this.#path));
    await this.#cleanUp(() => files.remove(this.#temporary));
  }

  async #cleanUp(call: () => Promise<void>): Promise<void> {
    const { logger, operation, name, temporaryName } = this.#options;
    await ignoreMissing(operation.cleanUp(call)).catch((error) => {
      logger.warn("leftovers of a failed write were not deleted", { name, temporaryName, error });
    });
  }

  async #isPublished(): Promise<boolean> {
    if (this.#stage !== "publishing") return this.#stage === "published";
    return await this.#isLinked().catch(() => false);
  }

  /** True if the final name and the temporary name are links to the same file. */
  async #isLinked(): Promise<boolean> {
    const blob = await this.#stat(this.#path);
    const temporary = await this.#stat(this.#temporary);
    return blob !== undefined && blob.linkCount > 1 && blob.identity === temporary?.identity;
  }

  #stat(path: string): Promise<FileStat | undefined> {
    const { files, operation } = this.#options;
    return ignoreMissing(operation.cleanUp(() => files.stat(path)));
  }
}
