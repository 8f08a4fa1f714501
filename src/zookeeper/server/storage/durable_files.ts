import { dirname } from "node:path";
import { TEMPORARY_SUFFIX } from "./data_files.ts";
import { wrapStorageErrors } from "./errors.ts";

/** A durable file under a temporary name; `publish()` gives it its final name. */
export class UnpublishedFile {
  readonly file: Deno.FsFile;
  readonly #path: string;

  /** @throws {StorageFailedError} | the errors of `write`; the file is deleted then. */
  static async create(
    path: string,
    write: (file: Deno.FsFile) => Promise<void>,
  ): Promise<UnpublishedFile> {
    const act = `write ${path}`;
    const options = { write: true, create: true, truncate: true, mode: 0o600 };
    const file = await wrapStorageErrors(act, () => Deno.open(path + TEMPORARY_SUFFIX, options));
    const unnamed = new UnpublishedFile(path, file);
    try {
      await write(file);
      await wrapStorageErrors(act, () => file.sync());
      return unnamed;
    } catch (error) {
      await unnamed.#discard();
      throw error;
    }
  }

  private constructor(path: string, file: Deno.FsFile) {
    this.#path = path;
    this.file = file;
  }

  /**
   * Renames the file to its final name, durably; replaces an existing file.
   * @throws {StorageFailedError} if it is unknown whether the rename is durable.
   */
  async publish(): Promise<void> {
    try {
      const act = `rename ${this.#path + TEMPORARY_SUFFIX}`;
      await wrapStorageErrors(act, () => Deno.rename(this.#path + TEMPORARY_SUFFIX, this.#path));
      await syncDirectory(dirname(this.#path));
    } catch (error) {
      await this.#discard();
      throw error;
    }
  }

  async #discard(): Promise<void> {
    this.file.close();
    // The first error is the one to report. Recovery never reads a temporary file.
    await Deno.remove(this.#path + TEMPORARY_SUFFIX).catch(() => {});
  }
}

/** Waits until the entries of a directory are durable, if the file system supports it. */
export async function syncDirectory(path: string): Promise<void> {
  await wrapStorageErrors(`flush ${path}`, async () => {
    using directory = await Deno.open(path, { read: true });
    await directory.sync().catch((error) => {
      // Some file systems do not support syncing directories.
      if (error.code !== "EINVAL") throw error;
    });
  });
}

/** Creates a directory and its missing parents, durably. */
export async function makeDirectory(path: string): Promise<void> {
  try {
    await Deno.mkdir(path, { mode: 0o700 });
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return;
    if (!(error instanceof Deno.errors.NotFound) || dirname(path) === path) throw error;
    await makeDirectory(dirname(path));
    return await makeDirectory(path);
  }
  await syncDirectory(dirname(path));
}
