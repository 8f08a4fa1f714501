import { abandonAfter, abortable, isTimeoutError } from "../base/async/abortable.ts";
import { ignoreMissing } from "./files.ts";

/** The result of opening a file that only its owner can read and write. */
export type PrivateFile =
  | { kind: "opened"; file: Deno.FsFile; info: Deno.FileInfo }
  | { kind: "missing" }
  | { kind: "refused"; reason: string };

const OTHERS = 0o077;

/**
 * Opens a regular file of this user (or of root) that no other user may read or write. Anything else is refused,
 * because masterd acts on the content of the file. Deno opens it on the calling thread, but only after another thread
 * has seen that its file system responds.
 */
export async function openPrivateFile(path: string): Promise<PrivateFile> {
  try {
    const info = await Deno.lstat(path);
    const reason = objection(info);
    if (reason !== undefined) return { kind: "refused", reason };
    const file = Deno.openSync(path, { read: true, write: true });
    if (isSameFile(file.statSync(), info)) return { kind: "opened", file, info };
    file.close();
    return { kind: "refused", reason: "it was replaced while it was opened" };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return { kind: "missing" };
    return { kind: "refused", reason: `it cannot be opened: ${(error as Error).message}` };
  }
}

/** Whether this file is still at the path. */
export async function isAt(path: string, info: Deno.FileInfo): Promise<boolean> {
  const found = await Deno.lstat(path).catch(ignoreMissing);
  return found !== undefined && isSameFile(found, info);
}

function objection(info: Deno.FileInfo): string | undefined {
  if (info.isSymlink) return "it is a symbolic link";
  if (!info.isFile) return "it is not a regular file";
  const owner = info.uid;
  if (owner !== Deno.uid() && owner !== 0) return `it belongs to the user with the id ${owner}`;
  const mode = (info.mode ?? 0) & 0o777;
  if ((mode & OTHERS) === 0) return undefined;
  return `other users may use it (mode ${mode.toString(8).padStart(4, "0")}): it must be 0600`;
}

function isSameFile(one: Deno.FileInfo, other: Deno.FileInfo): boolean {
  return one.isFile && one.dev === other.dev && one.ino === other.ino;
}

/**
 * Acquires the exclusive lock (flock) of a file; false if another process holds it for longer than `limitMs`. The
 * system releases it when the file is closed or the process dies.
 */
export async function lockWithin(
  file: Deno.FsFile,
  limitMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    // Deno 2.6 cannot try without waiting, and cannot cancel the wait. After false, the caller must close the
    // file, which also releases a lock that is acquired later.
    if (limitMs === Infinity) await abortable(file.lock(true), signal);
    else await abandonAfter(() => file.lock(true), { act: "Locking", timeoutMs: limitMs, signal });
    return true;
  } catch (error) {
    if (isTimeoutError(error)) return false;
    throw error;
  }
}
