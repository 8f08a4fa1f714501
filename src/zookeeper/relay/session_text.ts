import * as v from "valibot";
import type { SessionCredentials } from "#zookeeper";
import { fields } from "../../base/json_document.ts";

/** The credentials of a session as JSON, in the session file and in messages of the guard. */
export type SessionText = v.InferOutput<typeof SessionText>;
export const SessionText = v.object({
  sessionId: v.pipe(
    v.message(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{1,16}$/)), "it has no session id"),
    // With 0, a server would open a new session.
    v.regex(/[1-9a-f]/, "its session id is 0"),
  ),
  // 16 bytes.
  password: v.message(
    v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]{21}[AQgw]==$/)),
    "it has no session password",
  ),
});

/** Formats a session ID as ZooKeeper's own tools do. */
export function formatSessionId(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`;
}

export function formatSession({ id, password }: SessionCredentials): SessionText {
  return { sessionId: formatSessionId(id), password: btoa(String.fromCharCode(...password)) };
}

/** @throws {SyntaxError} */
export function parseSession(value: unknown): SessionCredentials {
  const { sessionId, password } = fields(value);
  const { success, output, issues } = v.safeParse(SessionText, { sessionId, password });
  if (!success) throw new SyntaxError(issues[0].message);
  return {
    id: BigInt.asIntN(64, BigInt(output.sessionId)),
    password: Uint8Array.from(atob(output.password), (character) => character.charCodeAt(0)),
  };
}
