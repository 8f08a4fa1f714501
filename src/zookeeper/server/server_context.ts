import type { Id } from "../wire/records.ts";
import type { ClientSocket } from "./client_socket.ts";
import type { CommitBarrier } from "./commit_barrier.ts";
import type { DurableDatabase, EventReceiver } from "./durable_database.ts";
import type { RateLimitedLog } from "../../base/log/rate_limited_log.ts";
import type { FrameWriter } from "./replies.ts";
import type { SaslLogin } from "./sasl_login.ts";
import type { Session, Sessions } from "./sessions.ts";
import type { ServerSettings } from "./settings.ts";
import type { ConnectionStatistics, ServerStatistics } from "./statistics.ts";

/** What all connections of one server share. */
export interface ServerContext {
  readonly settings: ServerSettings;
  /** The data directory. */
  readonly directory: string;
  readonly database: DurableDatabase;
  readonly sessions: Sessions;
  readonly commitBarrier: CommitBarrier;
  readonly frames: FrameWriter;
  readonly statistics: ServerStatistics;
  readonly connections: ReadonlySet<ClientConnection>;
  /** Reports errors that clients cause. */
  readonly clientLog: RateLimitedLog;
  /** On the monotonic clock. */
  readonly startedAtMs: number;
}

/** A connection, as the handlers of requests and of four letter words see it. */
export interface ClientConnection extends EventReceiver {
  readonly socket: ClientSocket;
  /** Undefined until the handshake is done. */
  readonly session: Session | undefined;
  readonly statistics: ConnectionStatistics;
  /** Undefined if the server has no SASL. */
  readonly login?: SaslLogin;

  /** Sends a frame as soon as transaction `requiredZxid` is durable. */
  send(frame: Uint8Array, requiredZxid: bigint): void;

  /** Adds identities that the client has proven; returns false if they would exceed the limit. */
  addIdentities(ids: readonly Id[]): boolean;

  /** The client has closed its session: only the reply to that is still sent. */
  sessionClosed(): void;

  /** Closes the connection after the pending replies are sent, and logs the reason. */
  reject(reason: string): void;
}
