import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { TlsError } from "../../net/tls/errors.ts";
import type { Accepted, Listener } from "../../net/listen.ts";
import { ClientSocket, CLOSE_TIMEOUT_MS, type Peer, peerOf } from "./client_socket.ts";
import { Connection } from "./connection.ts";
import type { ServerContext } from "./server_context.ts";

/** How long a client may take for the handshake; ZooKeeper's `sessionlessCnxnTimeout`. */
const HANDSHAKE_TIMEOUT_MS = 10_000;
const IDLE_CHECK_INTERVAL_MS = 1000;
/** Delay after a connection could not be accepted, for example because all file descriptors are in use. */
const ACCEPT_RETRY_DELAY_MS = 100;

/** Accepts clients up to the configured limits, and closes connections that remain without a session. */
export class Acceptor {
  readonly #context: ServerContext;
  readonly #connections: Set<Connection>;
  /** Number of open sockets, including closed connections whose file descriptor is still in use. */
  #count = 0;
  readonly #countByHost = new Map<string, number>();
  readonly #serving = new Set<Promise<void>>();
  readonly #onError: (error: unknown) => void;

  /** `onError` receives unexpected errors of connections: they are bugs, and must stop the server. */
  constructor(
    context: ServerContext,
    options: { connections: Set<Connection>; onError: (error: unknown) => void },
  ) {
    this.#context = context;
    this.#connections = options.connections;
    this.#onError = options.onError;
  }

  /** Accepts connections until the signal aborts, then closes the listener. */
  async accept(listener: Listener, signal: AbortSignal): Promise<void> {
    const close = () => listener.close();
    signal.addEventListener("abort", close, { once: true });
    try {
      while (!signal.aborted) {
        const socket = await listener.accept().catch((error) => {
          if (!signal.aborted) this.#context.clientLog.warn("cannot accept a client", { error });
        });
        if (socket !== undefined) this.#admit(socket, signal);
        else if (!signal.aborted) await delay(ACCEPT_RETRY_DELAY_MS, { signal });
      }
    } finally {
      signal.removeEventListener("abort", close);
      if (!signal.aborted) listener.close();
    }
  }

  /** Closes connections whose handshake or end takes too long, until the signal aborts. */
  async closeIdle(signal: AbortSignal): Promise<void> {
    while (true) {
      await delay(IDLE_CHECK_INTERVAL_MS, { signal });
      const nowMs = performance.now();
      for (const { socket, session } of this.#connections) {
        const { state, openedAtMs, waitingCount } = socket;
        // The disk is slow, not the client.
        if (waitingCount > 0) continue;
        if (state.kind === "closing" && nowMs - state.sinceMs > CLOSE_TIMEOUT_MS) {
          socket.close("the client does not close the connection");
        } else if (session === undefined && nowMs - openedAtMs > HANDSHAKE_TIMEOUT_MS) {
          socket.close("the handshake took too long");
        }
      }
    }
  }

  /** Sends the pending replies within the timeout, and closes all connections. */
  async drain({ timeoutMs }: { timeoutMs: number }): Promise<void> {
    for (const { socket } of this.#connections) socket.closeGracefully();
    this.#context.commitBarrier.flush();
    const timer = setTimeout(() => this.closeAll(), timeoutMs);
    await Promise.all(this.#serving);
    clearTimeout(timer);
  }

  /** Closes all connections immediately, without the pending replies. */
  closeAll(): void {
    for (const { socket } of this.#connections) socket.close("the server is stopping");
  }

  #admit(accepted: Accepted, signal: AbortSignal): void {
    const peer = peerOf(accepted.remoteAddr);
    const countOfHost = this.#countByHost.get(peer.host) ?? 0;
    const limit = this.#limitReached(countOfHost);
    if (limit !== undefined) {
      this.#context.statistics.rejectedConnections++;
      this.#context.clientLog.warn("too many connections", { client: peer.host, ...limit });
      return accepted.close();
    }
    this.#countByHost.set(peer.host, countOfHost + 1);
    this.#count++;
    const serving: Promise<void> = this.#serve(accepted, peer, signal).catch(this.#onError)
      .finally(() => this.#serving.delete(serving));
    this.#serving.add(serving);
  }

  async #serve(accepted: Accepted, peer: Peer, signal: AbortSignal): Promise<void> {
    const { commitBarrier, clientLog, settings: { maxFrameBytes } } = this.#context;
    const limit = { act: "The TLS handshake", timeoutMs: HANDSHAKE_TIMEOUT_MS, signal };
    const opened = await abandonAfter(() => accepted.open(), limit).catch((error) => {
      // Port checks close their connections without a handshake.
      if (!(error instanceof TlsError) || error.kind === "closed") return;
      clientLog.warn("TLS handshake failed", { client: peer.host, error });
    });
    if (opened === undefined || signal.aborted) {
      accepted.close();
      return this.#release(peer.host);
    }
    const { socket, subject } = opened;
    const connection = new Connection(
      new ClientSocket({ socket, peer, maxFrameBytes, commitBarrier }),
      this.#context,
    );
    if (subject) connection.addIdentities([{ scheme: "x509", id: subject }]);
    this.#connections.add(connection);
    try {
      await connection.serve();
    } finally {
      this.#connections.delete(connection);
      // Not awaited: a client that does not read must not delay the shutdown of the server.
      connection.socket.released.finally(() => this.#release(peer.host));
    }
  }

  /** The setting of zoo.cfg that forbids another connection, if there is one. */
  #limitReached(countOfHost: number): { limit: string; value: number } | undefined {
    const { maxConnectionsPerAddress, maxConnections } = this.#context.settings;
    if (maxConnections > 0 && this.#count >= maxConnections) {
      return { limit: "maxCnxns", value: maxConnections };
    }
    if (maxConnectionsPerAddress > 0 && countOfHost >= maxConnectionsPerAddress) {
      return { limit: "maxClientCnxns", value: maxConnectionsPerAddress };
    }
    return undefined;
  }

  #release(host: string): void {
    this.#count--;
    const countOfHost = this.#countByHost.get(host)! - 1;
    if (countOfHost === 0) this.#countByHost.delete(host);
    else this.#countByHost.set(host, countOfHost);
  }
}
