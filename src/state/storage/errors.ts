/** Why a storage operation failed. Callers handle each kind differently. */
export type StorageErrorKind = typeof STORAGE_ERROR_KINDS[number];
export const STORAGE_ERROR_KINDS = [
  /** The blob does not exist. */
  "not-found",
  /** A blob of this name already exists. */
  "exists",
  /** No space is left, or a quota is exceeded. */
  "full",
  "read-only",
  /** Permission denied, or invalid credentials. */
  "denied",
  /** The configuration is invalid, or its directory or bucket does not exist. */
  "misconfigured",
  /** No server is reachable and able to serve requests. */
  "unavailable",
  /** No progress within the timeout. */
  "timeout",
  /** Any other error of the device or server. */
  "failed",
] as const;

/** A failed storage operation. The message names the action, the blob or URL, and the cause. */
export class StorageError extends Error {
  override readonly name = "StorageError";
  readonly kind: StorageErrorKind;

  constructor(kind: StorageErrorKind, message: string, options: { cause?: unknown } = {}) {
    super(message, options);
    this.kind = kind;
  }
}

/** True for a StorageError of one of these kinds. */
export function isStorageError(
  error: unknown,
  ...kinds: StorageErrorKind[]
): error is StorageError {
  return error instanceof StorageError && kinds.includes(error.kind);
}

/** For `catch`: rethrows all errors but that of a missing blob. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isStorageError(error, "not-found")) throw error;
}
