import process from "node:process";
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import type { Logger } from "../../log/logger.ts";
import {
  CHECKS_CLIENT_CERTIFICATES,
  closedInHandshake,
  explainTlsError,
  RUNTIME_ADVICE,
  TlsError,
} from "./errors.ts";
import { type Credentials, readCredentials, type TlsFiles } from "./files.ts";
import { type PeerRules, verifyPeer } from "./peer.ts";
import { type ByteSocket, NodeSocket } from "./socket.ts";

const RELOAD_INTERVAL_MS = 1000;
const READ_BYTES = 16 * 1024;

export interface TlsServerSettings extends TlsFiles, Pick<PeerRules, "fingerprint"> {
  readonly requiresClientCertificate: boolean;
}

/** A connection before its handshake, so that limits can be applied to it at no cost. */
export interface Accepted {
  readonly remoteAddr: Deno.NetAddr;
  /**
   * Performs the handshake; the caller limits its duration with `close`. `subject` is that of the
   * client's certificate, such as `CN=node1,O=Example`.
   * @throws {TlsError} or the error of the network; the caller closes the connection
   */
  open(): Promise<{ socket: ByteSocket; subject?: string }>;
  /** Can be called at any time, and repeatedly. */
  close(): void;
}

export interface Listener {
  readonly addr: Deno.NetAddr;
  accept(): Promise<Accepted>;
  close(): void;
}

/**
 * Binds a port, with TLS if there are settings. New connections use replaced files without a restart.
 * @throws {TlsError} or the errors of Deno.listen
 */
export function listen(
  address: Deno.ListenOptions,
  { tls, logger }: { tls?: TlsServerSettings; logger: Pick<Logger, "warn"> },
): Listener {
  if (tls === undefined) return listenTcp(address, (socket) => Promise.resolve({ socket }));
  checkServerSettings(tls);
  const credentials = () =>
    readCredentials(tls, (error) => logger.warn("keeping the previous certificate", { error }));
  credentials();
  return CHECKS_CLIENT_CERTIFICATES
    ? listenTcp(address, (socket) => handshake(socket, credentials(), tls))
    : listenOnOldRuntime(address, credentials);
}

/** @throws {TlsError} if no server can run with these settings */
export function checkServerSettings(tls: TlsServerSettings): void {
  if (tls.certFile === undefined) throw new TlsError("files", "a server needs a cert-file");
  if (!tls.requiresClientCertificate) return;
  // The CAs of the host sign certificates for everyone.
  if (tls.caFile === undefined) throw new TlsError("files", "client certificates need a ca-file");
  if (CHECKS_CLIENT_CERTIFICATES) return;
  throw new TlsError(
    "unsupported",
    `this binary (Deno ${Deno.version.deno}) cannot check client certificates: ${RUNTIME_ADVICE}`,
  );
}

type Opened = ReturnType<Accepted["open"]>;

function listenTcp(address: Deno.ListenOptions, open: (socket: Deno.TcpConn) => Opened): Listener {
  const listener = Deno.listen(address);
  return {
    addr: listener.addr,
    close: () => listener.close(),
    async accept() {
      const socket = await listener.accept();
      return accepted(socket, async () => {
        socket.setNoDelay(true);
        return await open(socket);
      });
    },
  };
}

function accepted(connection: Deno.Conn<Deno.NetAddr>, open: () => Opened): Accepted {
  let socket: ByteSocket | undefined;
  return {
    remoteAddr: connection.remoteAddr,
    async open() {
      try {
        const opened = await open();
        socket = opened.socket;
        return opened;
      } catch (error) {
        throw explainTlsError(error, { isHandshake: true });
      }
    },
    close() {
      if (socket instanceof NodeSocket) socket.close();
      connection[Symbol.dispose]();
    },
  };
}

async function handshake(
  tcp: Deno.TcpConn,
  credentials: Credentials,
  { requiresClientCertificate, fingerprint }: TlsServerSettings,
): Opened {
  // A connection that sends nothing gets no TLS state.
  const first = new Uint8Array(1);
  if (await tcp.read(first) === null) throw closedInHandshake();
  // Every TLS handshake starts with this record type.
  if (first[0] !== 0x16) throw new TlsError("not-tls", "the client does not use TLS");
  const stream = asDuplex(tcp, first);
  const tls = await new Promise<TLSSocket>((resolve, reject) => {
    stream.on("error", reject).on("close", () => setTimeout(reject, 0, closedInHandshake()));
    process.getBuiltinModule("node:tls").createServer({
      ...credentials,
      ca: requiresClientCertificate ? credentials.ca : undefined,
      requestCert: requiresClientCertificate,
      // Rejected below, where the reason is known.
      rejectUnauthorized: false,
    }, resolve).on("tlsClientError", reject).emit("connection", stream);
  });
  const socket = new NodeSocket(tls);
  if (!requiresClientCertificate) return { socket };
  try {
    const peer = tls.getPeerCertificate(true);
    if (peer?.raw === undefined) throw new TlsError("refused", "the client sent no certificate");
    if (!tls.authorized) throw new Error(String(tls.authorizationError));
    verifyPeer(peer, credentials, { fingerprint });
    const parts = Object.entries(peer.subject ?? {}).map(([name, value]) => `${name}=${value}`);
    return { socket, subject: parts.reverse().join() };
  } catch (error) {
    socket.close();
    throw error;
  }
}

function asDuplex(tcp: Deno.TcpConn, first: Uint8Array): Duplex {
  const buffer = new Uint8Array(READ_BYTES);
  const writeAll = async (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length;) at += await tcp.write(bytes.subarray(at));
  };
  const stream: Duplex = new (process.getBuiltinModule("node:stream").Duplex)({
    read() {
      tcp.read(buffer).then((count) => stream.push(count === null ? null : buffer.slice(0, count)))
        .catch((error) => stream.destroy(error));
    },
    write: (bytes, _encoding, done) => void writeAll(bytes).then(() => done(), done),
    final: (done) => void tcp.closeWrite().then(() => done(), done),
    destroy(error, done) {
      tcp[Symbol.dispose]();
      done(error);
    },
  });
  stream.push(first);
  return stream;
}

/** Deno 2.6 cannot start TLS on an accepted connection, so the port is bound again for a new certificate. */
function listenOnOldRuntime(address: Deno.ListenOptions, credentials: () => Credentials): Listener {
  let used = credentials();
  const bind = (port: number) =>
    Deno.listenTls({ ...address, port, cert: used.cert!, key: used.key! });
  let listener: Deno.TlsListener | undefined = bind(address.port ?? 0);
  const { addr } = listener;
  let isClosed = false;
  const unbind = () => {
    listener?.close();
    listener = undefined;
  };
  const timer = setInterval(() => {
    if (credentials() === used) return;
    used = credentials();
    unbind();
  }, RELOAD_INTERVAL_MS);
  return {
    addr,
    close() {
      isClosed = true;
      clearInterval(timer);
      unbind();
    },
    async accept() {
      while (!isClosed) {
        listener ??= bind(addr.port);
        try {
          const socket = await listener.accept();
          return accepted(socket, () => socket.handshake().then(() => ({ socket })));
        } catch (error) {
          if (listener !== undefined) throw error;
        }
      }
      throw new Deno.errors.BadResource("Listener has been closed");
    },
  };
}
