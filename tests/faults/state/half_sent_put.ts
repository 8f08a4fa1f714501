import { delay } from "../../../src/base/async/delay.ts";
import { close } from "../../support/ports.ts";
import type { EntryChecker, Write } from "./entry_checker.ts";
import { contentOf } from "./content.ts";
import { readWriteAnswer, type WriteAnswer } from "./state_call.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";

const CONTENT_BYTES = 300_000;

/** A put of which only the first half was sent; `finish` sends the rest. */
export class HalfSentPut implements Disposable {
  readonly write: Write;
  readonly #connection: Deno.TcpConn;
  readonly #rest: Uint8Array;

  /** Sends the first half. */
  static async begin(
    checker: EntryChecker,
    { url, token, epoch }: { url: string; token: string; epoch: bigint },
  ): Promise<HalfSentPut> {
    const { hostname, port, pathname } = new URL(`${url}/${checker.name}`);
    const connection = await Deno.connect({ hostname, port: Number(port) });
    const write = checker.begin("put", epoch);
    const content = contentOf(checker.name, write.number, CONTENT_BYTES);
    const half = CONTENT_BYTES / 2;
    const put = new HalfSentPut(write, connection, content.subarray(half));
    const head = `PUT ${pathname} HTTP/1.0\r\nauthorization: Bearer ${token}\r\n` +
      `content-length: ${CONTENT_BYTES}\r\n\r\n`;
    await put.#send(new TextEncoder().encode(head));
    await put.#send(content.subarray(0, half));
    return put;
  }

  private constructor(write: Write, connection: Deno.TcpConn, rest: Uint8Array) {
    this.write = write;
    this.#connection = connection;
    this.#rest = rest;
  }

  /** Sends the second half, and waits for the response. */
  async finish(): Promise<WriteAnswer> {
    const closing = new AbortController();
    const late = delay(TEST_TIMEOUT_MS, { signal: closing.signal }).then(() => this.#close());
    late.catch(() => {});
    try {
      await this.#send(this.#rest).catch(() => {});
      const text = await new Response(this.#connection.readable).text();
      // A leader that was frozen before it read the head may close the connection for its timeout.
      // The checker still verifies that nothing was written.
      if (text === "") return { kind: "refused", why: "closed" };
      const status = /^HTTP\/1\.[01] (\d{3}) /.exec(text)?.[1];
      if (status === undefined) throw new Error(`The answer is not HTTP: ${text}`);
      return readWriteAnswer(Number(status), text.slice(text.indexOf("\r\n\r\n") + 4));
    } finally {
      closing.abort();
    }
  }

  [Symbol.dispose](): void {
    this.#close();
  }

  async #send(bytes: Uint8Array): Promise<void> {
    let sent = 0;
    while (sent < bytes.length) sent += await this.#connection.write(bytes.subarray(sent));
  }

  // The stream may have closed it already.
  #close(): void {
    close(this.#connection);
  }
}
