import { Buffer } from "node:buffer";
import { abandonAfter, abortable } from "../../../base/async/abortable.ts";
import { AnySignal } from "../../../base/async/any_signal.ts";
import { asChunk } from "../client/request.ts";
import type { RequestHead } from "./request_reader.ts";

/** The phrase is optional, and node:http, which has all of them, is slow to load. */
const PHRASES: Readonly<Record<number, string>> = {
  200: "OK",
  201: "Created",
  202: "Accepted",
  204: "No Content",
  304: "Not Modified",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  408: "Request Timeout",
  409: "Conflict",
  410: "Gone",
  411: "Length Required",
  412: "Precondition Failed",
  413: "Payload Too Large",
  414: "URI Too Long",
  415: "Unsupported Media Type",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  501: "Not Implemented",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  507: "Insufficient Storage",
};

export interface ResponseTarget extends Pick<RequestHead, "method" | "version" | "isPersistent"> {
  write(bytes: Uint8Array): Promise<void>;
  /** Aborts when the client has gone. */
  signal: AbortSignal;
  /** Aborts when the client has finished sending. */
  halfClosed?: AbortSignal;
}

const COMMENT = new TextEncoder().encode(":\n\n");
const PROBE_INTERVAL_MS = 500;

/**
 * Sends a response. Events and a body with a Content-Length are sent while they are produced; other bodies
 * are collected first. After a failure the connection must be closed, so that the client sees the truncation.
 */
export async function writeResponse(response: Response, target: ResponseTarget): Promise<void> {
  const { status, headers } = response;
  const isEvents = headers.get("content-type")?.startsWith("text/event-stream") ?? false;
  if (isEvents || headers.has("content-length")) return await writeStream(response, target);
  const body = await response.bytes();
  const length = status === 204 || status === 304 ? [] : [`content-length: ${body.length}`];
  const head = encodeHead(response, target, length);
  await target.write(target.method === "HEAD" ? head : Buffer.concat([head, body]));
}

async function writeStream(response: Response, target: ResponseTarget): Promise<void> {
  const length = response.headers.get("content-length");
  const isChunked = length === null && target.version === "1.1";
  const reader = response.body?.getReader();
  // A source that fails also ends a write to a client that does not read.
  const failed = new AbortController();
  reader?.closed.catch((error) => failed.abort(error));
  try {
    await target.write(
      encodeHead(response, target, isChunked ? ["transfer-encoding: chunked"] : []),
    );
    if (reader === undefined || target.method === "HEAD") return;
    let left = Number(length ?? Infinity);
    while (true) {
      const next = reader.read();
      if (length === null) await probeUntil(next, isChunked ? asChunk(COMMENT) : COMMENT, target);
      const { done, value } = await abortable(next, target.signal);
      if (done || (left -= value.length) < 0) break;
      if (value.length === 0) continue;
      await abortable(target.write(isChunked ? asChunk(value) : value), failed.signal);
    }
    if (length !== null && left !== 0) throw new Error("The body does not have its stated length");
    if (isChunked) await target.write(asChunk(new Uint8Array()));
  } finally {
    // Cancelling fails if the body has failed, which is being thrown.
    reader?.cancel().catch(() => {});
  }
}

/** Waits for the next event. Only a write shows whether a client that has finished sending still reads. */
async function probeUntil(
  next: Promise<unknown>,
  probe: Uint8Array,
  { halfClosed, signal, write }: ResponseTarget,
): Promise<void> {
  if (halfClosed === undefined) return;
  const arrived = next.then(() => true, () => true);
  using either = new AnySignal([signal, halfClosed]);
  if (await abortable(arrived, either.signal).catch(() => false)) return;
  const limit = { act: "Waiting for an event", timeoutMs: PROBE_INTERVAL_MS, signal };
  while (!await abandonAfter(() => arrived, limit).catch(() => signal.aborted)) await write(probe);
}

function encodeHead(
  { status, headers }: Response,
  { version, isPersistent }: ResponseTarget,
  framing: readonly string[],
): Uint8Array {
  const lines = [`HTTP/${version} ${status} ${PHRASES[status] ?? ""}`];
  for (const [name, value] of headers) lines.push(`${name}: ${value}`);
  lines.push(...framing, `date: ${new Date().toUTCString()}`);
  if (!isPersistent) lines.push("connection: close");
  return Buffer.from(`${lines.join("\r\n")}\r\n\r\n`, "latin1");
}
