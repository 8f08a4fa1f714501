import {
  type ExplainClose,
  formatServer,
  type OpenSocket,
  openTcpSocket,
  RefusedError,
  type Socket,
  writeAll,
} from "#zookeeper";
import { connectTcpEagerly } from "../../net/connect.ts";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { TlsClientSettings } from "../../net/tls/connect.ts";
import { TlsError } from "../../net/tls/errors.ts";
import { systemErrorCode } from "../../os/error_code.ts";
import { sharedKeyOf } from "./settings.ts";

type Target = Parameters<OpenSocket>;

const MAX_ANSWER_BYTES = 64 * 1024;
const PROBE_LIMIT_MS = 2000;
/** A server without a quorum closes connections, too, and logs each probe. */
const PROBE_INTERVAL_MS = 5000;

/** Probes of such a server would only delay the attempt at the next one. */
const UNREACHABLE = /ConnectionRefused|UNREACH/i;

/** Java ends a handshake with another name, such as db_1. With the shared key, a name selects and proves nothing. */
const JAVA_SERVER_NAME = /^(?:(?!-)[a-z\d-]{1,63}(?<!-)(?:\.(?!$)|$))+$/i;

const PLAIN_PORT = "this port does not use TLS: write the secureClientPort into the quorum, " +
  "or set masterd.zookeeper.tls.enabled: false";
const OPEN_PORT = "it runs without a key: use masterd secure in the installation that runs it, " +
  "or remove masterd.zookeeper.secure";
const TLS_PORT = "this port expects TLS: set masterd.zookeeper.tls.enabled: true, " +
  "or write the clientPort into the quorum; if masterd has secured it, run masterd secure --key-from DIRECTORY";

/** How to reach the servers. */
export interface Transport {
  readonly openSocket: OpenSocket;
  readonly explainClose: ExplainClose;
}

/** Connections with TLS if there are settings. Each one uses the current content of the files. */
export function transport(tls: TlsClientSettings | undefined): Transport {
  const probes = new Map<string, { at: number; reason: Promise<string | undefined> }>();
  const explainClose: ExplainClose = async (...target) => {
    const name = formatServer(target[0]);
    const at = monotonicNow();
    if (at - (probes.get(name)?.at ?? -Infinity) > PROBE_INTERVAL_MS) {
      probes.set(name, { at, reason: findMismatch(target, tls) });
    }
    const reason = await probes.get(name)!.reason;
    return reason === undefined ? undefined : refusal(target, reason);
  };
  if (tls === undefined) return { openSocket: openTcpSocket, explainClose };
  const openSocket: OpenSocket = (...target) =>
    open(target, tls).catch(async (error) => {
      if (
        target[1].signal.aborted || UNREACHABLE.test(`${error?.name} ${systemErrorCode(error)}`)
      ) {
        throw error;
      }
      // The runtimes have many errors for a connection that ends during the handshake.
      if (!(error instanceof TlsError) || error.kind === "closed") {
        throw await explainClose(...target) ?? error;
      }
      if (error.kind === "unknown-ca" && sharedKeyOf(tls)) {
        throw refusal(target, `it has another key than ${sharedKeyOf(tls)}`);
      }
      if (error.kind === "refused") throw refusal(target, clientCertificateAdvice(tls));
      throw refusal(target, error.kind === "not-tls" ? plainPortAdvice(tls) : error.message);
    });
  return { openSocket, explainClose };
}

/** Loads the code and the files for TLS, which would delay the first connection. */
export async function preloadTls(tls: TlsClientSettings): Promise<void> {
  // A connection reports unusable files.
  await Promise.allSettled([
    import("node:tls"),
    import("../../net/tls/connect.ts"),
    import("../../net/tls/files.ts").then(({ currentCredentials }) => currentCredentials(tls)),
  ]);
}

/** Sends a four-letter word, returns what the server sends until it closes the connection, and closes the socket. */
export async function ask(socket: Socket, word: string, signal: AbortSignal): Promise<string> {
  try {
    const sent = writeAll(socket, new TextEncoder().encode(word));
    return await abortable(sent.then(() => readToEnd(socket)), signal);
  } finally {
    socket.close();
  }
}

async function readToEnd(socket: Socket): Promise<string> {
  const decoder = new TextDecoder();
  const chunk = new Uint8Array(4096);
  let text = "";
  for (let length = 0; length <= MAX_ANSWER_BYTES;) {
    const count = await socket.read(chunk).catch((error) => {
      // A server that has not read all of the request resets the connection after its answer.
      if (length > 0 && error instanceof Deno.errors.ConnectionReset) return null;
      throw error;
    });
    if (count === null) return text + decoder.decode();
    length += count;
    text += decoder.decode(chunk.subarray(0, count), { stream: true });
  }
  throw new Error(`its answer is longer than ${MAX_ANSWER_BYTES} bytes`);
}

async function open(target: Target, tls: TlsClientSettings | undefined): Promise<Socket> {
  if (tls === undefined) return await openTcpSocket(...target);
  const [{ hostname: address, port }, { serverName, signal }] = target;
  const { connectTls } = await import("../../net/tls/connect.ts");
  const omitsName = sharedKeyOf(tls) !== undefined || !JAVA_SERVER_NAME.test(serverName);
  return await connectTls(
    { address, port, serverName, omitsName },
    { ...tls, openTcp: connectTcpEagerly, signal },
  );
}

/** A server closes connections of the wrong protocol without a reason, so this tries both. It sends no credentials. */
async function findMismatch(
  target: Target,
  tls: TlsClientSettings | undefined,
): Promise<string | undefined> {
  // A TLS server waits for five bytes before it closes a plain connection.
  const configured = await probe(target, tls, tls === undefined ? "srvr\n" : "srvr");
  if (configured === "answered") return undefined;
  if (tls === undefined) {
    return configured === "closed" && await probe(target, {}) !== "failed" ? TLS_PORT : undefined;
  }
  // With TLS 1.3, a server checks the certificate of the client after the handshake.
  if (configured === "closed") return clientCertificateAdvice(tls);
  return await probe(target, undefined) === "answered" ? plainPortAdvice(tls) : undefined;
}

/** `closed`: after the connection was established; `unverified`: the server uses TLS, but the handshake failed. */
async function probe(
  [server, { serverName, signal }]: Target,
  tls: TlsClientSettings | undefined,
  word = "srvr",
): Promise<"answered" | "closed" | "unverified" | "failed"> {
  try {
    return await abandonAfter(async (signal) => {
      const socket = await open([server, { serverName, signal }], tls);
      // ZooKeeper answers with text even if it has no quorum or does not allow this word.
      const answer = await ask(socket, word, signal).catch(() => "");
      signal.throwIfAborted();
      return /^\w/.test(answer) ? "answered" : "closed";
    }, { act: "Probing", timeoutMs: PROBE_LIMIT_MS, signal });
  } catch (error) {
    const usesTls = error instanceof TlsError &&
      !["closed", "not-tls", "files"].includes(error.kind);
    return usesTls ? "unverified" : "failed";
  }
}

function plainPortAdvice(tls: TlsClientSettings): string {
  return sharedKeyOf(tls) ? OPEN_PORT : PLAIN_PORT;
}

function clientCertificateAdvice({ certFile }: TlsClientSettings): string {
  return certFile === undefined
    ? "it requires a client certificate: set masterd.zookeeper.tls.cert-file and key-file"
    : `it refuses the client certificate ${certFile}: check that it is valid, and that its CA is in ` +
      "the ssl.trustStore of the server, whose log has the reason";
}

function refusal([{ port }, { serverName: hostname }]: Target, reason: string): RefusedError {
  return new RefusedError(
    "transport",
    `Cannot connect to ${formatServer({ hostname, port })}: ${reason}`,
  );
}
