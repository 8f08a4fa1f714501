import { systemErrorCode } from "../../../os/error_code.ts";

/** The file system has failed: no more writes can become durable. */
export class StorageFailedError extends Error {
  override readonly name = "StorageFailedError";
  /** The system's error code, such as `ENOSPC`, if it is known. */
  readonly code: string;

  /** `act` is the failed operation with the path: "write /data/0000000000000001.log". */
  constructor(act: string, cause: unknown) {
    super(`Cannot ${act}: ${systemErrorText(cause)}`, { cause });
    this.code = systemErrorCode(cause);
  }
}

/** Durable data is damaged or missing. The message contains the file and the offset. */
export class CorruptDataError extends Error {
  override readonly name = "CorruptDataError";

  /** `fact` is added after the position: "the checksum of a batch is wrong". */
  static at(path: string, offset: number, fact: string): CorruptDataError {
    return new CorruptDataError(`The data is corrupt: ${path}, offset ${offset}: ${fact}`);
  }
}

/** The directory is in use by another server or program. */
export class DataDirectoryError extends Error {
  override readonly name = "DataDirectoryError";
}

/**
 * Converts errors of file system calls to StorageFailedError; `act` names the operation, unless an
 * inner call has named it more precisely.
 */
export async function wrapStorageErrors<T>(act: string, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw error instanceof StorageFailedError ? error : new StorageFailedError(act, error);
  }
}

const FACTS: Readonly<Record<string, string>> = {
  ENOSPC: "no space left on the device",
  EDQUOT: "the disk quota is exceeded",
  EFBIG: "the file would exceed the maximum file size",
  EROFS: "the file system is read-only",
  EACCES: "permission denied",
  EPERM: "the operation is not permitted",
  EIO: "input/output error of the device",
  ENOENT: "it does not exist",
  ENOTDIR: "a component of the path is not a directory",
  EEXIST: "a file with this name exists",
};

/** A readable description of the error. */
export function systemErrorText(error: unknown): string {
  const code = systemErrorCode(error);
  const fact = FACTS[code];
  if (fact !== undefined) return `${fact} (${code})`;
  return error instanceof Error ? error.message : String(error);
}
