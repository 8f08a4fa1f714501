import type { Connection } from "./connection.ts";

type Source = Pick<Connection, "peek" | "take">;

/** The bytes received are not a complete HTTP/1.1 answer. */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
}

const LINE_FEED = 10;
const LATIN1 = new TextDecoder("latin1");

/** Reads one line without its end, at most `limit` bytes long. */
async function readLine(
  connection: Source,
  limit: number,
  { needsEnd = true } = {},
): Promise<string> {
  let line = "";
  while (true) {
    const bytes = await connection.peek();
    if (bytes === null) {
      if (!needsEnd) return line;
      throw new ProtocolError("the server closed the connection without an answer");
    }
    const end = bytes.indexOf(LINE_FEED);
    const part = bytes.subarray(0, end < 0 ? bytes.length : end);
    line += LATIN1.decode(part);
    if (line.length > limit) throw new ProtocolError("the head of the answer is too long");
    connection.take(part.length + (end < 0 ? 0 : 1));
    if (end >= 0) return line.endsWith("\r") ? line.slice(0, -1) : line;
  }
}

/** Status and headers of an answer. */
export interface AnswerHead {
  status: number;
  headers: Headers;
}

const MAX_HEAD_BYTES = 65_536;

/** Reads the head of the final answer. Calls `onContinue` for a `100 Continue` before it. */
export async function readAnswerHead(
  connection: Source,
  { onContinue }: { onContinue: () => void },
): Promise<AnswerHead> {
  while (true) {
    const status = parseStatus(await readLine(connection, MAX_HEAD_BYTES));
    const headers = await readHeaders(connection);
    if (status >= 200) return { status, headers };
    if (status === 101) throw new ProtocolError("the server switched to another protocol");
    if (status === 100) onContinue();
  }
}

/** Reads only the status, so that the rest of the answer may be invalid or missing. */
export async function readStatus(connection: Source): Promise<number> {
  return parseStatus(await readLine(connection, MAX_HEAD_BYTES, { needsEnd: false }));
}

/** Reads `name: value` lines up to an empty one (RFC 9112, 5); also the trailer of a chunked body. */
async function readHeaders(connection: Source): Promise<Headers> {
  const headers = new Headers();
  let left = MAX_HEAD_BYTES;
  while (true) {
    const line = await readLine(connection, left);
    if (line === "") return headers;
    left -= line.length;
    const [, name, value] = /^([^\s:]+):(.*)$/.exec(line) ?? [];
    if (name === undefined || value === undefined) throw new ProtocolError("a header has no name");
    try {
      headers.append(name, value.trim());
    } catch (cause) {
      throw new ProtocolError("a header has characters that are not allowed", { cause });
    }
  }
}

function parseStatus(line: string): number {
  const match = /^HTTP\/1\.[01] ([1-9]\d\d)(?: |$)/.exec(line);
  if (match === null) throw new ProtocolError("the answer is not HTTP/1.1");
  return Number(match[1]);
}

/** Bytes of a body, piece by piece. */
export type Pieces = AsyncGenerator<Uint8Array<ArrayBuffer>, void, void>;

const MAX_LINE_BYTES = 4096;

/** True if the answer has no body (RFC 9112, 6.3). */
export function hasNoBody(method: string, { status, headers }: AnswerHead): boolean {
  if (method === "HEAD" || status === 204 || status === 304) return true;
  return !headers.has("transfer-encoding") && headers.get("content-length") === "0";
}

/** Reads a body: chunked, with a given length, or up to the end of the connection. */
export async function* readBody(connection: Source, headers: Headers): Pieces {
  const encoding = headers.get("transfer-encoding")?.toLowerCase();
  if (encoding === "chunked") return yield* readChunks(connection);
  if (encoding !== undefined) throw new ProtocolError(`unknown transfer-encoding ${encoding}`);
  const length = headers.get("content-length");
  if (length === null) return yield* readToEnd(connection);
  if (!/^\d{1,15}$/.test(length)) throw new ProtocolError("content-length is not a number");
  yield* readExactly(connection, Number(length));
}

async function* readChunks(connection: Source): Pieces {
  while (true) {
    const size = /^[0-9a-f]{1,12}(?=\s*(;|$))/i.exec(await readLine(connection, MAX_LINE_BYTES));
    if (size === null) throw new ProtocolError("a chunk has no size");
    const length = parseInt(size[0], 16);
    if (length === 0) break;
    yield* readExactly(connection, length);
    if (await readLine(connection, MAX_LINE_BYTES) !== "") {
      throw new ProtocolError("a chunk is longer than its size");
    }
  }
  await readHeaders(connection);
}

async function* readExactly(connection: Source, length: number): Pieces {
  for (let left = length; left > 0;) {
    const bytes = await connection.peek();
    if (bytes === null) {
      throw new ProtocolError(`the connection ended ${left} bytes too early`);
    }
    const piece = bytes.slice(0, left);
    connection.take(piece.length);
    left -= piece.length;
    yield piece;
  }
}

async function* readToEnd(connection: Source): Pieces {
  for (let bytes = await connection.peek(); bytes !== null; bytes = await connection.peek()) {
    const piece = bytes.slice();
    connection.take(piece.length);
    yield piece;
  }
}
