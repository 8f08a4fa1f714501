import { createHash } from "node:crypto";
import type { Id } from "../wire/records.ts";

/** The identities that the credentials prove; undefined if they are rejected. */
export function verifyIdentity(
  auth: { scheme: string; credentials: Uint8Array | null },
  context: { host: string; superDigest?: string },
): readonly Id[] | undefined {
  switch (auth.scheme) {
    case "ip":
      return [{ scheme: "ip", id: context.host }];
    case "digest":
      return auth.credentials === null ? undefined : digestIds(auth.credentials, context);
    default:
      return undefined;
  }
}

/** The user of an identity, without the hash of the password. */
export function userName({ scheme, id }: Id): string {
  return scheme === "digest" ? id.slice(0, Math.max(0, id.indexOf(":"))) : id;
}

function digestIds(credentials: Uint8Array, context: { superDigest?: string }): Id[] {
  const text = new TextDecoder().decode(credentials);
  const user = text.split(":", 1)[0]!;
  const id = `${user}:${createHash("sha1").update(text).digest("base64")}`;
  const ids = [{ scheme: "digest", id }];
  return id === context.superDigest ? [{ scheme: "super", id: "" }, ...ids] : ids;
}
