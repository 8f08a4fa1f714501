import { Buffer } from "node:buffer";
import type { ByteSocket } from "../../tls/socket.ts";
import { RequestError } from "./responses.ts";

export const MAX_HEAD_BYTES = 32 * 1024;
const MAX_HEADERS = 128;
/** The buffer grows only for a client that fills it, so that idle connections are cheap. */
const FIRST_READ_BYTES = 2048;
const MAX_READ_BYTES = 256 * 1024;
const LINE_FEED = 10;

/** Request line and headers (RFC 9112). */
export interface RequestHead {
  method: string;
  /** Path and query as they were sent. */
  target: string;
  version: "1.0" | "1.1";
  headers: Headers;
  hasBody: boolean;
  /** Whether another request may follow on this connection. */
  isPersistent: boolean;
}

/** The bytes that a client sends. */
export class RequestReader {
  readonly #socket: Pick<ByteSocket, "read">;
  #buffer = new Uint8Array(FIRST_READ_BYTES);
  #unread = this.#buffer.subarray(0, 0);
  #reading: Promise<boolean> | undefined;

  constructor(socket: Pick<ByteSocket, "read">) {
    this.#socket = socket;
  }

  /** Bytes that were not taken yet; null at the end of the stream. Concurrent calls share one read. */
  async peek(): Promise<Uint8Array | null> {
    while (this.#unread.length === 0) if (!await (this.#reading ??= this.#read())) return null;
    return this.#unread;
  }

  take(count: number): void {
    this.#unread = this.#unread.subarray(count);
  }

  /**
   * Reads the head of the next request; undefined if the stream ends before.
   * @throws {RequestError} if it is malformed or too long
   */
  async readHead(): Promise<RequestHead | undefined> {
    const lines: string[] = [];
    let line = "";
    let length = 0;
    for (let bytes = await this.peek(); bytes !== null; bytes = await this.peek()) {
      // The handshake of TLS contains no empty line to wait for.
      if (length === 0 && bytes[0] === 0x16) throw new RequestError(400, "This port has no TLS");
      const end = bytes.indexOf(LINE_FEED) + 1;
      const count = end || bytes.length;
      length += count;
      if (length > MAX_HEAD_BYTES || lines.length > MAX_HEADERS + 1) {
        const limits = `${MAX_HEAD_BYTES} bytes and ${MAX_HEADERS} headers`;
        throw new RequestError(lines.length === 0 ? 414 : 431, `A head is limited to ${limits}`);
      }
      line += Buffer.from(bytes.buffer, bytes.byteOffset, count).toString("latin1");
      this.take(count);
      if (end === 0) continue;
      line = line.slice(0, line.endsWith("\r\n") ? -2 : -1);
      if (line !== "") lines.push(line);
      else if (lines.length > 0) return parseHead(lines);
      line = "";
    }
  }

  async #read(): Promise<boolean> {
    const count = await this.#socket.read(this.#buffer);
    if (count === null) return false;
    this.#unread = this.#buffer.subarray(0, count);
    if (count === this.#buffer.length && count < MAX_READ_BYTES) {
      this.#buffer = new Uint8Array(2 * count);
    }
    this.#reading = undefined;
    return true;
  }
}

// Whatever a proxy could understand differently is rejected: it could hide a second request in the first.
function parseHead([first, ...lines]: readonly string[]): RequestHead {
  const [, method, target, minor] = /^([A-Z-]+) ([!-~\x80-\xff]+) HTTP\/1\.([01])$/.exec(first!) ??
    [];
  if (!method || !target) throw new RequestError(400, "The request is not HTTP/1.1");
  const headers = new Headers();
  for (const line of lines) {
    const [, name, value] = /^([\w!#$%&'*+.^`|~-]+):([\t -~\x80-\xff]*)$/.exec(line) ?? [];
    if (name === undefined) throw new RequestError(400, "A header is malformed");
    headers.append(name, value!);
  }
  const [length, encoding] = [headers.get("content-length"), headers.get("transfer-encoding")];
  if (length !== null && (encoding !== null || !/^\d{1,15}$/.test(length))) {
    throw new RequestError(400, "The length of the body is invalid or ambiguous");
  }
  if (encoding !== null && encoding.toLowerCase() !== "chunked") {
    throw new RequestError(501, "The only supported Transfer-Encoding is chunked");
  }
  return {
    method,
    // curl sends UTF-8 without percent-encoding. Requests to a proxy start with the origin.
    target: Buffer.from(target, "latin1").toString().replace(/^(?:https?:\/\/[^/?]*)?\/?/i, "/"),
    version: minor === "0" ? "1.0" : "1.1",
    headers,
    hasBody: encoding !== null || Number(length) > 0,
    // Programs differ in how they parse chunks, so nothing after them is taken for a request.
    isPersistent: minor === "1" && encoding === null &&
      !/\bclose\b/i.test(headers.get("connection") ?? ""),
  };
}
