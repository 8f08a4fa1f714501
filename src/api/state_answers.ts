import type { Entry, EntryVersion, Expectation } from "../state/entry.ts";
import type { StateError, StateErrorKind } from "../state/errors.ts";
import { StorageError } from "../state/storage/errors.ts";
import { RequestError } from "../net/http/server/responses.ts";
import { NotLeadingError } from "./state_calls.ts";

/** The header value of a version. */
export function formatTag(version: bigint): string {
  return `"${version}"`;
}

/**
 * Reads the condition of a write: `If-Match: "V"`, `If-Match: *` or `If-None-Match: *`.
 * @throws {RequestError} 400 for other values, because ignoring them would allow an unintended write
 */
export function readExpectation(headers: Headers): Expectation | undefined {
  const match = headers.get("if-match")?.trim();
  const noneMatch = headers.get("if-none-match")?.trim();
  if (match !== undefined && noneMatch !== undefined) {
    throw new RequestError(400, "If-Match and If-None-Match cannot be combined");
  }
  if (noneMatch !== undefined) {
    if (noneMatch === "*") return "absent";
    throw new RequestError(400, "If-None-Match of a write must be *");
  }
  if (match === undefined) return undefined;
  if (match === "*") return "present";
  const digits = /^"(\d{1,19})"$/.exec(match)?.[1];
  if (digits !== undefined) return { version: BigInt(digits) };
  throw new RequestError(400, 'If-Match must be one version in quotes, "7", or *');
}

/** Whether `If-None-Match` contains a version, so that its content need not be sent. */
export function isNamed(headers: Headers, version: bigint): boolean {
  const tags = headers.get("if-none-match")?.split(",").map((tag) => tag.trim()) ?? [];
  return tags.some((tag) => tag === "*" || tag.replace(/^W\//, "") === formatTag(version));
}

const STATUS: Readonly<Record<StateErrorKind, number>> = {
  "invalid-name": 400,
  "not-found": 404,
  "not-leading": 409,
  "version-mismatch": 412,
  "too-large": 413,
  "broken": 500,
  "unknown-outcome": 503,
  "wrong-storage": 503,
  "storage": 503,
  "unavailable": 503,
};

/** Converts an error of the state to a response with its message, kind and details. */
export function toRequestError(error: StateError): RequestError {
  const { kind, message, version, cause } = error;
  const reason = kind === "storage" && cause instanceof StorageError ? cause.kind : undefined;
  const fields = {
    kind,
    version: kind === "version-mismatch" ? version?.toString() ?? null : undefined,
    leader: error instanceof NotLeadingError ? error.leader : undefined,
    reason,
  };
  return new RequestError(reason === "full" ? 507 : STATUS[kind], message, { fields });
}

/** Converts version and epoch to strings, because they do not fit into JSON numbers. */
export function versionDocument<T extends EntryVersion>({ version, epoch, ...rest }: T) {
  return { ...rest, version: String(version), epoch: String(epoch) };
}

/** The response headers that describe an entry. */
export function entryHeaders({ version, epoch }: Entry): Record<string, string> {
  return {
    "etag": formatTag(version),
    "masterd-epoch": String(epoch),
    // Otherwise Deno's server compresses the content, and changes the tag.
    "cache-control": "no-cache, no-transform",
    "x-content-type-options": "nosniff",
  };
}

/** Responds with the content of an entry; a null `body` sends only the headers. */
export function contentResponse(
  entry: Entry,
  body: Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array> | null,
): Response {
  return new Response(body, {
    headers: {
      ...entryHeaders(entry),
      "content-type": "application/octet-stream",
      "content-length": String(entry.length),
      "repr-digest": `sha-256=:${Uint8Array.fromHex(entry.sha256).toBase64()}:`,
    },
  });
}

/** The client already has this version. */
export function notModified(entry: Entry): Response {
  return new Response(null, { status: 304, headers: entryHeaders(entry) });
}
