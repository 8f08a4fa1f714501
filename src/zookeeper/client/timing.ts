/** Timeouts of a connection, calculated as in ZooKeeper's Java client (ClientCnxn). */
export interface ConnectionTimeouts {
  /**
   * After this time without a byte from the server, the connection ends; a third of the session
   * timeout remains to reach another server.
   */
  readTimeoutMs: number;
  /** A ping is sent after this time without another request. */
  pingAfterMs: number;
}

/** At least this many attempts to connect fit into a session timeout. */
export const MIN_ATTEMPTS = 4;
const MAX_PING_AFTER_MS = 10_000;
const MAX_RECONNECT_PAUSE_MS = 500;
const MIN_RECONNECT_PAUSE_MS = 20;

/** The timeouts for the negotiated session timeout. */
export function connectionTimeouts(negotiatedTimeoutMs: number): ConnectionTimeouts {
  const readTimeoutMs = Math.floor((negotiatedTimeoutMs * 2) / 3);
  const half = readTimeoutMs / 2;
  // One second less leaves time for a second ping if the first one is lost.
  const pingAfterMs = half <= 1000 ? half : Math.max(half - 1000, 1000);
  return { readTimeoutMs, pingAfterMs: Math.min(pingAfterMs, MAX_PING_AFTER_MS) };
}

/** The extension in a granted timeout. More than was requested is the server's minimum, which it would grant anyway. */
export function grantedExtensionMs(
  grantedMs: number,
  requested: { sessionTimeoutMs: number; extensionMs: number },
): number {
  const surplusMs = grantedMs - requested.sessionTimeoutMs;
  return surplusMs > 0 && surplusMs <= requested.extensionMs ? surplusMs : 0;
}

/**
 * The time for TCP and the ConnectResponse of one server, so that all servers can be tried within
 * the session timeout. Even a single server is tried several times, because while it starts it may
 * accept a connection and never respond.
 */
export function connectTimeoutFor(sessionTimeoutMs: number, serverCount: number): number {
  return Math.max(1, Math.floor(sessionTimeoutMs / Math.max(serverCount, MIN_ATTEMPTS)));
}

/** The time after which a socket that has not opened suggests a lost host, if the last one took `openMs`. */
export function silentAfterMs(connectTimeoutMs: number, openMs: number): number {
  return Math.ceil(Math.max(connectTimeoutMs / 4, 4 * openMs));
}

/**
 * The delay before the next connection attempt: none until each server was tried once, then doubled
 * each round. It stays short compared with the session timeout, so that a lease does not run out
 * after the servers are back. It is random, so that the clients of a restarted server do not
 * reconnect simultaneously.
 */
export function reconnectPauseMs(
  attempts: number,
  serverCount: number,
  options: { sessionTimeoutMs: number; random?: () => number },
): number {
  const { sessionTimeoutMs, random = Math.random } = options;
  const round = Math.floor(attempts / serverCount);
  if (round === 0) return 0;
  const longestMs = clamp(sessionTimeoutMs / 20, MIN_RECONNECT_PAUSE_MS, MAX_RECONNECT_PAUSE_MS);
  const limitMs = Math.min(longestMs, MIN_RECONNECT_PAUSE_MS * 2 ** round);
  return limitMs * (0.5 + random() / 2);
}

function clamp(value: number, lowest: number, highest: number): number {
  return Math.min(Math.max(value, lowest), highest);
}
