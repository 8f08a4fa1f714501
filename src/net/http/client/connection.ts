import { abandonAfter, abortable } from "../../../base/async/abortable.ts";
import { connectTls, type TlsClientSettings } from "../../tls/connect.ts";
import { TlsError } from "../../tls/errors.ts";
import type { ByteSocket } from "../../tls/socket.ts";
import type { ProgressWatch } from "./progress_watch.ts";
import { connectTcp } from "../../connect.ts";
import { resolve } from "../../name_lookup.ts";

// Masters send each other small requests all the time, and their buffers stay until a full garbage collection.
const FIRST_READ_BYTES = 4096;
const MAX_READ_BYTES = 65_536;
// A write to node:tls shows no progress until it is complete.
const WRITE_BYTES = 262_144;

type Watch = Pick<ProgressWatch, "signal" | "progressed">;

/** A TCP or TLS connection to a server. Reports progress to the watch and closes when that aborts. */
export class Connection {
  readonly #socket: ByteSocket;
  readonly #watch: Watch;
  #buffer = new Uint8Array(FIRST_READ_BYTES);
  #unread = this.#buffer.subarray(0, 0);
  #isClosed = false;

  constructor(socket: ByteSocket, watch: Watch) {
    this.#socket = socket;
    this.#watch = watch;
    watch.signal.addEventListener("abort", this.close);
    if (watch.signal.aborted) this.close();
  }

  /** Received bytes, valid until the next call; null at the end of the stream. */
  async peek(): Promise<Uint8Array | null> {
    while (this.#unread.length === 0) {
      const count = await this.#socket.read(this.#buffer);
      if (count === null) return null;
      this.#watch.progressed();
      this.#unread = this.#buffer.subarray(0, count);
      if (count === this.#buffer.length && count < MAX_READ_BYTES) {
        this.#buffer = new Uint8Array(2 * count);
      }
    }
    return this.#unread;
  }

  /** Removes this number of bytes from the result of `peek`. */
  take(count: number): void {
    this.#unread = this.#unread.subarray(count);
  }

  /** Writes all bytes. */
  async write(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      at += await this.#socket.write(bytes.subarray(at, at + WRITE_BYTES));
      this.#watch.progressed();
    }
  }

  readonly close = (): void => {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#watch.signal.removeEventListener("abort", this.close);
    this.#socket.close();
  };
}

/**
 * Connects to the server of a URL. Tries its addresses in turn; they share the timeout, so that an address
 * that drops packets does not prevent the use of the others.
 */
export async function openConnection(
  url: URL,
  watch: ProgressWatch,
  { tls, address: chosen }: { tls?: TlsClientSettings; address?: string } = {},
): Promise<Connection> {
  const hostname = url.hostname.replace(/^\[(.*)\]$/, "$1");
  const isSecure = url.protocol === "https:";
  const port = Number(url.port || (isSecure ? 443 : 80));
  const addresses = await abortable(resolve(chosen ?? hostname), watch.signal);
  const timeoutMs = watch.timeoutMs / addresses.length;
  let failure: unknown;
  for (const address of addresses) {
    watch.progressed();
    try {
      const connect = (signal: AbortSignal) =>
        isSecure
          ? connectTls({ address, port, serverName: hostname }, { ...tls, signal })
          : connectTcp({ hostname: address, port, signal });
      const act = `Connecting to ${address}`;
      const socket = await connectWithin(connect, { act, timeoutMs, signal: watch.signal });
      watch.progressed();
      return new Connection(socket, watch);
    } catch (error) {
      watch.signal.throwIfAborted();
      // A wrong certificate explains more than another address without a server.
      if (!(failure instanceof TlsError)) failure = error;
    }
  }
  throw failure;
}

async function connectWithin(
  connect: (signal: AbortSignal) => Promise<ByteSocket>,
  limit: { act: string; timeoutMs: number; signal: AbortSignal },
): Promise<ByteSocket> {
  let opened: ByteSocket | undefined;
  try {
    return await abandonAfter(async (signal) => {
      const socket = await connect(signal);
      if (signal.aborted) socket.close();
      else opened = socket;
      return socket;
    }, limit);
  } catch (error) {
    // If the limit ended after the socket was opened, its result is lost.
    opened?.close();
    throw error;
  }
}
