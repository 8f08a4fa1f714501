// What servers need on Deno 2.6, which the compiled binary may contain.
import { connectTcp } from "../connect.ts";
import type { Credentials } from "./files.ts";
import type { ByteSocket } from "./socket.ts";
import { writeAll } from "../../base/bytes.ts";

const MAX_STUCK_PER_ADDRESS = 64;
const COPY_BYTES = 32 * 1024;

/**
 * Closing does not cancel a write, so a client that does not read would keep its file descriptor in use. Such a write
 * is aborted. It is also counted, because the search for its descriptor can pause among many connections.
 */
export class StuckWrites {
  readonly #counts = new Map<string, number>();

  /** Whether this address must get no more connections. */
  isExceededBy(address: string): boolean {
    return (this.#counts.get(address) ?? 0) >= MAX_STUCK_PER_ADDRESS;
  }

  track(socket: ByteSocket, address: string, abortWrite: () => void): ByteSocket {
    let writing: Promise<number> | undefined;
    return {
      ...socket,
      write: (bytes) => writing = socket.write(bytes).finally(() => writing = undefined),
      close: () => {
        socket.close();
        if (writing === undefined) return;
        abortWrite();
        this.#add(address, 1);
        // The writer gets the error.
        writing.finally(() => this.#add(address, -1)).catch(() => {});
        writing = undefined;
      },
    };
  }

  #add(address: string, change: number): void {
    const count = (this.#counts.get(address) ?? 0) + change;
    if (count === 0) this.#counts.delete(address);
    else this.#counts.set(address, count);
  }
}

/**
 * Decrypts connections by relaying them to a listener on the loopback interface. Deno 2.6 cannot start TLS on an
 * accepted connection, and one from Deno.listenTls cannot be closed while its client delays the handshake.
 */
export class TlsRelay {
  #current: { credentials: Credentials; listener: Deno.TlsListener } | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `first` was already read from the client. Closing the client ends the handshake. */
  async open(client: ByteSocket, first: Uint8Array, credentials: Credentials): Promise<ByteSocket> {
    const connecting = this.#queue.then(() => this.#connect(credentials));
    // A failure belongs to this client, not to the next one.
    this.#queue = connecting.catch(() => {});
    const [plain, tls] = await connecting;
    let failure: unknown;
    const sent = copy(plain, client, { onFailure: (error) => failure = error });
    // Closing fails if the socket is closed already.
    Promise.all([sent, copy(client, plain, { first })]).finally(() => plain.close()).catch(
      () => {},
    );
    const close = () => {
      tls[Symbol.dispose]();
      client.close();
    };
    await tls.handshake().catch((error) => {
      close();
      throw error;
    });
    return {
      read: (into) => tls.read(into),
      write: (bytes) => failure === undefined ? tls.write(bytes) : Promise.reject(failure),
      closeWrite: () => tls.closeWrite().then(() => sent),
      close,
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#current?.listener.close();
  }

  async #connect(credentials: Credentials): Promise<[Deno.TcpConn, Deno.TlsConn]> {
    if (this.#isClosed) throw new Deno.errors.BadResource("The listener is closed");
    if (this.#current?.credentials !== credentials) {
      const { cert = "", key = "" } = credentials;
      const listener = Deno.listenTls({ hostname: "127.0.0.1", port: 0, cert, key });
      this.#current?.listener.close();
      this.#current = { credentials, listener };
    }
    const { listener } = this.#current;
    using stack = new DisposableStack();
    const { hostname, port } = listener.addr;
    const plain = stack.use(
      await connectTcp({ hostname, port, signal: AbortSignal.timeout(5000) }),
    );
    while (true) {
      const tls = await listener.accept();
      if (tls.remoteAddr.hostname === hostname && tls.remoteAddr.port === plain.localAddr.port) {
        stack.move();
        return [plain, tls];
      }
      tls.close(); // another process of this host
    }
  }
}

/** Reads to the end even if the target has gone, so that no write to the source stays blocked. */
async function copy(
  from: ByteSocket,
  to: ByteSocket,
  { first, onFailure }: { first?: Uint8Array; onFailure?: (error: unknown) => void },
): Promise<void> {
  const buffer = new Uint8Array(COPY_BYTES);
  const send = (bytes: Uint8Array) => writeAll(to, bytes).catch((error) => onFailure?.(error));
  if (first !== undefined) await send(first);
  for (let count; (count = await from.read(buffer).catch(() => null)) !== null;) {
    await send(buffer.subarray(0, count));
  }
  // The receiver may have closed its socket.
  await to.closeWrite().catch(() => {});
}
