import { delay } from "../../src/base/async/delay.ts";

const CONNECTIONS = 20;
const HEAD_END = "\r\n\r\n";

export interface RequestOptions {
  port: number;
  path: string;
  perSecond: number;
  signal: AbortSignal;
}

/**
 * Sends GET requests at a constant rate, and returns their latencies in ms. A latency starts at the
 * scheduled time of the request, so that it includes the delay by earlier slow responses.
 */
export async function requestAtRate(
  { port, path, perSecond, signal }: RequestOptions,
): Promise<number[]> {
  const tookMs: number[] = [];
  const intervalMs = CONNECTIONS * 1000 / perSecond;
  await Promise.all(Array.from({ length: CONNECTIONS }, async (_, number) => {
    using connection = await HttpConnection.open(port);
    let dueMs = performance.now() + intervalMs * number / CONNECTIONS;
    while (!signal.aborted) {
      await delay(Math.max(0, dueMs - performance.now()), { signal }).catch(() => {});
      await connection.get(path);
      tookMs.push(performance.now() - dueMs);
      dueMs += intervalMs;
    }
  }));
  return tookMs;
}

/** A persistent connection that sends one request at a time. */
class HttpConnection implements Disposable {
  readonly #connection: Deno.Conn;
  readonly #bytes = new Uint8Array(256 * 1024);

  static async open(port: number): Promise<HttpConnection> {
    return new HttpConnection(await Deno.connect({ hostname: "localhost", port }));
  }

  private constructor(connection: Deno.Conn) {
    this.#connection = connection;
  }

  async get(path: string): Promise<void> {
    const request = `GET ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`;
    await this.#connection.write(new TextEncoder().encode(request));
    let length = 0;
    while (length === 0 || length < this.#expectedLength(length)) {
      const count = await this.#connection.read(this.#bytes.subarray(length));
      if (count === null) throw new Error("The master closed the connection");
      length += count;
    }
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }

  /** The length of the response; infinite until its headers have arrived. */
  #expectedLength(length: number): number {
    const text = new TextDecoder("latin1").decode(this.#bytes.subarray(0, Math.min(length, 2000)));
    const end = text.indexOf(HEAD_END);
    if (end < 0) return Infinity;
    if (!text.startsWith("HTTP/1.1 200")) throw new Error(`A request failed: ${text}`);
    return end + HEAD_END.length + Number(/content-length: (\d+)/i.exec(text)![1]);
  }
}
