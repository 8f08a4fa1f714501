import assert from "node:assert/strict";
import { abandonAfter } from "../../../src/base/async/abortable.ts";
import { isSilence } from "../../../src/net/connect.ts";
import { connectTls, type TlsClientSettings } from "../../../src/net/tls/connect.ts";
import {
  CHECKS_CLIENT_CERTIFICATES,
  closedInHandshake,
  explainTlsError,
} from "../../../src/net/tls/errors.ts";
import { describeError } from "../../../src/base/log/logger.ts";
import { systemErrorCode } from "../../../src/os/error_code.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { parseCertificate, readCredentials } from "../../../src/net/tls/files.ts";
import { type Accepted, listen, type TlsServerSettings } from "../../../src/net/listen.ts";
import {
  type Certificate,
  type CertificateOptions,
  createAuthority,
  createCertificate,
  openssl,
} from "../../support/certificates.ts";
import { freePort } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { TestDirectory } from "../../support/test_directory.ts";

/** Returns what it receives. */
function startEcho(tls?: Partial<TlsServerSettings>) {
  const events: string[] = [];
  const listener = listen(
    { hostname: "127.0.0.1", port: 0 },
    {
      tls: tls && { requiresClientCertificate: false, ...tls },
      logger: { warn: (message) => events.push(message) },
    },
  );
  const echo = async (client: Accepted) => {
    const { socket, subject } = await client.open();
    if (subject !== undefined) events.push(subject);
    if (tls === undefined) await socket.write(new TextEncoder().encode("HTTP/1.1 400 Bad\r\n\r\n"));
    const buffer = new Uint8Array(65_536);
    for (let count; (count = await socket.read(buffer)) !== null;) {
      for (let at = 0; at < count;) at += await socket.write(buffer.subarray(at, count));
    }
  };
  const accepting = (async () => {
    while (true) {
      const client = await listener.accept();
      echo(client).finally(() => client.close()).catch((error) => events.push(error.message));
    }
  })().catch(() => {});
  return {
    events,
    port: listener.addr.port,
    async visit(settings: TlsClientSettings, { serverName = "localhost", length = 10 } = {}) {
      const server = { address: "127.0.0.1", port: listener.addr.port, serverName };
      const socket = await connectTls(server, { ...settings, signal: AbortSignal.timeout(30_000) });
      const sent = new Uint8Array(length).map((_, index) => index % 251);
      const received = new Uint8Array(length);
      const receive = async () => {
        for (let at = 0; at < length;) {
          at += await socket.read(received.subarray(at)) ?? assert.fail("closed");
        }
      };
      await Promise.all([socket.write(sent), receive()]).finally(() => socket.close());
      assert.deepEqual(received, sent);
    },
    async [Symbol.asyncDispose]() {
      listener.close();
      await accepting;
    },
  };
}

interface Pki {
  caFile: string;
  path(name: string): string;
  issue(name: string, options?: CertificateOptions): Promise<Certificate>;
}

// Deno 2.6 cannot cancel a write, which keeps its socket open: see StuckWrites.
const SANITIZERS = Deno.version.deno.startsWith("2.6.")
  ? { sanitizeOps: false, sanitizeResources: false }
  : {};

function test(name: string, run: (pki: Pki) => Promise<void>): void {
  Deno.test(name, SANITIZERS, async () => {
    await using directory = await TestDirectory.create();
    const path = (name: string) => directory.path(name);
    const issuer = await createAuthority(path("ca"));
    const issue: Pki["issue"] = (name, more) => createCertificate(path(name), { issuer, ...more });
    await run({ caFile: issuer.certFile, path, issue });
  });
}

async function withChain(certificate: Certificate, { certFile }: Certificate) {
  await Deno.writeFile(certificate.certFile, await Deno.readFile(certFile), { append: true });
  return certificate;
}

/** Certificates that name the trusted CA as their issuer, but that it has not signed. */
async function lookalikes({ issue, path }: Pki): Promise<Certificate[]> {
  const issuer = await issue("namesake", { issuer: undefined, commonName: "ca" });
  const old = await issue("old", { issuer, commonName: "old" });
  // Without extensions, OpenSSL before 3.2 writes version 1.
  await openssl(
    ...["x509", "-req", "-in", path("old.csr"), "-out", old.certFile],
    ...["-CA", issuer.certFile, "-CAkey", issuer.keyFile],
  );
  const leaf = await issue("leaf", { commonName: "leaf" });
  return [
    await issue("direct", { issuer }),
    await withChain(await issue("below-old", { issuer: old }), old),
    await withChain(await issue("beside-old", { issuer }), old),
    await withChain(await withChain(await issue("below-leaf", { issuer: leaf }), leaf), old),
  ];
}

test("a server can reply after its client has finished sending", async ({ caFile, issue }) => {
  const tls = { ...await issue("server"), requiresClientCertificate: false };
  const listener = listen({ hostname: "127.0.0.1", port: 0 }, { tls, logger: console });
  using stack = new DisposableStack();
  stack.defer(listener.close);
  const tcp = await Deno.connect(listener.addr as Deno.ConnectOptions);
  using client = await Deno.startTls(tcp, {
    hostname: "localhost",
    caCerts: [await Deno.readTextFile(caFile)],
  });
  const accepted = await listener.accept();
  stack.defer(accepted.close);
  const [{ socket }] = await Promise.all([accepted.open(), client.handshake()]);
  await client.closeWrite();
  assert.equal(await socket.read(new Uint8Array(1)), null);
  for (const length of [1, 2]) {
    await socket.write(new Uint8Array(length));
    assert.equal(await client.read(new Uint8Array(10)), length);
  }
});

test("TLS carries 4 MB in both directions, and verifies names and addresses", async ({ caFile, issue }) => {
  await using server = startEcho(await issue("server", { isRsa: true }));
  await server.visit({ caFile }, { length: 4_000_000 });
  for (const serverName of ["127.0.0.1", "0::1"]) await server.visit({ caFile }, { serverName });
  for (const serverName of ["other", "127.0.0.2"]) {
    await assert.rejects(server.visit({ caFile }, { serverName }), {
      kind: "wrong-name",
      message: /is for localhost, 127.0.0.1, ::1, not for/,
    });
    await server.visit({ caFile, verifiesHostName: false }, { serverName });
  }
  await assert.rejects(server.visit({}), { kind: "unknown-ca" });
});

test("a client accepts a common name, an intermediate CA and a configured self-signed certificate", async ({ caFile, issue }) => {
  const issuer = await issue("middle", { isAuthority: true, commonName: "middle" });
  await using chained = startEcho(await withChain(await issue("a", { issuer, names: [] }), issuer));
  await chained.visit({ caFile });
  const own = await issue("own", { issuer: undefined });
  await using server = startEcho(own);
  for (const settings of [{}, { caFile }]) {
    await assert.rejects(server.visit(settings), /add it to the ca-file/);
  }
  const visit = server.visit({ caFile: own.certFile });
  await (CHECKS_CLIENT_CERTIFICATES ? visit : assert.rejects(visit, /CA:FALSE/));
});

test("a client rejects lookalikes, expired certificates, other fingerprints and plain ports", async (pki) => {
  const { caFile, issue } = pki;
  for (const certificate of await lookalikes(pki)) {
    await using server = startEcho(certificate);
    await assert.rejects(server.visit({ caFile }), /certificate/, certificate.certFile);
  }
  await using expired = startEcho(await issue("expired", { days: -1 }));
  await assert.rejects(expired.visit({ caFile }), { kind: "expired" });
  // The runtime has another error for a certificate that was valid once.
  await using aged = startEcho(await issue("aged", { ageDays: 365, days: -1 }));
  await assert.rejects(aged.visit({ caFile }), { kind: "expired" });
  await using plain = startEcho();
  await assert.rejects(plain.visit({ caFile }), { kind: "not-tls" });
  const good = await issue("good");
  await using server = startEcho(good);
  const { fingerprint } = parseCertificate(await Deno.readTextFile(good.certFile));
  await server.visit({ caFile, fingerprint: fingerprint.replaceAll(":", "") });
  await assert.rejects(server.visit({ caFile, fingerprint: "00" }), /not the configured one/);
});

test("a server accepts only clients of its CA, or does not start", async (pki) => {
  const { caFile, issue, path } = pki;
  const tls = { ...await issue("server"), caFile, requiresClientCertificate: true };
  if (!CHECKS_CLIENT_CERTIFICATES) {
    return assert.throws(() => startEcho(tls), /cannot check client/);
  }
  await using server = startEcho(tls);
  const others = [
    {},
    await issue("foreign", { issuer: await createAuthority(path("other")) }),
    await issue("expired", { days: -1 }),
    await issue("own", { issuer: undefined }),
    ...await lookalikes(pki),
    { certFile: path("old.pem"), keyFile: path("old.key") },
  ];
  for (const other of others) await assert.rejects(server.visit({ caFile, ...other }));
  assert.match(server.events.join("\n"), /^.*no certificate\n.*unknown CA.*\n.*expired/);
  const issuer = await issue("middle", { isAuthority: true, commonName: "middle" });
  const client = await withChain(await issue("client", { commonName: "node1", issuer }), issuer);
  await server.visit({ caFile, ...client });
  assert.deepEqual(server.events.filter((it) => it.startsWith("CN=")), ["CN=node1"]);
});

test("a server uses a replaced certificate once its key is there, too", async ({ caFile, issue }) => {
  const [used, next] = [await issue("used"), await issue("next", { names: ["renewed"] })];
  await using server = startEcho(used);
  await Deno.rename(next.certFile, used.certFile);
  await server.visit({ caFile });
  await until(() => server.events.includes("keeping the previous certificate"), Boolean);
  await Deno.rename(next.keyFile, used.keyFile);
  await until(
    () => server.visit({ caFile }, { serverName: "renewed" }).then(() => true, () => false),
    Boolean,
  );
});

test("PEM files work as editors save them, and other formats are named", async ({ issue, path }) => {
  const files = await issue("clean");
  const { cert, key } = readCredentials(files);
  const text = `\ufeffBag Attributes\n${key}\n${cert}`.replaceAll("\n", " \r\n  ");
  const utf16 = new Uint8Array(Uint16Array.from(text, (it) => it.charCodeAt(0)).buffer);
  await Deno.writeFile(path("both"), utf16);
  const saved = readCredentials({ certFile: path("both"), keyFile: path("both") });
  assert.deepEqual([saved.cert, saved.key], [cert, key]);
  const utf8 = new TextEncoder().encode(cert);
  for (const parts of [[utf16, utf8], [utf8, utf16], [utf16.subarray(2)]]) {
    await Deno.writeFile(path("mixed"), Uint8Array.from(parts.flatMap((part) => [...part])));
    assert.throws(
      () => readCredentials({ ...files, certFile: path("mixed") }),
      /save the file as UTF-8/,
    );
  }
  await openssl("pkey", "-in", files.keyFile, "-traditional", "-out", path("sec1"));
  assert.match(readCredentials({ ...files, keyFile: path("sec1") }).key!, /BEGIN EC PRIVATE/);
  await openssl("x509", "-in", files.certFile, "-outform", "der", "-out", path("der"));
  await openssl(
    "pkey",
    "-in",
    files.keyFile,
    "-aes128",
    "-passout",
    "pass:1234",
    "-out",
    path("p"),
  );
  assert.throws(() => readCredentials({ caFile: path("der") }), /no PEM certificate: convert/);
  await Deno.writeTextFile(path("cut"), cert + cert!.replace(/\n.{64}/, ""));
  assert.throws(() => readCredentials({ caFile: path("cut") }), /certificate 2 in .* is damaged/);
  assert.throws(() => readCredentials({ caFile: path("none") }), /none: No such file/);
  assert.throws(() => readCredentials({ ...files, keyFile: path("p") }), /has a password/);
  assert.throws(() => readCredentials({ ...files, keyFile: path("ca.key") }), /is not the key/);
});

test("keys that the runtime cannot use are called unsupported, not damaged", async ({ issue, path }) => {
  const curves = ["P-224", "brainpoolP256r1", ...CHECKS_CLIENT_CERTIFICATES ? [] : ["P-521"]];
  const files = { certFile: path("odd.pem"), keyFile: path("odd.key") };
  for (
    const kind of [
      "rsa-pss",
      "rsa:1024",
      "ed448",
      ...curves.map((name) => `ec -pkeyopt ec_paramgen_curve:${name}`),
    ]
  ) {
    await openssl(
      ...`req -x509 -nodes -subj /CN=a -newkey ${kind}`.split(" "),
      "-keyout",
      files.keyFile,
      "-out",
      files.certFile,
    );
    assert.throws(() => readCredentials(files), /is unsupported by .*: use RSA/, kind);
  }
  const { certFile, keyFile } = await issue("cut");
  await Deno.writeTextFile(keyFile, (await Deno.readTextFile(keyFile)).replace(/\n.{64}/, ""));
  assert.throws(() => readCredentials({ certFile, keyFile }), /is damaged/);
});

test("TLS tells a closed port from a missing host", async ({ caFile }) => {
  const address = { address: "127.0.0.1", port: freePort(), serverName: "localhost" };
  const failWith = (error: Error) =>
    connectTls(address, {
      caFile,
      openTcp: () => Promise.reject(error),
      signal: AbortSignal.timeout(30_000),
    });
  const { ConnectionRefused } = Deno.errors;
  await assert.rejects(failWith(new ConnectionRefused()), ConnectionRefused);
  await assert.rejects(failWith(new Error("No route to host (os error 113)")), isSilence);
});

test("TLS stops a writer whose peer does not read, in both directions", async ({ caFile, issue }) => {
  await using server = startEcho(await issue("server"));
  const address = { address: "127.0.0.1", port: server.port, serverName: "localhost" };
  const socket = await connectTls(address, { caFile, signal: AbortSignal.timeout(30_000) });
  const megabyte = new Uint8Array(1_000_000);
  const writing = async () => {
    for (let count = 0; count < 100; count++) {
      await abandonAfter(() => socket.write(megabyte), { act: "Writing", timeoutMs: 500 });
    }
  };
  await assert.rejects(writing().finally(() => socket.close()), { name: "TimeoutError" });
});

test("a signature with RSA-PSS is accepted", async ({ issue, path }) => {
  const issuer = await issue("rsa", { issuer: undefined, isRsa: true, commonName: "rsa" });
  const own = await issue("own");
  await openssl(
    ...["x509", "-req", "-in", path("own.csr"), "-extfile", path("own.ext"), "-out", own.certFile],
    ...["-CA", issuer.certFile, "-CAkey", issuer.keyFile],
    ...["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"],
  );
  await using server = startEcho(own);
  await server.visit({ caFile: issuer.certFile });
});

test("a server rejects the resumed session of a rejected client, or does not start", async ({ caFile, issue }) => {
  const tls = { ...await issue("server"), caFile, requiresClientCertificate: true };
  if (!CHECKS_CLIENT_CERTIFICATES) {
    return assert.throws(() => startEcho(tls), /cannot check client/);
  }
  await using server = startEcho(tls);
  const { certFile, keyFile } = await issue("expired", { days: -1 });
  const options = ["-tls1_2", "-reconnect", "-cert", certFile, "-key", keyFile];
  // Fails if the server closes the connection first.
  await openssl("s_client", "-connect", `127.0.0.1:${server.port}`, ...options).catch(() => {});
  await until(() => server.events.join(), (text) => text.includes("expired"));
  assert.doesNotMatch(server.events.join(), /CN=/);
});

for (const end of ["close", "reset"] as const) {
  test(`a write after the server's ${end} names the loss of the connection`, async (pki) => {
    const tls = { ...await pki.issue("server"), requiresClientCertificate: false };
    const listener = listen({ hostname: "127.0.0.1", port: 0 }, { tls, logger: { warn() {} } });
    using stack = new DisposableStack();
    stack.defer(() => listener.close());
    const server = { address: "127.0.0.1", port: listener.addr.port, serverName: "localhost" };
    const [socket, client] = await Promise.all([
      connectTls(server, { caFile: pki.caFile, signal: testTimeout() }),
      listener.accept().then((client) => client.open().then(() => client)),
    ]);
    stack.defer(() => socket.close());
    if (end === "reset") client.reset();
    client.close();
    const write = () => socket.write(new Uint8Array(65_536)).then(() => undefined, describeError);
    const message = await until(write, (message) => message !== undefined);
    assert.match(message!, /broken pipe|connection (?:reset|broke)|closed connection/i);
  });
}

test("the names of Deno 2.6 for a failed write are translated", () => {
  const failure = (code: string) =>
    Object.assign(new Error(`write ${code}`), { code, syscall: "write" });
  const brokenPipe = explainTlsError(failure("EBADF"));
  assert.equal(describeError(brokenPipe), "Broken pipe: the peer has closed the connection");
  assert.equal(systemErrorCode(brokenPipe), "EPIPE");
  const unknown = explainTlsError(failure("UNKNOWN"));
  assert.equal(describeError(unknown), "The connection broke during a write");
  const inHandshake = explainTlsError(failure("EBADF"), { isHandshake: true });
  assert.equal(describeError(inHandshake), closedInHandshake().message);
  return Promise.resolve();
});
