/** Why a state operation failed. */
export type StateErrorKind = typeof STATE_ERROR_KINDS[number];
export const STATE_ERROR_KINDS = [
  /** The entry name is invalid. */
  "invalid-name",
  /** The entry or the requested version does not exist. */
  "not-found",
  /** The entry does not have the version that the caller expects. */
  "version-mismatch",
  /** This master is not the leader, or lost leadership before the write. Nothing was written. */
  "not-leading",
  /** The connection or session was lost during the write. It may have taken effect. */
  "unknown-outcome",
  /** The pointer is unusable, or its blob is missing or damaged. */
  "broken",
  /** The content exceeds the maximum size. */
  "too-large",
  /** The configured storage directory does not contain this cluster's state. */
  "wrong-storage",
  /** The storage failed; the cause is a StorageError. Existing versions are unchanged. */
  "storage",
  /** ZooKeeper is unavailable. */
  "unavailable",
] as const;

/** A failed state operation. The message is for operators. */
export class StateError extends Error {
  override readonly name = "StateError";
  readonly kind: StateErrorKind;
  /** With `version-mismatch`: the current version; undefined if the entry does not exist. */
  readonly version: bigint | undefined;

  constructor(
    kind: StateErrorKind,
    message: string,
    options: { cause?: unknown; version?: bigint } = {},
  ) {
    super(message, options);
    this.kind = kind;
    this.version = options.version;
  }
}

/** True for a StateError of one of these kinds. */
export function isStateError(error: unknown, ...kinds: StateErrorKind[]): error is StateError {
  return error instanceof StateError && kinds.includes(error.kind);
}
