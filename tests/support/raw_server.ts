import { close } from "./ports.ts";

/** An accepted connection. */
export interface Visit {
  /**
   * Reads until the text has arrived or the client has closed the connection; returns everything
   * since the last call.
   */
  readUntil(text: string): Promise<string>;
  /** Reads the next bytes that arrive, for clients whose protocol is unknown. */
  readOnce(): Promise<string>;
  /** Reads this many bytes, or until the client closes the connection, and returns the number. */
  count(limit: number): Promise<number>;
  say(text: string | Uint8Array): Promise<void>;
  hangUp(): void;
}

/** A loopback server that handles each connection with a function of the test. */
export class RawServer implements AsyncDisposable {
  readonly port: number;
  readonly #listener: Deno.Listener<Deno.Conn>;
  readonly #serve: (visit: Visit) => Promise<void>;
  readonly #open = new Set<Deno.Conn>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #accepting: Promise<void>;

  static start(
    serve: (visit: Visit) => Promise<void>,
    options: { hostname?: string; certificate?: { cert: string; key: string } } = {},
  ): RawServer {
    const { hostname = "127.0.0.1", certificate } = options;
    const listener = certificate === undefined
      ? Deno.listen({ hostname, port: 0 })
      : Deno.listenTls({ hostname, port: 0, ...certificate });
    return new RawServer(listener, serve);
  }

  private constructor(
    listener: Deno.Listener<Deno.Conn>,
    serve: (visit: Visit) => Promise<void>,
  ) {
    this.#listener = listener;
    this.#serve = serve;
    this.port = (listener.addr as Deno.NetAddr).port;
    this.#accepting = this.#acceptAll();
  }

  get url(): URL {
    return new URL(`http://127.0.0.1:${this.port}/`);
  }

  /** The number of open connections. */
  get openCount(): number {
    return this.#open.size;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    await this.#accepting;
    for (const connection of this.#open) close(connection);
    await Promise.all(this.#tasks);
  }

  async #acceptAll(): Promise<void> {
    for await (const connection of this.#listener) {
      this.#open.add(connection);
      const visit = visitOf(connection);
      const task = this.#serve(visit).catch(() => {}).finally(() => {
        this.#open.delete(connection);
        close(connection);
      });
      this.#tasks.add(task);
    }
  }
}

function visitOf(connection: Deno.Conn): Visit {
  const chunk = new Uint8Array(65_536);
  const read = () => connection.read(chunk).catch(() => null);
  return {
    async readUntil(text) {
      let all = "";
      while (!all.includes(text)) {
        const length = await read();
        if (length === null) break;
        all += new TextDecoder("latin1").decode(chunk.subarray(0, length));
      }
      return all;
    },
    async readOnce() {
      return new TextDecoder("latin1").decode(chunk.subarray(0, await read() ?? 0));
    },
    async count(limit) {
      let total = 0;
      while (total < limit) {
        const length = await read();
        if (length === null) break;
        total += length;
      }
      return total;
    },
    async say(words) {
      const bytes = typeof words === "string" ? new TextEncoder().encode(words) : words;
      for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
    },
    hangUp() {
      close(connection);
    },
  };
}
