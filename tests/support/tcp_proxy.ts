import { delay } from "../../src/base/async/delay.ts";
import { LatestValue } from "../../src/base/async/latest_value.ts";
import { writeAll } from "../../src/base/bytes.ts";
import { close, freePort, listenAgain } from "./ports.ts";

/**
 * How the proxy handles data and new connections. Delayed data is delivered when the mode allows it
 * again, like TCP does after a partition: nothing is lost within a stream.
 * - `pass`: forwards in both directions.
 * - `drop`: connections stay open and are accepted, but no data passes.
 * - `hold-requests`, `hold-replies`: no data passes in one direction.
 * - `refuse`: new connections are refused; existing ones continue.
 */
export type ProxyMode = "pass" | "drop" | "hold-requests" | "hold-replies" | "refuse";

type Direction = "request" | "reply";

const CHUNK_BYTES = 64 * 1024;
const RETRY_PAUSE_MS = 20;

/** A TCP proxy on the loopback interface that can simulate network faults. */
export class TcpProxy implements AsyncDisposable {
  readonly port: number;
  readonly #target: Deno.ConnectOptions;
  readonly #targetTimeoutMs: number;
  readonly #mode = new LatestValue<ProxyMode>("pass");
  readonly #connections = new Set<Deno.Conn>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #closed = new AbortController();
  #listener: Deno.TcpListener | undefined;
  #accepting: Promise<void> | undefined;
  #accepted = 0;

  /**
   * Forwards to `target` (`host:port`), by default from a free port. `targetTimeoutMs` is how long to
   * wait for a target that does not listen yet: its clients are already accepted and cannot be
   * refused any more.
   */
  static start(options: { target: string; port?: number; targetTimeoutMs?: number }): TcpProxy {
    const { target, port = freePort(), targetTimeoutMs = 0 } = options;
    return new TcpProxy(target, { port, targetTimeoutMs });
  }

  private constructor(
    target: string,
    { port, targetTimeoutMs }: { port: number; targetTimeoutMs: number },
  ) {
    this.#targetTimeoutMs = targetTimeoutMs;
    const colon = target.lastIndexOf(":");
    this.#target = {
      hostname: target.slice(0, colon).replace(/^\[|\]$/g, ""),
      port: Number(target.slice(colon + 1)),
    };
    this.port = port;
    this.#listenWith(Deno.listen({ hostname: "127.0.0.1", port }));
  }

  /** The address for clients, `host:port`. */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get mode(): ProxyMode {
    return this.#mode.value;
  }

  /** Number of accepted connections. */
  get acceptedCount(): number {
    return this.#accepted;
  }

  /** Changes the mode: immediately for data, and for new connections once this resolves. */
  async setMode(mode: ProxyMode): Promise<void> {
    this.#mode.set(mode);
    if (mode === "refuse") await this.#stopListening();
    else await this.#listenAgain();
  }

  /** Closes all connections; delayed data is lost, and new connections are accepted. */
  cutConnections(): void {
    for (const connection of this.#connections) close(connection);
    this.#connections.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    await this.#stopListening();
    this.cutConnections();
    await Promise.all(this.#tasks);
  }

  async #listenAgain(): Promise<void> {
    if (this.#listener || this.#closed.signal.aborted) return;
    const listener = await listenAgain(this.port);
    // The mode may have changed meanwhile.
    if (this.#listener || this.#closed.signal.aborted || this.mode === "refuse") listener.close();
    else this.#listenWith(listener);
  }

  #listenWith(listener: Deno.TcpListener): void {
    this.#listener = listener;
    this.#accepting = this.#acceptAll(listener);
  }

  async #stopListening(): Promise<void> {
    this.#listener?.close();
    this.#listener = undefined;
    // The kernel keeps accepting connections until the pending accept has released the socket.
    await this.#accepting;
  }

  async #acceptAll(listener: Deno.TcpListener): Promise<void> {
    for await (const client of listener) {
      this.#accepted++;
      this.#track(this.#forward(client));
    }
  }

  async #forward(client: Deno.TcpConn): Promise<void> {
    this.#connections.add(client);
    const server = await this.#reachTarget(client);
    // The client may have disconnected meanwhile.
    if (!server || !this.#connections.has(client)) {
      if (server) close(server);
      return this.#forget(client);
    }
    this.#connections.add(server);
    // Otherwise small frames are delayed by up to 40 ms each.
    for (const connection of [client, server]) connection.setNoDelay();
    await Promise.all([
      this.#pump(client, server, "request"),
      this.#pump(server, client, "reply"),
    ]);
    this.#forget(client);
    this.#forget(server);
  }

  async #reachTarget(client: Deno.Conn): Promise<Deno.TcpConn | undefined> {
    const { signal } = this.#closed;
    const giveUpAt = performance.now() + this.#targetTimeoutMs;
    while (true) {
      const server = await Deno.connect(this.#target).catch(() => undefined);
      const mayWait = this.#connections.has(client) && performance.now() < giveUpAt;
      if (server || !mayWait) return server;
      await delay(RETRY_PAUSE_MS, { signal }).catch(() => {});
    }
  }

  /** Ignores errors of either side: closing the other side is all that a proxy can do. */
  async #pump(source: Deno.Conn, sink: Deno.Conn, direction: Direction): Promise<void> {
    const chunk = new Uint8Array(CHUNK_BYTES);
    try {
      while (true) {
        const length = await source.read(chunk);
        await this.#gate(direction);
        if (length === null) return await sink.closeWrite();
        await writeAll(sink, chunk.subarray(0, length));
      }
    } catch {
      this.#forget(source);
      this.#forget(sink);
    }
  }

  async #gate(direction: Direction): Promise<void> {
    if (passes(this.#mode.value, direction)) return;
    await this.#mode.until((mode) => passes(mode, direction), { signal: this.#closed.signal });
  }

  #forget(connection: Deno.Conn): void {
    this.#connections.delete(connection);
    close(connection);
  }

  #track(task: Promise<void>): void {
    this.#tasks.add(task);
    task.finally(() => this.#tasks.delete(task));
  }
}

function passes(mode: ProxyMode, direction: Direction): boolean {
  return mode !== "drop" && mode !== `hold-${direction === "request" ? "requests" : "replies"}`;
}
