import { abortable } from "../../../base/async/abortable.ts";
import type { TlsClientSettings } from "../../tls/connect.ts";
import type { Connection } from "./connection.ts";
import type { ProgressWatch } from "./progress_watch.ts";
import { ExchangeError } from "./errors.ts";
import { concatenate } from "../../../base/bytes.ts";

/** A request to an HTTP server. */
export interface HttpRequest {
  method: string;
  /** Its user name and password are not sent. */
  url: URL;
  /** For `https:`. By default, the CAs of the host are trusted. */
  tls?: TlsClientSettings;
  /** With `expect: 100-continue` the body is sent after the server's consent or after a second. */
  headers?: Readonly<Record<string, string>>;
  /** An iterable is sent in chunks, unless the header `content-length` states its length. */
  body?: Uint8Array | AsyncIterable<Uint8Array>;
  /** The host to connect to, instead of that of the URL. */
  address?: string;
  /** Timeout without progress. Waiting for the source or the reader of a body does not count. */
  timeoutMs: number;
  /** Cancels the request, and the reading of its answer. */
  signal: AbortSignal;
}

// A server that does not support `expect` stays silent; the client must not wait forever (RFC 9110, 10.1.1).
const CONTINUE_LIMIT_MS = 1000;
const ENCODER = new TextEncoder();
const LINE_END = ENCODER.encode("\r\n");
const LAST_CHUNK = ENCODER.encode("0\r\n\r\n");

/**
 * Encodes request line and headers.
 * @throws {ExchangeError} `misconfigured`: a header that cannot be sent
 */
export function encodeHead(
  { method, url, headers = {}, body }: Omit<HttpRequest, "timeoutMs" | "signal">,
): Uint8Array {
  const fields = fieldsOf(headers);
  fields.set("host", url.host);
  fields.set("connection", "close");
  // Compression would change the length and the checksum of the body.
  fields.set("accept-encoding", "identity");
  if (body instanceof Uint8Array) fields.set("content-length", String(body.length));
  else if (body !== undefined && !fields.has("content-length")) {
    fields.set("transfer-encoding", "chunked");
  } else if (body === undefined && method !== "GET" && method !== "HEAD") {
    fields.set("content-length", "0");
  }
  const lines = [`${method} ${url.pathname}${url.search} HTTP/1.1`];
  for (const [name, value] of fields) lines.push(`${name}: ${value}`);
  return ENCODER.encode(lines.join("\r\n") + "\r\n\r\n");
}

function fieldsOf(headers: Readonly<Record<string, string>>): Headers {
  const fields = new Headers();
  for (const [name, value] of Object.entries(headers)) {
    // A line end would allow header injection. The value may be a secret: do not show it.
    if (!/^[\t\x20-\x7e]*$/.test(value) || !/^[\w-]+$/.test(name)) {
      throw new ExchangeError("misconfigured", `The value of header ${name} cannot be sent`);
    }
    fields.set(name, value);
  }
  return fields;
}

export interface SendOptions {
  /** Resolves when the server sends `100 Continue`. */
  continued: Promise<void>;
  /** Stops sending without an error, because the answer has arrived. */
  stop: AbortSignal;
  watch: ProgressWatch;
}

/** The source of the body failed or has the wrong length. */
export class SourceFailure extends Error {
  override readonly name = "SourceFailure";
}

/**
 * Sends the body of a request, if it has one.
 * @throws {SourceFailure} any other error is a failure of the connection
 */
export async function sendBody(
  { headers = {}, body }: HttpRequest,
  connection: Connection,
  options: SendOptions,
): Promise<void> {
  if (body === undefined) return;
  const given = new Headers(headers);
  try {
    if (given.has("expect")) await waitForContinue(options);
    if (body instanceof Uint8Array) await abortable(connection.write(body), options.stop);
    else await sendPieces(body, given.get("content-length"), connection, options);
  } catch (error) {
    if (!options.stop.aborted) throw error;
  }
}

async function waitForContinue({ continued, stop, watch }: SendOptions): Promise<void> {
  const limit = Promise.withResolvers<void>();
  const timer = setTimeout(limit.resolve, Math.min(CONTINUE_LIMIT_MS, watch.timeoutMs / 2));
  try {
    await abortable(Promise.race([continued, limit.promise]), stop);
  } finally {
    clearTimeout(timer);
  }
}

async function sendPieces(
  body: AsyncIterable<Uint8Array>,
  contentLength: string | null,
  connection: Connection,
  { stop, watch }: SendOptions,
): Promise<void> {
  const pieces = body[Symbol.asyncIterator]();
  const expected = contentLength === null ? undefined : Number(contentLength);
  let length = 0;
  try {
    while (true) {
      const piece = await nextPiece(pieces, { stop, watch });
      length += piece?.length ?? 0;
      checkLength(length, { expected, isEnd: piece === undefined });
      if (piece === undefined) break;
      const bytes = expected === undefined ? asChunk(piece) : piece;
      if (piece.length > 0) await abortable(connection.write(bytes), stop);
    }
  } catch (error) {
    // Not awaited: the source may be waiting for something else until its own signal aborts.
    pieces.return?.().catch(() => {});
    throw error;
  }
  if (expected === undefined) await abortable(connection.write(LAST_CHUNK), stop);
}

async function nextPiece(
  pieces: AsyncIterator<Uint8Array>,
  { stop, watch }: { stop: AbortSignal; watch: ProgressWatch },
): Promise<Uint8Array | undefined> {
  watch.pause();
  try {
    const next = await abortable(pieces.next(), stop);
    return next.done ? undefined : next.value;
  } catch (cause) {
    throw new SourceFailure("The source of the body failed", { cause });
  } finally {
    watch.resume();
  }
}

function checkLength(
  length: number,
  { expected, isEnd }: { expected: number | undefined; isEnd: boolean },
): void {
  if (expected === undefined || (isEnd ? length === expected : length <= expected)) return;
  const cause = new ExchangeError(
    "failed",
    `The body does not have the expected ${expected} bytes`,
  );
  throw new SourceFailure("The source of the body has the wrong length", { cause });
}

/** Frames a piece of a chunked body; the empty one ends it. */
export function asChunk(piece: Uint8Array): Uint8Array {
  const size = ENCODER.encode(`${piece.length.toString(16)}\r\n`);
  return concatenate([size, piece, LINE_END]);
}
