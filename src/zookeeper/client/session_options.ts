import type { Authentication, Login } from "./authentication.ts";
import type { FrameLimits, Notification } from "./connection.ts";
import type { Server } from "./connect_string.ts";
import type { SessionState } from "./session_state.ts";
import type { ExplainClose, OpenSocket, ResolveHost } from "./transport.ts";
import type { WatchTable } from "./watches.ts";

/** The id and password of a session: anyone who has them can resume or close it. */
export interface SessionCredentials {
  /** 0 before the first connection. */
  id: bigint;
  /** Not a secret: Apache ZooKeeper derives it from the id. */
  password: Uint8Array;
}

/** The credentials that request a new session. */
export const NEW_SESSION: SessionCredentials = { id: 0n, password: new Uint8Array(16) };

/** Events of a session, for logging. */
export type SessionEvent =
  | { kind: "state"; state: SessionState }
  | { kind: "attempt-failed"; server: string; error: Error }
  | { kind: "connection-lost"; server: string; error: Error }
  | { kind: "login-skipped"; error: Error }
  | { kind: "close-failed"; error: Error };

export interface SessionOptions {
  servers: readonly Server[];
  sessionTimeoutMs: number;
  extensionMs: number;
  connectTimeoutMs: number;
  urgentTimeoutMs?: () => number | undefined;
  limits: FrameLimits;
  authentications: readonly Authentication[];
  login?: Login;
  checksServer?: boolean;
  explainClose?: ExplainClose;
  credentials: SessionCredentials | undefined;
  openSocket: OpenSocket;
  resolveHost: ResolveHost;
  watches: WatchTable;
  onNotification: (notification: Notification) => void;
  onEvent: (event: SessionEvent) => void;
}
