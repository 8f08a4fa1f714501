import { join } from "node:path";
import { abandonAfter, isTimeoutError } from "../../../base/async/abortable.ts";
import { LOCK_NAME } from "./data_files.ts";
import { DataDirectoryError, wrapStorageErrors } from "./errors.ts";
import { writeAll } from "../../../base/bytes.ts";

/** Prevents other servers from using the directory, until it is disposed or the process exits. */
export class DirectoryLock implements Disposable {
  readonly #file: Deno.FsFile;

  /**
   * Waits up to the timeout for a server that is shutting down.
   * @throws {DataDirectoryError} if another server uses the directory. | {StorageFailedError}
   */
  static async take(
    directory: string,
    { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
  ): Promise<DirectoryLock> {
    const path = join(directory, LOCK_NAME);
    const act = `lock ${path}`;
    const file = await wrapStorageErrors(
      act,
      () => Deno.open(path, { read: true, write: true, create: true, mode: 0o600 }),
    );
    // Deno 2.6 cannot cancel a pending lock: it may be granted after the timeout, and is then
    // released below.
    const locked = file.lock(true);
    try {
      await abandonAfter(() => locked, { act, timeoutMs, signal });
      await wrapStorageErrors(act, () => sign(file));
      return new DirectoryLock(file);
    } catch (error) {
      // Closing releases a lock that is granted late. A failure to lock is thrown below, or no longer matters.
      locked.finally(() => file.close()).catch(() => {});
      if (!isTimeoutError(error)) throw error;
      throw new DataDirectoryError(`Another server${await holder(path)} uses ${directory}`);
    }
  }

  private constructor(file: Deno.FsFile) {
    this.#file = file;
  }

  [Symbol.dispose](): void {
    this.#file.close();
  }
}

async function sign(file: Deno.FsFile): Promise<void> {
  await file.truncate(0);
  await writeAll(file, new TextEncoder().encode(`${Deno.pid}\n`));
}

async function holder(path: string): Promise<string> {
  const pid = (await Deno.readTextFile(path).catch(() => "")).trim();
  return /^\d+$/.test(pid) ? `, process ${pid},` : "";
}
