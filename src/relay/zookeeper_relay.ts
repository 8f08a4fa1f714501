import {
  closeSession,
  type ConnectString,
  formatServer,
  openServer,
  type Server,
  type SessionCredentials,
  type Socket,
  writeAll,
} from "zookeeper";
import { withLimit } from "../async/abortable.ts";
import { delay } from "../async/delay.ts";
import type { Logger } from "../log/logger.ts";
import type { AccessSettings } from "../zookeeper_access/settings.ts";
import { accessOptions } from "../zookeeper_access/options.ts";
import { type ConnectionEvents, ConnectionWatch } from "./connection_watch.ts";
import { listenOnLoopback } from "./loopback.ts";
import { formatSessionId } from "./session_text.ts";

export interface RelayOptions {
  /** The servers that the program uses through the relay, and its chroot. */
  ensemble: ConnectString;
  /** The relay adds TLS to the connections. The credentials only close sessions: the program logs in itself. */
  access?: AccessSettings;
  /** The port on each loopback address; 0 for a free one. */
  port: number;
  logger: Logger;
  /**
   * Called with all open sessions whenever the program opened or closed one; must not throw. The program learns of a new
   * session only after this has resolved, so that no session with nodes is unknown if this process is killed.
   */
  onSessions?: (sessions: readonly SessionCredentials[]) => void | Promise<void>;
}

const BUFFER_BYTES = 64 * 1024;
// Clients with a short session timeout give up earlier, and then try the next address.
const CONNECT_LIMIT_MS = 5000;
const OPENING_LIMIT_MS = 2000;
const ACCEPT_PAUSE_MS = 100;

/**
 * Passes the ZooKeeper connections of a program on, and remembers its sessions. If the program dies,
 * `closeSessions()` closes those that it left open, so that nobody has to wait until they expire.
 *
 * Each server has a loopback address of its own, so that the program's client chooses the server.
 */
export class ZooKeeperRelay implements AsyncDisposable {
  /** The connect string for the program: the loopback addresses, and the chroot. */
  readonly connectString: string;
  readonly #options: RelayOptions;
  readonly #access: ReturnType<typeof accessOptions>;
  readonly #sessions = new Map<bigint, SessionCredentials>();
  readonly #stop = new AbortController();
  readonly #serving: Promise<unknown>;
  readonly #connections = new Set<Promise<void>>();
  readonly #unreachable = new Set<Server>();
  readonly #warnings = new Set<string>();
  #recorded = Promise.resolve();

  /** @throws {Error} if another program uses the port */
  constructor(options: RelayOptions) {
    const { ensemble: { servers, chroot }, port } = options;
    const listeners = this.#listen(servers.length, port);
    const addresses = listeners.map(([first]) => formatServer(first!.addr));
    this.connectString = addresses.join(",") + chroot;
    this.#options = options;
    this.#access = accessOptions(options.access);
    this.#serving = Promise.all(
      listeners.flatMap((group, index) => group.map((listener) => this.#accept(listener, index))),
    );
  }

  /** The sessions that the program has opened and not closed. */
  get sessions(): readonly SessionCredentials[] {
    return [...this.#sessions.values()];
  }

  /**
   * Closes the sessions that the program left open, all in parallel; returns how many still existed. Call it only when
   * no process of the program is alive. Sessions that cannot be closed remain in `sessions`.
   */
  async closeSessions(options: { timeoutMs: number; signal: AbortSignal }): Promise<number> {
    // The last requests of the program must not arrive after its session was closed.
    await this[Symbol.asyncDispose]();
    const { ensemble: { servers }, logger } = this.#options;
    const outcomes = await Promise.all(this.sessions.map(async (session) => {
      try {
        const outcome = await closeSession(servers, session, { ...this.#access, ...options });
        this.#sessions.delete(session.id);
        return outcome;
      } catch (error) {
        options.signal.throwIfAborted();
        logger.warn("cannot close a session of the command, it will expire", {
          session: formatSessionId(session.id),
          error: error as Error,
        });
      }
    }));
    return outcomes.filter((outcome) => outcome === "closed").length;
  }

  /** Closes all connections. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error("The relay is closed"));
    await this.#serving;
    await Promise.all(this.#connections);
  }

  #listen(count: number, port: number): Deno.TcpListener[][] {
    try {
      return listenOnLoopback(count, port);
    } catch (cause) {
      const place = port === 0 ? "a free loopback port" : `loopback port ${port}`;
      throw new Error(`Cannot listen on ${place} for ZooKeeper connections`, { cause });
    }
  }

  async #accept(listener: Deno.TcpListener, index: number): Promise<void> {
    const { signal } = this.#stop;
    const { ensemble: { servers }, logger } = this.#options;
    signal.addEventListener("abort", () => listener.close(), { once: true });
    // After a failure the next server is used, because a client may know only one address.
    let target = index;
    while (!signal.aborted) {
      try {
        const client = await listener.accept();
        const server = servers[target % servers.length]!;
        const connection = this.#serve(client, server)
          .then(async (hasResponded) => {
            if (hasResponded) return;
            target++;
            await this.#explainClose(server);
          }).finally(() => this.#connections.delete(connection));
        this.#connections.add(connection);
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("cannot accept a connection to ZooKeeper", { error: error as Error });
        await delay(ACCEPT_PAUSE_MS, { signal }).catch(() => {});
      }
    }
  }

  /** Serves one connection until either side closes it; returns whether the server has responded to the handshake. */
  async #serve(client: Deno.TcpConn, target: Server): Promise<boolean> {
    const { signal } = this.#stop;
    client.setNoDelay(true);
    const server = await this.#connect(target);
    if (server === undefined || signal.aborted) {
      client.close();
      server?.close();
      return false;
    }
    const watch = new ConnectionWatch(this.#events);
    const requests = passOn(client, server, (chunk) => watch.sent(chunk));
    const replies = passOn(server, client, (chunk) => {
      watch.received(chunk);
      return this.#recorded;
    });
    let closing: Promise<void> | undefined;
    const close = () => closing ??= closeBoth(client, server, { watch, replies });
    signal.addEventListener("abort", close, { once: true });
    await Promise.race([requests, replies]);
    signal.removeEventListener("abort", close);
    await close();
    await Promise.all([requests, replies]);
    watch.closed();
    return !watch.isConnecting;
  }

  /** Reports a wrong port or a refused certificate, of which the program sees only closed connections. */
  async #explainClose(server: Server): Promise<void> {
    if (this.#sessions.size > 0 || this.#unreachable.has(server)) return;
    const { signal } = this.#stop;
    const error = await this.#access.explainClose?.(server, {
      serverName: server.hostname,
      signal,
    });
    if (error !== undefined) this.#warnOnce(error.message);
  }

  async #connect(server: Server): Promise<Socket | undefined> {
    const { logger } = this.#options;
    const name = formatServer(server);
    try {
      const { signal } = this.#stop;
      const socket = await openServer(server, {
        timeoutMs: CONNECT_LIMIT_MS,
        openSocket: this.#access.openSocket,
        signal,
      });
      if (this.#unreachable.delete(server)) logger.info("ZooKeeper server is reachable", { name });
      return socket;
    } catch (error) {
      // The program sees only that its connection is closed.
      if (!this.#stop.signal.aborted && !this.#unreachable.has(server)) {
        logger.warn("ZooKeeper server is unreachable", { name, error: error as Error });
        this.#unreachable.add(server);
      }
    }
  }

  readonly #events: ConnectionEvents = {
    opened: (session) => {
      const isKnown = this.#sessions.has(session.id);
      this.#sessions.set(session.id, session);
      if (!isKnown) this.#recorded = Promise.resolve(this.#options.onSessions?.(this.sessions));
    },
    ended: (id) => {
      if (this.#sessions.delete(id)) this.#options.onSessions?.(this.sessions);
    },
    unreadable: () =>
      this.#warnOnce(
        "the command encrypts its connection to ZooKeeper, so its session cannot be closed after a crash",
      ),
    learnedServers: () =>
      this.#warnOnce(
        "the command has read the addresses of the ZooKeeper servers and may connect to them directly; " +
          "sessions that it opens there end only with their timeout " +
          "(in Flink, set high-availability.zookeeper.client.ensemble-tracker: false)",
      ),
  };

  #warnOnce(warning: string): void {
    if (!this.#warnings.has(warning)) this.#options.logger.warn(warning);
    this.#warnings.add(warning);
  }
}

/** Replaces `{zookeeper}` in the arguments of a command. */
export function withConnectString<T extends readonly string[]>(argv: T, connectString: string): T {
  const words: readonly string[] = argv.map((word) =>
    word.replaceAll("{zookeeper}", () => connectString)
  );
  return words as T;
}

/**
 * Closes the connection of the client, and then that to the server. A server that is opening a session may also execute
 * requests that the client sent in advance, so its response is awaited to learn the session.
 */
async function closeBoth(
  client: Socket,
  server: Socket,
  { watch, replies }: { watch: ConnectionWatch; replies: Promise<void> },
): Promise<void> {
  client.close();
  if (watch.isOpeningSession) {
    const limit = { act: "Opening a session", timeoutMs: OPENING_LIMIT_MS };
    await withLimit(() => replies, limit).catch(() => {});
  }
  server.close();
}

/** Passes bytes on until either side closes the connection. A slow receiver slows down the sender. */
async function passOn(
  from: Socket,
  to: Socket,
  observe: (chunk: Uint8Array) => void | Promise<void>,
): Promise<void> {
  const buffer = new Uint8Array(BUFFER_BYTES);
  try {
    for (;;) {
      const count = await from.read(buffer);
      if (count === null) return;
      const chunk = buffer.subarray(0, count);
      await observe(chunk);
      await writeAll(to, chunk);
    }
  } catch {
    return; // One side has closed the connection, which ends the other one, too.
  }
}
