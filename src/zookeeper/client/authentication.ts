import type { Server } from "./connect_string.ts";

/** The requests that an authentication may send on a new connection, before any other. */
export interface AuthenticationChannel {
  /** Sends an auth packet; resolves when the server accepts it. */
  auth(scheme: string, credentials: Uint8Array): Promise<void>;
  /** Sends a SASL token; resolves with the server's reply. */
  sasl(token: Uint8Array): Promise<Uint8Array>;
}

/**
 * Authenticates a session. It runs again on each connection, because a server forgets it with the
 * connection. If it fails, the session ends with the state "auth-failed".
 */
export interface Authentication {
  /** Authenticates on a new connection. */
  authenticate(channel: AuthenticationChannel): Promise<void>;
}

/** The credentials for one connection. */
export type PreparedLogin = Authentication & Disposable;

/** A SASL login. It reports failures as a RefusedError, after which the other servers are tried. */
export interface Login {
  /** If the login fails, the session does without one until a server requires it. */
  isOptional?: boolean;
  /**
   * Gets the credentials, such as a Kerberos ticket. It runs before the connection is opened, because
   * each connection prolongs the session, also one that cannot be used.
   */
  prepare(server: Server, options: { signal: AbortSignal }): Promise<PreparedLogin>;
}

/**
 * Authentication with `digest` or another scheme that needs one packet. The secret is sent in plain
 * text.
 */
export function schemeAuthentication(scheme: string, credentials: string): Authentication {
  const bytes = new TextEncoder().encode(credentials);
  return { authenticate: (channel) => channel.auth(scheme, bytes) };
}

/** Authentication by user and password; ACLs hold their digest. */
export function digestAuthentication(user: string, password: string): Authentication {
  return schemeAuthentication("digest", `${user}:${password}`);
}
