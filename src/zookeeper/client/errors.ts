import { type ErrorName, errorName } from "../wire/constants.ts";

/**
 * Error codes: those of ZooKeeper, and those of this client. After a `ConnectionLoss` it is unknown
 * whether a write took effect: read to find out.
 */
export type ZkErrorCode =
  | ErrorName
  | "SessionClosed"
  | "RequestTooLarge"
  | "ResponseTooLarge"
  | `Unknown(${number})`;

/** A failed operation. */
export class ZkError extends Error {
  /** "ZkError", or the name of a subclass. */
  override readonly name: string = "ZkError";
  /** What went wrong. */
  readonly code: ZkErrorCode;
  /** The protocol's name of the operation. */
  readonly operation: string;
  /** The path, if the operation has one. */
  readonly path: string | undefined;

  /** `detail` is added to the message. */
  constructor(
    code: ZkErrorCode,
    what: { operation: string; path?: string; detail?: string; cause?: unknown },
  ) {
    const { operation, path, detail, cause } = what;
    const object = path === undefined ? operation : `${operation} ${path}`;
    super(`Cannot ${object}: ${code}${detail === undefined ? "" : ` (${detail})`}`, { cause });
    this.code = code;
    this.operation = operation;
    this.path = path;
  }
}

/** Whether this is a ZkError with one of these codes. */
export function isZkError(error: unknown, ...codes: ZkErrorCode[]): error is ZkError {
  return error instanceof ZkError && codes.includes(error.code);
}

/** The name of an error code; codes of newer servers are `Unknown(…)`. */
export function toErrorCode(code: number): ZkErrorCode {
  return errorName(code) ?? `Unknown(${code})`;
}

/**
 * Why a server cannot be used: `transport` for TLS, `login` for SASL, `anonymous` if it requires an
 * identity that the client did not send, `version` if it is too old, `unusable` if its connections
 * keep failing after the handshake.
 */
export type RefusalKind = "transport" | "login" | "anonymous" | "version" | "unusable";

/** A connection fails for a reason that quick retries do not fix. The message says what to do. */
export class RefusedError extends Error {
  /** The name of this class. */
  override readonly name = "RefusedError";
  /** What failed. */
  readonly kind: RefusalKind;

  /** Sockets and logins throw it, too. */
  constructor(kind: RefusalKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** A server has not responded within the time limit of an attempt to connect. */
export class SilenceError extends Error {}

/** An invalid path or connect string. */
export class InvalidArgumentError extends Error {
  /** The name of this class. */
  override readonly name = "InvalidArgumentError";
}

/** Anything that was thrown, as an Error. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error), { cause: error });
}

/** Undefined if the node does not exist. */
export async function orGone<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isZkError(error, "NoNode")) return undefined;
    throw error;
  }
}
