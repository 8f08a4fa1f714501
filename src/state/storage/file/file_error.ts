import { StorageError, type StorageErrorKind } from "../errors.ts";
import { systemErrorCode } from "../../../os/error_code.ts";

/** A failed file system call. */
export class FileError extends Error {
  override readonly name = "FileError";
  /** Error code of the system, such as `ENOSPC`. If there is none, the name of the error. */
  readonly code: string;

  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.code = systemErrorCode(cause);
  }
}

/** True for a FileError with one of these codes. */
export function isFileError(error: unknown, ...codes: string[]): error is FileError {
  return error instanceof FileError && codes.includes(error.code);
}

/** Returns the result of a call, or undefined if it failed because the file does not exist. */
export async function ignoreMissing<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result;
  } catch (error) {
    if (!isFileError(error, "ENOENT")) throw error;
    return undefined;
  }
}

const MEANINGS: Readonly<Record<string, { kind: StorageErrorKind; fact: string }>> = {
  ENOSPC: { kind: "full", fact: "no space left" },
  EDQUOT: { kind: "full", fact: "the quota is exceeded" },
  EFBIG: { kind: "full", fact: "the file is too large" },
  EEXIST: { kind: "exists", fact: "it already exists" },
  EROFS: { kind: "read-only", fact: "the file system is read-only" },
  EACCES: { kind: "denied", fact: "permission denied" },
  EPERM: { kind: "denied", fact: "the operation is not permitted" },
  NotCapable: { kind: "denied", fact: "Deno does not permit it" },
  EIO: { kind: "failed", fact: "input/output error" },
  ENOENT: { kind: "failed", fact: "the directory or a part of it was deleted" },
  ENOTDIR: { kind: "misconfigured", fact: "a part of the path is not a directory" },
  ELOOP: { kind: "misconfigured", fact: "there are too many symbolic links" },
  ENAMETOOLONG: { kind: "misconfigured", fact: "the path is too long" },
};

/** Converts a FileError to a StorageError that names the action. Returns other errors unchanged. */
export function toStorageError(act: string, error: unknown): unknown {
  if (!(error instanceof FileError)) return error;
  const { code } = error;
  const meaning = MEANINGS[code];
  const fact = meaning === undefined ? error.message : `${meaning.fact} (${code})`;
  return new StorageError(meaning?.kind ?? "failed", `Cannot ${act}: ${fact}`, {
    cause: error.cause,
  });
}
