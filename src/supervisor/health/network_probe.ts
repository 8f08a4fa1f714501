import { abortable } from "../../base/async/abortable.ts";
import { connectTls } from "../../net/tls/connect.ts";
import type { ByteSocket } from "../../net/tls/socket.ts";
import { connectFirst, connectTcp } from "../../net/connect.ts";
import { resolve } from "../../net/name_lookup.ts";
import { type Listener, listenersOf, listListeners } from "../../net/listeners.ts";
import { knockFromLoopback } from "../../net/loopback_knock.ts";
import { ProtocolError, readStatus } from "../../net/http/client/answer.ts";
import { Connection } from "../../net/http/client/connection.ts";
import { encodeHead } from "../../net/http/client/request.ts";

export interface PortTarget {
  readonly kind: "tcp";
  readonly host: string;
  readonly port: number;
  /** Addresses on which the command may listen instead. */
  readonly virtualIps?: readonly string[];
}

export interface UrlTarget {
  readonly kind: "http";
  readonly url: string;
  /** The trusted certificates; by default, the CAs of the host. */
  readonly caFile?: string;
}

export interface NetworkProbeOptions {
  /** Sockets of other processes, whose answers say nothing about the command. */
  foreignListeners?: readonly Listener[];
  signal: AbortSignal;
}

/** A program that listens on all addresses must not get a connection for each of hundreds. */
const MAX_ATTEMPTS_AT_ONCE = 10;
const HEADERS = { "user-agent": "masterd", "accept": "*/*" };

/**
 * Succeeds if the port accepts a connection. MariaDB and MySQL block a client after 100 connections without a login,
 * except the loopback address, so that is the source wherever it works.
 */
export async function probeTcp(target: PortTarget, options: NetworkProbeOptions): Promise<void> {
  const { port } = target;
  const connection = await open(target, options, async (address, signal) => {
    if (await knockFromLoopback({ address, port }, { signal })) return { close() {} };
    return await connectTcp({ hostname: address, port, signal });
  });
  connection.close();
}

/**
 * Succeeds with a status of 200 to 299; the rest of the response is not read. Does not use `fetch`, which would
 * use a proxy from the environment.
 */
export async function probeHttp(target: UrlTarget, options: NetworkProbeOptions): Promise<void> {
  const { signal } = options;
  const { host, port } = portOf(target);
  const socket = await open<ByteSocket>(
    target,
    options,
    (address, signal) =>
      target.url.startsWith("https:")
        ? connectTls({ address, port, serverName: host }, { caFile: target.caFile, signal })
        : connectTcp({ hostname: address, port, signal }),
  );
  const connection = new Connection(socket, { signal, progressed() {} });
  try {
    await connection.write(
      encodeHead({ method: "GET", url: new URL(target.url), headers: HEADERS }),
    );
    const status = await readStatus(connection);
    if (status < 200 || status > 299) throw new Error(`The response is ${status}`);
  } catch (error) {
    signal.throwIfAborted();
    throw error instanceof ProtocolError ? new Error("The response is not HTTP") : error;
  } finally {
    connection.close();
  }
}

/** The port to which a check connects. */
export function portOf(target: PortTarget | UrlTarget): PortTarget {
  if (target.kind === "tcp") return target;
  const { hostname, port, protocol } = new URL(target.url);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  return { kind: "tcp", host, port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

async function open<Socket extends { close(): void }>(
  target: PortTarget | UrlTarget,
  { foreignListeners = [], signal }: NetworkProbeOptions,
  connect: (address: string, signal: AbortSignal) => Promise<Socket>,
): Promise<Socket> {
  const { host, port, virtualIps = [] } = portOf(target);
  const addresses = [...await abortable(resolve(host), signal), ...virtualIps];
  const listeners = foreignListeners.length > 0 ? listListeners(port) : [];
  const isForeign = ({ inode }: Listener) => foreignListeners.some((old) => old.inode === inode);
  const attempt = async (address: string, signal: AbortSignal): Promise<Socket> => {
    if (listeners.length > 0 && listenersOf(address, listeners).some(isForeign)) {
      throw new Error(
        `Port ${port} belongs to a process that had it before the command started; ` +
          `find it with ss -ltnp sport = ${port} and stop it`,
      );
    }
    return await connect(address, signal);
  };
  const errors: unknown[] = [];
  do {
    try {
      return await connectFirst(addresses.splice(0, MAX_ATTEMPTS_AT_ONCE), attempt, { signal });
    } catch (error) {
      signal.throwIfAborted();
      errors.push(error);
    }
  } while (addresses.length > 0);
  throw errors[0];
}
