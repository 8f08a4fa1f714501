import type { Server } from "./connect_string.ts";
import { RefusedError } from "./errors.ts";
import { concatenate, writeAll } from "../../base/bytes.ts";
import { connectTcpEagerly } from "../../net/connect.ts";
import { resolve } from "../../net/name_lookup.ts";
import { abortable } from "../../base/async/abortable.ts";
import { abortAfter } from "../../base/async/time_limit.ts";

/** An open byte stream to a server. */
export interface Socket {
  /**
   * Reads into the buffer; returns the number of bytes, or null at the end of the stream. Rejects
   * after `close()`.
   */
  read(into: Uint8Array): Promise<number | null>;
  /** Writes a part of the bytes and returns their number. */
  write(bytes: Uint8Array): Promise<number>;
  /** Ends the stream to the server, which can still reply. */
  closeWrite?(): Promise<void>;
  /** Closes both directions; pending reads and writes reject. */
  close(): void;
}

/**
 * Opens a socket; implement it for TLS. `server.hostname` is the resolved address, `serverName` the
 * configured name.
 */
export type OpenSocket = (
  server: Server,
  options: { serverName: string; signal: AbortSignal },
) => Promise<Socket>;

/** Finds out why a server closed a new connection, for example because it expects TLS; never rejects. */
export type ExplainClose = (...target: Parameters<OpenSocket>) => Promise<Error | undefined>;

/** Resolves a host name; called for each attempt, because an ensemble may move (ZOOKEEPER-2184). */
export type ResolveHost = (hostname: string) => Promise<readonly string[]>;

/**
 * Opens a plain TCP connection with TCP_NODELAY, because requests are small and each waits for its
 * reply.
 */
export function openTcpSocket(
  { hostname, port }: Server,
  { signal }: Parameters<OpenSocket>[1],
): Promise<Socket> {
  return connectTcpEagerly({ hostname, port, signal });
}

/**
 * All addresses of a host, in the order of the system's resolver. `Deno.connect` alone would try
 * only the first, and fail if a server that is reachable by IPv4 has a broken IPv6 route.
 */
export const resolveHost: ResolveHost = resolve;

/**
 * Opens a connection to the first address of a server that accepts one. The addresses
 * share the timeout, because one of them may not respond at all.
 */
export async function openServer(
  { hostname, port }: Server,
  { timeoutMs, signal, openSocket = openTcpSocket, resolve = resolveHost }: {
    timeoutMs: number;
    signal: AbortSignal;
    openSocket?: OpenSocket;
    resolve?: ResolveHost;
  },
): Promise<Socket> {
  let failure: unknown = new Error(`Host ${hostname} has no address`);
  const addresses = await abortable(resolve(hostname), signal);
  const ms = timeoutMs / addresses.length;
  const reason = new Error(`Host ${hostname} did not respond`);
  for (const address of addresses) {
    try {
      return await abortAfter(
        { ms, reason, signal },
        (signal) => openSocket({ hostname: address, port }, { serverName: hostname, signal }),
      );
    } catch (error) {
      signal.throwIfAborted();
      if (!(failure instanceof RefusedError)) failure = error;
    }
  }
  throw failure;
}

/** Sends frames in order; frames of the same turn of the event loop are sent in one write. */
export class FrameWriter {
  readonly #socket: Socket;
  readonly #onFailure: (error: unknown) => void;
  #waiting: Uint8Array<ArrayBuffer>[] = [];
  #isWriting = false;

  constructor(socket: Socket, onFailure: (error: unknown) => void) {
    this.#socket = socket;
    this.#onFailure = onFailure;
  }

  send(frame: Uint8Array<ArrayBuffer>): void {
    this.#waiting.push(frame);
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writeWaiting().catch(this.#onFailure);
  }

  async #writeWaiting(): Promise<void> {
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const frames = this.#waiting;
      this.#waiting = [];
      await writeAll(this.#socket, frames.length === 1 ? frames[0]! : concatenate(frames));
    }
    this.#isWriting = false;
  }
}
