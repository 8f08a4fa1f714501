import { setImmediate } from "node:timers/promises";
import { writeAll } from "#zookeeper";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { backoff } from "../base/async/backoff.ts";
import { delay, sleep } from "../base/async/delay.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { Semaphore } from "../base/async/semaphore.ts";
import { formatHostPort, type HostPort, readHostPort } from "../config/values/host_port.ts";
import { isLoopback, isWildcard } from "../net/locality.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import type { Fields, Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import { resetConnection } from "../net/tcp_reset.ts";
import { connect } from "../net/connect.ts";
import { StartError } from "../base/start_error.ts";

export interface ForwardOptions {
  leader: LatestValue<LeaderInformation | undefined>;
  /** How long a new connection waits for a service that accepts it. */
  holdTimeoutMs: number;
  maxConnections?: number;
  logger: Logger;
}

const MAX_CONNECTIONS = 4000;
/** Further held connections wait without retrying, and do not flood a new leader. */
const MAX_CONNECTING = 32;
const BUFFER_BYTES = 16 * 1024;
const CONNECT_PAUSES = { initialMs: 20, maxMs: 500 };
const ACCEPT_PAUSE_MS = 100;
const LISTEN_PAUSE_MS = 1000;
const WARNING_INTERVAL_MS = 10_000;

/**
 * Opens the port to forward.
 * @throws {StartError}
 */
export function listen(address: HostPort): Deno.TcpListener {
  try {
    return Deno.listen({ hostname: address.host, port: address.port });
  } catch (cause) {
    throw new StartError(`Cannot listen on ${formatHostPort(address)}`, { cause });
  }
}

/** Like `listen()`, but waits while the port is in use: all workers of a host have the same configuration. */
export async function listenWhenFree(
  address: HostPort,
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<Deno.TcpListener> {
  for (let attempt = 1;; attempt++) {
    try {
      return listen(address);
    } catch (error) {
      if (!((error as Error).cause instanceof Deno.errors.AddrInUse)) throw error;
    }
    if (attempt === 1) {
      logger.warn("waiting for the forwarded port: another worker or program uses it", {
        ...address,
      });
    }
    await delay(LISTEN_PAUSE_MS, { signal });
  }
}

/** Connects each client of the listener to the service of the leader, until the signal aborts. */
export function forwardToLeader(
  listener: Deno.TcpListener,
  options: ForwardOptions,
  signal: AbortSignal,
): Promise<void> {
  const forwarder = new Forwarder(listener, options);
  return runTogether([
    (signal) => forwarder.follow(signal),
    (signal) => forwarder.accept(signal),
  ], signal);
}

/** The service address during one leadership, or its absence between two. */
interface Target {
  readonly address: string | undefined;
  readonly ended: AbortController;
}

class Forwarder {
  readonly #listener: Deno.TcpListener;
  readonly #options: ForwardOptions;
  readonly #warnedAt = new Map<string, number>();
  readonly #connecting = new Semaphore(MAX_CONNECTING);
  /** Closes the connections to the target. Thousands of listeners on one signal would take quadratic time. */
  readonly #forwarded = new Set<AbortController>();
  #target: Target = { address: undefined, ended: new AbortController() };

  constructor(listener: Deno.TcpListener, options: ForwardOptions) {
    this.#listener = listener;
    this.#options = options;
  }

  async follow(signal: AbortSignal): Promise<void> {
    const { leader, logger } = this.#options;
    for await (const current of leader.changes({ signal })) {
      const address = current?.details?.serviceAddress;
      this.#switchTo(address);
      if (address !== undefined) logger.info("forwarding to the leader", { address });
      else if (current === undefined) logger.info("no leader is known: holding new connections");
      else logger.warn("the leader publishes no service address: set masterd.jobmanager.address");
    }
  }

  async accept(signal: AbortSignal): Promise<void> {
    const { maxConnections = MAX_CONNECTIONS } = this.#options;
    const connections = new Map<AbortController, Promise<void>>();
    while (!signal.aborted) {
      const accepting = this.#listener.accept();
      try {
        const client = await abortable(accepting, signal);
        if (connections.size >= maxConnections) {
          client.close();
          this.#warn("too many connections: closing new ones", { maxConnections });
          continue;
        }
        const closing = new AbortController();
        connections.set(
          closing,
          this.#serve(client, closing).finally(() => connections.delete(closing)),
        );
      } catch (error) {
        // An accept cannot be cancelled, so it may still deliver a client.
        accepting.then((late) => late.close()).catch(() => {});
        if (!signal.aborted) this.#warn("cannot accept a connection", { error: error as Error });
        await sleep(ACCEPT_PAUSE_MS, signal);
      }
    }
    for (const closing of connections.keys()) closing.abort(signal.reason);
    await Promise.all(connections.values());
  }

  #switchTo(address: string | undefined): void {
    const { ended } = this.#target;
    this.#target = { address, ended: new AbortController() };
    ended.abort();
    for (const closing of this.#forwarded) closing.abort(ended.signal.reason);
  }

  async #serve(accepted: Deno.TcpConn, closing: AbortController): Promise<void> {
    const { signal } = closing;
    const { holdTimeoutMs: timeoutMs } = this.#options;
    using client = accepted;
    try {
      const limit = { act: "Waiting for the leader's service", timeoutMs, signal };
      const { connection, target } = await abandonAfter((signal) => this.#connect(signal), limit);
      using service = connection;
      if (target !== this.#target) return resetConnection(client);
      this.#forwarded.add(closing);
      await copyBoth(client, service, signal);
      this.#forwarded.delete(closing);
    } catch (error) {
      resetConnection(client);
      if (!signal.aborted) this.#warn("closing a held connection", { error: error as Error });
    }
  }

  /** Retries until a leader's service accepts. No byte was passed on yet, so no request is repeated. */
  async #connect(signal: AbortSignal): Promise<{ connection: Deno.TcpConn; target: Target }> {
    using _turn = await this.#connecting.take(signal);
    const pauses = backoff(CONNECT_PAUSES);
    while (true) {
      signal.throwIfAborted();
      const target = this.#target;
      using either = new AnySignal([signal, target.ended.signal]);
      const connection = await this.#attempt(target, either.signal);
      if (connection !== undefined && !either.signal.aborted) return { connection, target };
      connection?.close();
      await sleep(pauses.next().value, either.signal);
    }
  }

  async #attempt({ address }: Target, signal: AbortSignal): Promise<Deno.TcpConn | undefined> {
    if (address === undefined) return undefined;
    try {
      const { host: hostname, port } = readHostPort(address);
      const connection = await connect({ hostname, port }, { signal });
      if (!signal.aborted && leadsTo(this.#listener, connection)) {
        // Each connection would open another one.
        this.#switchTo(undefined);
        this.#options.logger.error(
          "the service address is the forwarded port: listen on another port",
          { address },
        );
      }
      return connection;
    } catch (error) {
      if (signal.aborted) return undefined;
      this.#warn("cannot connect to the leader's service", { address, error: error as Error });
    }
  }

  /** Thousands of connections can have the same problem. */
  #warn(message: string, fields: Fields): void {
    const now = monotonicNow();
    if (now - (this.#warnedAt.get(message) ?? -Infinity) < WARNING_INTERVAL_MS) return;
    this.#warnedAt.set(message, now);
    this.#options.logger.warn(message, fields);
  }
}

function leadsTo({ addr }: Deno.TcpListener, { localAddr, remoteAddr }: Deno.TcpConn): boolean {
  if (remoteAddr.port !== addr.port) return false;
  if (!isWildcard(addr.hostname)) return remoteAddr.hostname === addr.hostname;
  return remoteAddr.hostname === localAddr.hostname || isLoopback(remoteAddr.hostname);
}

interface Side {
  readonly connection: Deno.TcpConn;
  failure?: unknown;
}

/** After a failure or an abort, the peers get a reset, so that they do not take a part of a message for all of it. */
async function copyBoth(
  client: Deno.TcpConn,
  service: Deno.TcpConn,
  signal: AbortSignal,
): Promise<void> {
  const sides: [Side, Side] = [{ connection: client }, { connection: service }];
  const copied = Promise.all([copy(sides[0], sides[1]), copy(sides[1], sides[0])]);
  await abortable(copied, signal).catch(() => {
    for (const { connection, failure } of sides) if (!failure) resetConnection(connection);
  });
}

/** Copies one direction including its end, while the other may continue. A slow receiver slows down the sender. */
async function copy(from: Side, to: Side): Promise<void> {
  to.connection.setNoDelay(true);
  to.connection.setKeepAlive(true);
  const buffer = new Uint8Array(BUFFER_BYTES);
  while (true) {
    const count = await read(from, buffer);
    try {
      if (count === null) return await to.connection.closeWrite();
      await writeAll(to.connection, buffer.subarray(0, count));
    } catch (error) {
      to.failure = error;
      return; // The receiver has closed, but its last reply may still be on the way in the other direction.
    }
  }
}

async function read(side: Side, buffer: Uint8Array): Promise<number | null> {
  const count = await side.connection.read(buffer).catch((error) => {
    side.failure = error;
    throw error;
  });
  if (count !== null) return count;
  // The kernel reports a reset only once. If a write got it, the read sees a normal end.
  await setImmediate();
  if (side.failure instanceof Deno.errors.ConnectionReset) throw side.failure;
  return null;
}
