import type { SessionCredentials } from "zookeeper";

/** The credentials of a session as JSON, in the session file and in messages of the guard. */
export interface SessionText {
  readonly sessionId: string;
  readonly password: string;
}

/** Formats a session ID as ZooKeeper's own tools do. */
export function formatSessionId(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`;
}

export function formatSession({ id, password }: SessionCredentials): SessionText {
  return { sessionId: formatSessionId(id), password: btoa(String.fromCharCode(...password)) };
}

/** @throws {SyntaxError} */
export function parseSession(value: unknown): SessionCredentials {
  const { sessionId, password } = (value ?? {}) as Partial<Record<keyof SessionText, unknown>>;
  return { id: parseSessionId(sessionId), password: parsePassword(password) };
}

function parseSessionId(value: unknown): bigint {
  if (typeof value !== "string" || !/^0x[0-9a-f]{1,16}$/.test(value)) {
    throw new SyntaxError("it has no session id");
  }
  const id = BigInt.asIntN(64, BigInt(value));
  // With 0, a server would open a new session.
  if (id === 0n) throw new SyntaxError("its session id is 0");
  return id;
}

function parsePassword(value: unknown): Uint8Array {
  // 16 bytes.
  if (typeof value === "string" && /^[A-Za-z0-9+/]{21}[AQgw]==$/.test(value)) {
    return Uint8Array.from(atob(value), (character) => character.charCodeAt(0));
  }
  throw new SyntaxError("it has no session password");
}
