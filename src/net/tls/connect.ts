import process from "node:process";
import { abandonAfter, abortable, isTimeoutError } from "../../base/async/abortable.ts";
import {
  CHECKS_CLIENT_CERTIFICATES,
  closedInHandshake,
  explainTlsError,
  TlsError,
} from "./errors.ts";
import { type Validity, validityOf } from "./expiry.ts";
import { currentCredentials, parseCertificate, type TlsFiles } from "./files.ts";
import { type PeerRules, verifyPeer } from "./peer.ts";
import { type ByteSocket, NodeSocket, plainSocket, TlsTransport } from "./socket.ts";
import { connectTcp } from "../connect.ts";
import { isIPv4, isIPv6 } from "../ip_address.ts";

export interface TlsServerAddress {
  /** The IP address to connect to. */
  address: string;
  port: number;
  /** The name that the certificate must have. */
  serverName: string;
  /** Whether to leave that name out of the handshake. A connection without settings always sends it. */
  omitsName?: boolean;
}

export interface TlsClientSettings extends TlsFiles, Pick<PeerRules, "fingerprint"> {
  /** True by default. Otherwise, everyone with a certificate of the CA can pose as the server. */
  readonly verifiesHostName?: boolean;
}

type ConnectOptions = TlsClientSettings & { signal: AbortSignal; openTcp?: typeof connectTcp };

/**
 * Opens a TLS connection and verifies the server. With TLS 1.3, a server that refuses the certificate of
 * the client does so afterwards: the first read fails or sees the end of the stream.
 * @throws {TlsError} or the error of the network
 */
export async function connectTls(
  server: TlsServerAddress,
  options: ConnectOptions,
): Promise<ByteSocket> {
  const { caFile, certFile, fingerprint, verifiesHostName = true, signal } = options;
  signal.throwIfAborted();
  const isDefault = (caFile ?? certFile ?? fingerprint) === undefined && verifiesHostName;
  try {
    return await (isDefault ? connectWithDeno : connectWithNode)(server, options);
  } catch (error) {
    signal.throwIfAborted();
    const isVague =
      (error as { code?: string } | undefined)?.code === "UNABLE_TO_VERIFY_LEAF_SIGNATURE";
    throw isVague && await findExpiry(server, options) ||
      explainTlsError(error, { isHandshake: true });
  }
}

const serverCertificates = new WeakMap<object, Uint8Array>();

/** The dates of the server's certificate. Undefined for a connection without settings, where Deno hides it. */
export function serverValidity(socket: object): Validity | undefined {
  const raw = serverCertificates.get(socket);
  return raw && validityOf(parseCertificate(raw));
}

/**
 * node:tls of Deno 2.9 has one code for an unknown CA and for wrong dates, and does not show a rejected certificate.
 * Deno's own client names the cause, so it repeats the handshake. That connection carries no data.
 */
async function findExpiry(
  server: TlsServerAddress,
  options: ConnectOptions,
): Promise<TlsError | undefined> {
  const error = await connectWithDeno(server, options).then(
    (socket) => socket.close(),
    explainTlsError,
  );
  options.signal.throwIfAborted();
  return error instanceof TlsError && error.kind === "expired" ? error : undefined;
}

/** Faster, and it follows DENO_CERT, but it can only add a ca-file to the public CAs, and supports no other setting. */
async function connectWithDeno(
  { address, port, serverName }: TlsServerAddress,
  { caFile, signal, openTcp = connectTcp }: ConnectOptions,
): Promise<ByteSocket> {
  const caCerts = (await abortable(currentCredentials({ caFile }), signal)).ca;
  const tcp = await openTcp({ hostname: address, port, signal });
  const socket = await Deno.startTls(tcp, { hostname: serverName, caCerts });
  try {
    await abortable(socket.handshake(), signal);
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

// `rejectUnauthorized: false` with a comparison of fingerprints is no alternative for self-signed
// certificates: Deno 2.6 then accepts a server that has only a copy of the certificate, without its key.
async function connectWithNode(
  { address, port, serverName, omitsName }: TlsServerAddress,
  options: ConnectOptions,
): Promise<ByteSocket> {
  const { fingerprint, verifiesHostName = true, signal } = options;
  const credentials = await abortable(currentCredentials(options), signal);
  // Deno 2.6 supports only its own sockets.
  const tcp = CHECKS_CLIENT_CERTIFICATES
    ? await (options.openTcp ?? connectTcp)({ hostname: address, port, signal })
    : undefined;
  const transport = tcp && new TlsTransport(plainSocket(tcp));
  const tls = process.getBuiltinModule("node:tls").connect({
    socket: transport?.stream,
    host: address,
    port,
    servername: omitsName || isIPv4(serverName) || isIPv6(serverName) ? undefined : serverName,
    ...credentials,
    rejectUnauthorized: true,
    // verifyPeer checks the name.
    checkServerIdentity: () => undefined,
  });
  if (transport === undefined) tls.prependOnceListener("connect", () => tls.setNoDelay(true));
  const socket = new NodeSocket(tls, transport);
  const handshake = new Promise<void>((resolve, reject) => {
    // Deno 2.6 also announces a failed handshake, without a certificate. The error follows.
    tls.once("secureConnect", () => tls.getPeerCertificate()?.raw !== undefined && resolve());
    tls.once("error", reject);
    for (const event of ["end", "close"]) tls.once(event, () => reject(closedInHandshake()));
  });
  try {
    await abortable(transport?.during(handshake) ?? handshake, signal);
    const hostName = verifiesHostName ? serverName : undefined;
    const peer = tls.getPeerCertificate(true);
    serverCertificates.set(socket, peer.raw);
    verifyPeer(peer, credentials, {
      hostName,
      fingerprint,
      side: "server",
    });
    // As on Deno's own sockets, the addresses identify the TCP connection.
    const { hostname, port: localPort } = tcp?.localAddr ??
      { hostname: tls.localAddress, port: tls.localPort };
    const addresses = {
      localAddr: { hostname, port: localPort },
      remoteAddr: { hostname: address, port },
    };
    return Object.assign(socket, hostname === undefined ? {} : addresses);
  } catch (error) {
    // Deno 2.6 never closes a socket that is destroyed during its handshake.
    if (transport === undefined) handshake.finally(() => socket.close()).catch(() => {});
    else socket.close();
    const isRefused = (error as { code?: string } | undefined)?.code === "ECONNREFUSED";
    throw isRefused ? await findNetworkError({ hostname: address, port }, options) : error;
  }
}

/** A refusal takes one round trip, while the kernel searches for a missing host for three seconds. */
const REFUSAL_LIMIT_MS = 500;

/**
 * node:net of Deno 2.6 reports each failure to connect as a refusal, which would prove that the host is up.
 * Deno's own client names the cause, so it repeats the attempt.
 */
async function findNetworkError(
  server: { hostname: string; port: number },
  { signal, openTcp = connectTcp }: ConnectOptions,
): Promise<unknown> {
  try {
    const knock = async (signal: AbortSignal) => (await openTcp({ ...server, signal })).close();
    await abandonAfter(knock, { act: "Connecting", timeoutMs: REFUSAL_LIMIT_MS, signal });
    // The server has started meanwhile.
    return new Deno.errors.ConnectionRefused("Connection refused");
  } catch (error) {
    if (!isTimeoutError(error)) return error;
    return Object.assign(new Error("No route to host"), { code: "EHOSTUNREACH" });
  }
}
