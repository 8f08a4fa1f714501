import { ZkError } from "./errors.ts";

/**
 * The state of a session. In `suspended` the server keeps the session and its ephemeral nodes until
 * the session timeout; only the server can decide that it has expired. The last three states are
 * final; `auth-failed` also stands for the other reasons of a RefusedError.
 */
export type SessionState =
  | { kind: "connecting" }
  | { kind: "connected" } & Connected
  | { kind: "suspended"; sessionId: bigint; negotiatedTimeoutMs: number }
  | { kind: "expired"; sessionId: bigint }
  | { kind: "auth-failed"; cause: unknown }
  | { kind: "closed" };

/** The properties of the current connection. */
export interface Connected {
  /** The id of the session. */
  sessionId: bigint;
  /** The session timeout that the server granted for this connection, without the extension. */
  negotiatedTimeoutMs: number;
  /** The part of the requested extension that it granted, if any. */
  extensionMs?: number;
  /** The connected server, `host:port`. */
  server: string;
  /**
   * The monotonic clock (`monotonicNow()`) just before the ConnectRequest of this connection was
   * sent.
   */
  attachSentAt: number;
}

/** Events that change the state of a session. */
export type SessionChange =
  | { kind: "connected" } & Connected
  | { kind: "disconnected" }
  | FinalState;

/** The states in which a session remains forever. */
export type FinalState = Extract<SessionState, { kind: "expired" | "auth-failed" | "closed" }>;

/** Whether the session remains in this state forever. */
export function isFinal(state: SessionState): state is FinalState {
  return state.kind === "expired" || state.kind === "auth-failed" || state.kind === "closed";
}

/** The state after an event; a final state never changes. */
export function nextState(state: SessionState, change: SessionChange): SessionState {
  if (isFinal(state)) return state;
  if (change.kind !== "disconnected") return change;
  if (state.kind !== "connected") return state;
  const { sessionId, negotiatedTimeoutMs } = state;
  return { kind: "suspended", sessionId, negotiatedTimeoutMs };
}

/** The error of requests in an ended session. */
export function endError(state: FinalState, what: { operation: string; path?: string }): ZkError {
  switch (state.kind) {
    case "expired":
      return new ZkError("SessionExpired", what);
    case "auth-failed":
      return new ZkError("AuthFailed", { ...what, cause: state.cause });
    case "closed":
      return new ZkError("SessionClosed", what);
  }
}
