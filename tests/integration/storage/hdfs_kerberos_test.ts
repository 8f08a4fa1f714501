import assert from "node:assert/strict";
import { Acceptor } from "../../../src/auth/kerberos/context.ts";
import type { KerberosLogin } from "../../../src/auth/kerberos/login.ts";
import { Kdc } from "../../support/kdc.ts";
import type { PlainReply } from "../../support/plain_http_server.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { type WebHdfsCall, WebHdfsCluster } from "../../support/webhdfs_server.ts";
import { failureOf, openDirectory, pieces, signal, whole } from "../../support/hdfs_directory.ts";

const NAME = "state-1/blob";
const DAY_MS = 86_400_000;
/** The clock of the server is far from ours. */
const SERVER_TIME = new Date("2001-01-01");

/** Name nodes that exchange Kerberos tickets for delegation tokens. The second one is active. */
class SecureHdfs {
  readonly tokens: string[] = [];
  readonly lines: string[] = [];
  readonly cluster = WebHdfsCluster.start({ nameNodes: 2, tokens: this.tokens });
  /** The results of the next renewals; then a day. */
  readonly lifetimesMs: number[] = [];
  issued = 0;

  constructor(
    readonly kdc: Kdc,
    readonly user: KerberosLogin,
    readonly server: Required<KerberosLogin>,
  ) {
    this.cluster.activate(1);
    this.cluster.nameNodes[0]!.intercept = () => ({
      status: 403,
      body: JSON.stringify({
        RemoteException: {
          exception: "SecurityException",
          message: "InvalidToken: StandbyException",
        },
      }),
    });
    this.cluster.nameNodes[1]!.intercept = (call) => this.#answer(call);
  }

  open(kerberos = this.user) {
    return openDirectory(this.cluster, { kerberos, lines: this.lines, timeoutMs: TEST_TIMEOUT_MS });
  }

  async #answer({ operation, parameters, headers }: WebHdfsCall): Promise<PlainReply | undefined> {
    if (parameters.delegation !== undefined) return undefined;
    if (!await this.#accepts(headers)) {
      return { status: 401, headers: { "www-authenticate": "Negotiate" } };
    }
    const reply = (json: unknown) => ({
      status: 200,
      headers: { date: SERVER_TIME.toUTCString() },
      body: JSON.stringify(json),
    });
    if (operation === "RENEWDELEGATIONTOKEN") {
      return reply({ long: SERVER_TIME.getTime() + (this.lifetimesMs.shift() ?? DAY_MS) });
    }
    if (operation === "GETDELEGATIONTOKEN") {
      this.tokens.push(`SECRET${++this.issued}`);
      return reply({ Token: { urlString: this.tokens.at(-1) } });
    }
    assert.equal(operation, "CANCELDELEGATIONTOKEN");
    return { status: 200 };
  }

  async #accepts(headers: Headers): Promise<boolean> {
    const spnego = Uint8Array.fromBase64(headers.get("authorization")?.split(" ")[1] ?? "");
    using acceptor = new Acceptor(this.server);
    // The envelope of SPNEGO has this length for tokens of 256 to 65,535 bytes.
    const step = acceptor.step(spnego.subarray(43), { signal, timeoutMs: TEST_TIMEOUT_MS });
    return await step.then(() => true, () => false);
  }
}

function test(
  name: string,
  run: (hdfs: SecureHdfs, skip: (ms: number) => void) => Promise<void>,
): void {
  Deno.test(name, async () => {
    await using stack = new AsyncDisposableStack();
    const kdc = stack.use(await Kdc.start());
    const user = await kdc.addPrincipal("masterd");
    const hdfs = new SecureHdfs(kdc, user, await kdc.addPrincipal("HTTP/127.0.0.1"));
    stack.use(hdfs.cluster);
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    performance.now = () => now() + skippedMs;
    stack.defer(() => void (performance.now = now));
    await run(hdfs, (ms) => skippedMs += ms);
    assert.doesNotMatch(hdfs.lines.join("\n"), /SECRET/);
  });
}

test("concurrent requests share one token, which is cancelled at the end", async (hdfs) => {
  const storage = await hdfs.open();
  await Promise.all([1, 2, 3].map((n) => storage.write(NAME + n, pieces(5), { signal })));
  assert.deepEqual(await whole(storage.read(NAME + 2, { signal })), await whole(pieces(5)));
  assert.equal(hdfs.issued, 1);
  await storage[Symbol.asyncDispose]();
  // The cancellation has a short timeout, which a busy machine can miss.
  await until(async () => {
    await using another = await hdfs.open();
    await another.delete(NAME, { signal });
  }, () => hdfs.cluster.callsOf("CANCELDELEGATIONTOKEN").length > 0);
});

test(
  "a token is renewed, and replaced before its maximum age and after an idle period",
  async (hdfs, skip) => {
    await using storage = await hdfs.open();
    const usedToken = async () => {
      await storage.delete(NAME, { signal });
      return hdfs.cluster.callsOf("DELETE").at(-1)!.parameters.delegation;
    };
    hdfs.lifetimesMs.push(DAY_MS, DAY_MS, DAY_MS / 2);
    assert.equal(await usedToken(), "SECRET1");
    skip(0.6 * DAY_MS);
    assert.equal(await usedToken(), "SECRET1");
    await until(usedToken, () => hdfs.lifetimesMs.length === 1);
    assert.equal(await usedToken(), "SECRET1");
    skip(0.6 * DAY_MS);
    assert.equal(await usedToken(), "SECRET1");
    await until(usedToken, (token) => token === "SECRET2");
    skip(2 * DAY_MS);
    assert.equal(await usedToken(), "SECRET3");
  },
);

test("a token stays in use while the KDC is down", async (hdfs, skip) => {
  await using storage = await hdfs.open();
  await storage.delete(NAME, { signal });
  // With a new key, the server refuses the ticket in memory.
  await Deno.remove(hdfs.server.keytab);
  await hdfs.kdc.admin("ktadd", "-k", hdfs.server.keytab, hdfs.server.principal);
  await hdfs.kdc.stop();
  skip(0.6 * DAY_MS);
  await storage.delete(NAME, { signal });
  await until(() => hdfs.lines.join(), (log) => /could not be renewed.*KDC/.test(log));
  await storage.delete(NAME, { signal });
  skip(DAY_MS);
  await failureOf(storage.delete(NAME, { signal }), "unavailable");
  await hdfs.kdc.restart();
  await storage.delete(NAME, { signal });
});

test("a refused token is replaced, but not for each request", async (hdfs, skip) => {
  await using storage = await hdfs.open();
  await storage.delete(NAME, { signal });
  hdfs.tokens.length = 0;
  await storage.write(NAME, pieces(5), { signal });
  hdfs.tokens.length = 0;
  skip(-TEST_TIMEOUT_MS); // However long that took, it was just now.
  const { message } = await failureOf(storage.delete(NAME, { signal }), "denied");
  assert.match(message, /\(TOKEN\).*called with the Kerberos ticket of masterd@/);
  assert.equal(hdfs.issued, 2);
});

test("a wrong keytab and an unknown server are reported with advice", async (hdfs) => {
  await using wrong = await hdfs.open({ ...hdfs.user, keytab: hdfs.server.keytab });
  await assert.rejects(wrong.delete(NAME, { signal }), { kind: "denied", message: /klist -k/ });
  await hdfs.kdc.admin("delprinc", hdfs.server.principal);
  await using storage = await hdfs.open();
  await assert.rejects(storage.delete(NAME, { signal }), /HTTP\/127.0.0.1.*use the host name/);
});
