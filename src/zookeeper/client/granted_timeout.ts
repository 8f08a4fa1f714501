import { DEFAULTS } from "./client_options.ts";
import type { Server } from "./connect_string.ts";
import { probeServer } from "./open_connection.ts";
import { NEW_SESSION } from "./session_options.ts";
import { type OpenSocket, resolveHost } from "./transport.ts";

/**
 * The session timeout with which one server answers a request. It needs no login, and unlike `connect()`, it also works
 * if connecting takes longer than that timeout.
 */
export function grantedTimeoutMs(
  server: Server,
  requestedMs: number,
  { openSocket, signal }: { openSocket: OpenSocket; signal: AbortSignal },
): Promise<number> {
  return probeServer({
    server,
    request: {
      protocolVersion: 0,
      lastZxidSeen: 0n,
      timeoutMs: requestedMs,
      sessionId: NEW_SESSION.id,
      password: NEW_SESSION.password,
      isReadOnlyAllowed: false,
    },
    timeoutMs: DEFAULTS.connectTimeoutMs,
    limits: DEFAULTS,
    openSocket,
    resolveHost,
    onNotification: () => {},
    signal,
  }, requestedMs);
}
