import { monotonicNow } from "../../base/clock.ts";
import type { AuthenticationChannel } from "./authentication.ts";
import { formatServer, type Server } from "./connect_string.ts";
import { Connection, type FrameLimits, type Notification } from "./connection.ts";
import { RefusedError, SilenceError } from "./errors.ts";
import { NEW_SESSION } from "./session_options.ts";
import type { ExplainClose, OpenSocket, ResolveHost } from "./transport.ts";
import type { WatchTable } from "./watches.ts";
import { SpecialXid } from "../wire/constants.ts";
import { operations } from "../wire/operations.ts";
import type { ConnectRequest, ConnectResponse } from "../wire/records.ts";
import { abortable } from "../../base/async/abortable.ts";
import { abortAfter } from "../../base/async/time_limit.ts";

/** How to connect to one server. */
export interface ConnectionOptions {
  server: Server;
  request: ConnectRequest;
  /** For the name lookup, TCP and the handshake together. */
  timeoutMs: number;
  limits: FrameLimits;
  openSocket: OpenSocket;
  explainClose?: ExplainClose;
  resolveHost: ResolveHost;
  onNotification: (notification: Notification) => void;
  signal: AbortSignal;
}

/** A connection after the handshake. The caller has to check whether the response is a success. */
export interface OpenedConnection {
  connection: Connection;
  response: ConnectResponse;
  /** The monotonic clock just before the ConnectRequest was sent. */
  sentAt: number;
}

/** The ConnectRequest was sent and may have reached the server, but no response was received. */
export class NoResponseError extends SilenceError {
  override name = "NoResponseError";
}

/** Why a step of an attempt to connect was given up. */
export function silenceError(server: Server, ms: number): Error {
  return new SilenceError(`Server ${formatServer(server)} did not respond within ${ms} ms`);
}

/**
 * Opens a connection and performs the handshake. One timeout covers the name lookup, TCP and the
 * response, because a frozen server still accepts connections; the addresses of the server share it.
 * @throws {NoResponseError} if at least one address accepted the request, but none responded
 */
export function openConnection(options: ConnectionOptions): Promise<OpenedConnection> {
  const { server, timeoutMs, signal } = options;
  const reason = silenceError(server, timeoutMs);
  return abortAfter({ ms: timeoutMs, reason, signal }, async (limited) => {
    const addresses = await abortable(options.resolveHost(server.hostname), limited);
    let failure: unknown = new Error(`Server ${server.hostname} has no address`);
    for (const [index, hostname] of addresses.entries()) {
      const shareMs = Math.ceil(timeoutMs / (addresses.length - index));
      try {
        return await abortAfter(
          { ms: shareMs, reason, signal: limited },
          (share) => openAddress({ hostname, port: server.port }, options, share),
        );
      } catch (error) {
        const isKept = failure instanceof NoResponseError || failure instanceof RefusedError;
        if (!isKept || error instanceof NoResponseError) failure = error;
        if (limited.aborted) break;
      }
    }
    throw failure;
  });
}

async function openAddress(
  address: Server,
  options: ConnectionOptions,
  signal: AbortSignal,
): Promise<OpenedConnection> {
  const { server, request, limits, onNotification } = options;
  const socket = await options.openSocket(address, { serverName: server.hostname, signal });
  const connection = new Connection(socket, {
    server,
    limits,
    lastZxid: request.lastZxidSeen,
    onNotification,
  });
  const sentAt = monotonicNow();
  const response = await connection.handshake(request, signal).catch(async (error) => {
    if (signal.aborted) throw new NoResponseError(error.message, { cause: error });
    throw await options.explainClose?.(address, { serverName: server.hostname, signal }) ?? error;
  });
  return { connection, response, sentAt };
}

/** A server grants its minimum timeout instead. */
const SHORTEST_TIMEOUT_MS = 1;

/**
 * Opens a temporary session and closes it. Resolves if the server has responded to the first, which
 * proves that it has a quorum and that the network works in both directions. Returns the granted timeout.
 * @throws {NoResponseError}
 */
export async function probeServer(
  options: ConnectionOptions,
  requestedMs: number = SHORTEST_TIMEOUT_MS,
): Promise<number> {
  const { id: sessionId, password } = NEW_SESSION;
  const request = { ...options.request, timeoutMs: requestedMs, sessionId, password };
  const { connection, response } = await openConnection({ ...options, request });
  connection.start(response.timeoutMs);
  const { timeoutMs: ms, signal } = options;
  const reason = new Error(`The server did not close the session within ${ms} ms`);
  const operation = operations.closeSession;
  try {
    await abortAfter({ ms, reason, signal }, (limited) => {
      return abortable(connection.call({ operation, body: undefined }), limited);
    });
  } catch {
    // The server has responded once, which is enough; the temporary session will expire.
  } finally {
    connection.end(new Error("The temporary session is closed"));
  }
  return response.timeoutMs;
}

/** What an authentication may send on this connection. */
export function authenticationChannel(connection: Pick<Connection, "call">): AuthenticationChannel {
  return {
    auth: (scheme, credentials) =>
      connection.call({
        operation: operations.auth,
        body: { type: 0, scheme, credentials },
        specialXid: SpecialXid.auth,
      }),
    async sasl(token) {
      const reply = await connection.call({ operation: operations.sasl, body: { token } });
      return reply.token ?? new Uint8Array();
    },
  };
}

// As in the Java client: far below the server's limit, to leave room for the rest of the packet.
const MAX_WATCH_BATCH_BYTES = 128 * 1024;

/**
 * Restores watches on a new connection. For each watch whose change was missed since `relativeZxid`,
 * the server sends an event, except for persistent watches.
 */
export async function restoreWatches(
  connection: Connection,
  watches: WatchTable,
  { maxRequestBytes, relativeZxid }: { maxRequestBytes: number; relativeZxid: bigint },
): Promise<void> {
  const replies: Promise<void>[] = [];
  // A batch above the client's own limit would fail again on every connection.
  for (const batch of watches.batches(Math.min(MAX_WATCH_BATCH_BYTES, maxRequestBytes / 2))) {
    const isPersistent = batch.persistent.length + batch.persistentRecursive.length > 0;
    replies.push(connection.call({
      // Servers before 3.6 do not know setWatches2, nor persistent watches, which need it.
      operation: isPersistent ? operations.setWatches2 : operations.setWatches,
      body: { relativeZxid, ...batch },
      specialXid: SpecialXid.setWatches,
    }));
  }
  await Promise.all(replies);
}
