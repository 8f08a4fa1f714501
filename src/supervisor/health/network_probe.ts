import { abortable } from "../../base/async/abortable.ts";
import { connectTls } from "../../net/tls/connect.ts";
import { type ByteSocket, connectTcp } from "../../net/tls/socket.ts";
import { connectFirst, resolve } from "../../net/connect.ts";
import { type Listener, listenersOf, listListeners } from "../../net/listeners.ts";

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

const MAX_LINE_LENGTH = 64 * 1024;

/** Succeeds if the port accepts a connection. */
export async function probeTcp(target: PortTarget, options: NetworkProbeOptions): Promise<void> {
  (await open(target, options)).close();
}

/**
 * Succeeds with a status of 200 to 299; the rest of the response is not read. Does not use `fetch`, which would
 * use a proxy from the environment.
 */
export async function probeHttp(target: UrlTarget, options: NetworkProbeOptions): Promise<void> {
  const { signal } = options;
  const connection = await open(target, options);
  using _ = closedBy(connection, signal);
  try {
    await writeAll(connection, requestBytes(new URL(target.url)));
    requireSuccess(await readStatusLine(connection));
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}

/** The port to which a check connects. */
export function portOf(target: PortTarget | UrlTarget): PortTarget {
  if (target.kind === "tcp") return target;
  const { hostname, port, protocol } = new URL(target.url);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  return { kind: "tcp", host, port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

async function open(
  target: PortTarget | UrlTarget,
  { foreignListeners = [], signal }: NetworkProbeOptions,
): Promise<ByteSocket> {
  const { host, port, virtualIps = [] } = portOf(target);
  const addresses = [...await abortable(resolve(host), signal), ...virtualIps];
  const listeners = foreignListeners.length > 0 ? listListeners(port) : [];
  const isForeign = ({ inode }: Listener) => foreignListeners.some((old) => old.inode === inode);
  return await connectFirst<ByteSocket>(addresses, async (address, signal) => {
    if (listeners.length > 0 && listenersOf(address, listeners).some(isForeign)) {
      throw new Error(
        `Port ${port} belongs to a process that had it before the command started; ` +
          `find it with ss -ltnp sport = ${port} and stop it`,
      );
    }
    return target.kind === "http" && target.url.startsWith("https:")
      ? await connectTls({ address, port, serverName: host }, { caFile: target.caFile, signal })
      : await connectTcp({ hostname: address, port, signal });
  }, { signal });
}

/** Closes the connection at the end of its scope, or as soon as the signal aborts. */
function closedBy(connection: ByteSocket, signal: AbortSignal): Disposable {
  let isOpen = true;
  const close = () => {
    if (isOpen) connection.close();
    isOpen = false;
  };
  signal.addEventListener("abort", close, { once: true });
  if (signal.aborted) close();
  return {
    [Symbol.dispose]() {
      signal.removeEventListener("abort", close);
      close();
    },
  };
}

function requestBytes(target: URL): Uint8Array {
  const lines = [
    `GET ${target.pathname}${target.search} HTTP/1.1`,
    `host: ${target.host}`,
    "user-agent: masterd",
    "accept: */*",
    "connection: close",
    "",
    "",
  ];
  return new TextEncoder().encode(lines.join("\r\n"));
}

async function writeAll(connection: ByteSocket, bytes: Uint8Array): Promise<void> {
  let written = 0;
  while (written < bytes.length) written += await connection.write(bytes.subarray(written));
}

async function readStatusLine(connection: ByteSocket): Promise<string> {
  const decoder = new TextDecoder();
  const chunk = new Uint8Array(4096);
  let text = "";
  while (!text.includes("\r\n") && text.length < MAX_LINE_LENGTH) {
    const count = await connection.read(chunk);
    if (count === null) break;
    text += decoder.decode(chunk.subarray(0, count), { stream: true });
  }
  return text.split("\r\n", 1)[0]!;
}

function requireSuccess(statusLine: string): void {
  const status = /^HTTP\/1\.[01] (\d{3})(?: |$)/.exec(statusLine)?.[1];
  if (status === undefined) throw new Error("The response is not HTTP");
  if (!status.startsWith("2")) throw new Error(`The response is ${status}`);
}
