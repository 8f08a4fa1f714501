import { parseJson } from "../../../base/json_document.ts";
import { RequestError } from "./responses.ts";
import { concatenate } from "../../../base/bytes.ts";
import { abortable } from "../../../base/async/abortable.ts";
import { TimeLimit } from "../../../base/async/time_limit.ts";

interface BodyLimits {
  maxBytes: number;
  timeoutMs: number;
}

const DEFAULT_LIMITS: BodyLimits = { maxBytes: 64 * 1024, timeoutMs: 10_000 };

/**
 * Reads a JSON body.
 * @throws {RequestError} 400 if it is incomplete or not JSON, 408 if it is too slow, 413 if too long
 */
export async function readJson(
  request: Request,
  limits: BodyLimits = DEFAULT_LIMITS,
): Promise<unknown> {
  const body = parseJson(await readBytes(request, limits));
  if (body === undefined) throw new RequestError(400, "The body is not JSON");
  return body;
}

/** Like `readJson`, but a request without a body counts as `{}`. */
export async function readOptionalJson(request: Request, limits: BodyLimits): Promise<unknown> {
  const { headers } = request;
  // Deno's server provides an empty body for a request without one.
  const isEmpty = !headers.has("transfer-encoding") && !Number(headers.get("content-length"));
  return isEmpty ? {} : await readJson(request, limits);
}

async function readBytes(request: Request, limits: BodyLimits): Promise<Uint8Array> {
  if (!request.body) throw new RequestError(400, "The body is empty: JSON is expected");
  const reader = request.body.getReader();
  const tooSlow = new RequestError(408, `The body took longer than ${limits.timeoutMs} ms`);
  using limit = new TimeLimit({ ms: limits.timeoutMs, reason: tooSlow });
  try {
    return await abortable(collect(reader, limits.maxBytes), limit.signal);
  } catch (error) {
    // Cancelling fails if the connection has ended already.
    reader.cancel(error).catch(() => {});
    throw error instanceof RequestError ? error : new RequestError(400, "The body is incomplete");
  }
}

async function collect(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  maxBytes: number,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  while (true) {
    const { done, value } = await reader.read();
    if (done) return concatenate(pieces);
    length += value.length;
    if (length > maxBytes) throw new RequestError(413, `The body is longer than ${maxBytes} bytes`);
    pieces.push(value);
  }
}

export interface StreamLimits {
  maxBytes: number;
  /** Maximum time without new data. */
  idleMs: number;
}

/**
 * Yields the pieces of a body as they arrive. An incomplete body ends with an error, so that it cannot be
 * mistaken for a complete one.
 * @throws {RequestError} 400 incomplete, 408 too slow, 411 neither a body nor a length, 413 too long
 */
export async function* streamedBody(
  request: Request,
  { maxBytes, idleMs }: StreamLimits,
): AsyncGenerator<Uint8Array, void, void> {
  refuseTooLong(request, maxBytes);
  if (request.body === null) return refuseUndeclared(request);
  const reader = request.body.getReader();
  let length = 0;
  let isComplete = false;
  try {
    while (true) {
      const { done, value } = await within(idleMs, reader.read());
      if (done) {
        isComplete = true;
        if (length === 0) refuseUndeclared(request);
        return;
      }
      length += value.length;
      if (length > maxBytes) throw tooLong(maxBytes);
      yield value;
    }
  } finally {
    // Cancelling fails if the connection has ended already.
    if (!isComplete) reader.cancel().catch(() => {});
  }
}

/**
 * Rejects partial content, because it would replace the whole content.
 * @throws {RequestError} 400
 */
export function refusePart({ headers }: Request): void {
  if (!headers.has("content-range")) return;
  throw new RequestError(
    400,
    "Partial writes with Content-Range are not supported",
  );
}

/** Rejects a body that is too long according to its Content-Length, before reading it. */
export function refuseTooLong(request: Request, maxBytes: number): void {
  if (Number(request.headers.get("content-length") ?? 0) > maxBytes) throw tooLong(maxBytes);
}

// In HTTP, no body means an empty body, which would delete the content of an entry by mistake.
function refuseUndeclared({ headers }: Request): void {
  if (headers.has("content-length") || headers.has("transfer-encoding")) return;
  throw new RequestError(411, "There is no body: for an empty entry, send Content-Length: 0");
}

function tooLong(maxBytes: number): RequestError {
  const message = `The body is longer than ${maxBytes} bytes, the limit of an entry ` +
    "(masterd.state.max-size; at most 4 mb in the storage zookeeper:)";
  return new RequestError(413, message, { fields: { kind: "too-large" } });
}

async function within<T>(idleMs: number, reading: Promise<T>): Promise<T> {
  const tooSlow = new RequestError(408, `No data of the body arrived for ${idleMs} ms`);
  using limit = new TimeLimit({ ms: idleMs, reason: tooSlow });
  try {
    return await abortable(reading, limit.signal);
  } catch (error) {
    throw error instanceof RequestError ? error : new RequestError(400, "The body is incomplete");
  }
}
