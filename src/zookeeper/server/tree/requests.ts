import type { Id } from "../../wire/records.ts";

/** A request: the code of its operation, and its body as decoded by `wire/operations.ts`. */
export interface Request {
  readonly operation: number;
  readonly body: unknown;
}

/** Who sends a request: the session, and the identities that the connection has proven. */
export interface Requester {
  readonly sessionId: bigint;
  readonly identities: readonly Id[];
  /** The schemes that the server allows in ACLs besides world, digest and ip. */
  readonly schemes?: readonly string[];
}

/** A ZooKeeper error code; if it is 0, `body` is the reply to encode with `wire/operations.ts`. */
export interface Reply {
  readonly error: number;
  readonly body?: unknown;
}
