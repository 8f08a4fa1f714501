import type { Authentication, Login } from "./authentication.ts";
import type { SessionCredentials, SessionEvent } from "./session_options.ts";
import type { CreateMode } from "./transaction.ts";
import type { ExplainClose, OpenSocket, ResolveHost } from "./transport.ts";
import type { Watcher } from "./watches.ts";
import type { Acl, Stat } from "../wire/records.ts";

/** Options of all requests. */
export interface CallOptions {
  /**
   * Stops waiting and rejects with the signal's reason. The request may have been sent, and may
   * still take effect.
   */
  signal?: AbortSignal;
}

/** Options of reads that can set a watch. */
export interface ReadOptions extends CallOptions {
  /** Called once, on the next change, if the read succeeds. */
  watch?: Watcher;
}

/** Options of conditional writes. */
export interface VersionOptions extends CallOptions {
  /** The expected version of the node; any version by default. */
  version?: number;
}

/** Options of `create()`. */
export interface CreateOptions extends CallOptions {
  /** "persistent" by default. */
  mode?: CreateMode;
  /** By default, everyone has access. */
  acl?: readonly Acl[];
  /**
   * The server deletes a node `…WithTtl` after this time without children or changes, in
   * milliseconds.
   */
  ttlMs?: number;
}

/** The data and stat of a node. */
export interface NodeData {
  /** Empty for a node without data. */
  data: Uint8Array;
  /** Versions, times and owner of the node. */
  stat: Stat;
}

/** Options of a session. All have defaults. */
export interface ClientOptions {
  /** Requested time after which the server expires a silent session; the server may limit it. */
  sessionTimeoutMs?: number;
  /** Is requested in addition to the session timeout. It delays the expiry, but no timeout of this client. */
  extensionMs?: number;
  /** Maximum time for TCP and the first response of one server. */
  connectTimeoutMs?: number;
  /**
   * Is called before each attempt to connect. While it returns a time, the pause and the timeouts of the attempt are
   * shares of that time instead of the longer session timeout.
   */
  urgentTimeoutMs?: () => number | undefined;
  /** Authentications, executed on each connection in this order. */
  authentications?: readonly Authentication[];
  /** A SASL login, executed on each connection after the authentications. */
  login?: Login;
  /**
   * Tests the first connection with a request. Otherwise a server that is too old or requires
   * authentication is noticed later, and the first `multiRead()` ends a connection to ZooKeeper 3.5.
   */
  checksServer?: boolean;
  /** An existing session to resume instead of opening a new one. */
  credentials?: SessionCredentials;
  /** Maximum size of a request. A server closes the connection if it exceeds `jute.maxbuffer`. */
  maxRequestBytes?: number;
  /** Maximum size of a response. Servers do not limit their responses. */
  maxResponseBytes?: number;
  /** How long `close()` waits for the server by default. */
  closeTimeoutMs?: number;
  /** Plain TCP by default. */
  openSocket?: OpenSocket;
  /** Replaces the error of a connection that was closed without a response. */
  explainClose?: ExplainClose;
  /** The system's resolver by default. */
  resolveHost?: ResolveHost;
  /** Receives events for logging; must not throw. */
  onEvent?: (event: SessionEvent) => void;
}

/** Default options. */
export const DEFAULTS = {
  sessionTimeoutMs: 30_000,
  connectTimeoutMs: 15_000,
  maxRequestBytes: 0xfffff,
  maxResponseBytes: 16 * 1024 * 1024,
  closeTimeoutMs: 2000,
} as const;
