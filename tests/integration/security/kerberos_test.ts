import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { Acceptor, Initiator } from "../../../src/auth/kerberos/context.ts";
import type { KerberosLogin } from "../../../src/auth/kerberos/login.ts";
import { gssapiClient } from "../../../src/auth/sasl/gssapi.ts";
import { Kdc } from "../../support/kdc.ts";
import { TestProcess } from "../../support/process.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const SERVICE = { name: "zookeeper", host: "localhost" };
const EMPTY = new Uint8Array();
const limits = () => ({ signal: testTimeout(), timeoutMs: TEST_TIMEOUT_MS });

interface Realm {
  kdc: Kdc;
  user: Required<KerberosLogin>;
  server: Required<KerberosLogin>;
}

function test(name: string, run: (realm: Realm) => Promise<void>): void {
  Deno.test(name, async () => {
    await using kdc = await Kdc.start();
    const user = await kdc.addPrincipal("masterd");
    await run({ kdc, user, server: await kdc.addPrincipal("zookeeper/localhost") });
  });
}

async function accept(token: Uint8Array, server: Realm["server"]): Promise<string> {
  using acceptor = new Acceptor(server);
  await acceptor.step(token, limits());
  return acceptor.clientPrincipal;
}

async function authenticate(login: KerberosLogin, server: Realm["server"]): Promise<string> {
  using client = new Initiator(login, SERVICE);
  return await accept(await client.step(EMPTY, limits()), server);
}

async function runClient(login: KerberosLogin, env: Record<string, string>): Promise<string> {
  const program = `${import.meta.dirname}/kerberos_client.ts`;
  const args = ["run", "--no-check", "--allow-all", program, JSON.stringify(login)];
  await using client = TestProcess.start(Deno.execPath(), { args, env });
  await client.ends();
  return client.text;
}

test("client and server authenticate each other, and sign messages", async ({ user, server }) => {
  using client = new Initiator(user, { principal: server.principal });
  using acceptor = new Acceptor({ ...server, principal: undefined });
  const request = await client.step(EMPTY, limits());
  assert.equal(client.isEstablished, false);
  assert.deepEqual(await client.step(await acceptor.step(request, limits()), limits()), EMPTY);
  assert.equal(acceptor.clientPrincipal, user.principal);
  assert.equal(client.clientPrincipal, user.principal);
  const message = Uint8Array.of(1, 0, 0, 0);
  assert.deepEqual(client.unwrap(acceptor.wrap(message)), message);
  assert.throws(() => acceptor.unwrap(client.wrap(message).with(16, 2)), /Cannot verify/);
  await assert.rejects(accept(request, server), /replay/);
  for (const invalid of [EMPTY, message, request.slice(0, 100)]) {
    await assert.rejects(accept(invalid, server), { name: "KerberosError" });
  }
});

test("the default principal is that of the keytab, not of the ticket cache", async ({ kdc, user, server }) => {
  const login = { ...user, principal: undefined };
  const token = await runClient(login, { KRB5CCNAME: await kdc.ticketCache(server) });
  assert.equal(await accept(Uint8Array.fromBase64(token), server), user.principal);
});

test("a valid ticket needs no KDC, and an expired one is replaced", async ({ kdc, user, server }) => {
  const brief = await kdc.addPrincipal("brief", { lifetimeS: 3 });
  await authenticate(user, server);
  await until(() => authenticate(brief, server), Boolean);
  await kdc.stop();
  await delay(4100, limits());
  assert.equal(await authenticate(user, server), user.principal);
  await assert.rejects(authenticate(brief, server), { kind: "unreachable-kdc" });
  await kdc.admin("modprinc", "-maxlife", "1h", brief.principal);
  await kdc.restart();
  assert.equal(await authenticate(brief, server), brief.principal);
});

test("forgetTickets() recovers from a new key of the server", async ({ kdc, user, server }) => {
  await authenticate(user, server);
  await Deno.remove(server.keytab);
  await assert.rejects(authenticate(user, server), { kind: "wrong-keytab" });
  await kdc.admin("ktadd", "-k", server.keytab, server.principal);
  await assert.rejects(authenticate(user, server), { kind: "wrong-keytab" });
  new Initiator(user, SERVICE).forgetTickets();
  assert.equal(await authenticate(user, server), user.principal);
});

test("after a failed SASL login, tickets are kept until there are new ones", async ({ kdc, user, server }) => {
  const failLogin = async () => {
    using client = await gssapiClient(user, SERVICE, limits());
    await assert.rejects(client.logIn(() => Promise.reject(new Error("closed"))), /closed/);
  };
  await authenticate(user, server);
  kdc.signal("SIGSTOP");
  await failLogin();
  assert.equal(await authenticate(user, server), user.principal);
  await kdc.stop();
  await failLogin();
  assert.equal(await authenticate(user, server), user.principal);
  await Deno.remove(server.keytab);
  await kdc.admin("ktadd", "-k", server.keytab, server.principal);
  await kdc.restart();
  await until(() => authenticate(user, server).catch(failLogin), Boolean);
});

test("a cached ticket does not wait for the ticket of another service", async ({ kdc, user, server }) => {
  await authenticate(user, server);
  kdc.signal("SIGSTOP");
  const other = new Initiator(user, { ...SERVICE, name: "HTTP" }).step(EMPTY, limits()).catch((
    error,
  ) => error.kind);
  assert.equal(await Promise.race([other, authenticate(user, server)]), user.principal);
  kdc.signal("SIGCONT");
  await other;
});

test("wrong keytabs and principals are told apart", async ({ kdc, user, server }) => {
  for (const keytab of [`${kdc.directory}/missing`, server.keytab, kdc.krb5Conf]) {
    await assert.rejects(authenticate({ ...user, keytab }, server), { kind: "wrong-keytab" });
  }
  await kdc.admin("cpw", "-randkey", user.principal);
  await assert.rejects(authenticate(user, server), { kind: "wrong-keytab", message: /klist -k/ });
  await kdc.admin("delprinc", user.principal);
  await assert.rejects(authenticate(user, server), { kind: "unknown-principal" });
  await assert.rejects(new Initiator(server, { ...SERVICE, name: "HTTP" }).step(EMPTY, limits()), {
    kind: "unknown-service",
    message: /HTTP\/localhost/,
  });
});

test("a silent KDC blocks neither timeouts nor signals", async ({ kdc, user, server }) => {
  kdc.signal("SIGSTOP");
  const late = new Initiator(user, SERVICE).step(EMPTY, { ...limits(), timeoutMs: 50 });
  await assert.rejects(late, { kind: "unreachable-kdc" });
  const aborted = new Initiator(user, SERVICE).step(EMPTY, { signal: AbortSignal.timeout(20) });
  await assert.rejects(aborted, { name: "TimeoutError" });
  kdc.signal("SIGCONT");
  assert.equal(await authenticate(user, server), user.principal);
});

test("the ticket cache is used until its ticket expires", async ({ kdc, user, server }) => {
  const login = { krb5Conf: kdc.krb5Conf };
  assert.equal(await runClient(login, { KRB5CCNAME: `${kdc.directory}/missing` }), "no-ticket");
  const env = { KRB5CCNAME: await kdc.ticketCache(user) };
  const token = Uint8Array.fromBase64(await runClient(login, env));
  assert.equal(await accept(token, server), user.principal);
  await until(() => kdc.ticketCache(user, { lifetimeS: 1 }), Boolean);
  await delay(2100, limits());
  assert.equal(await runClient(login, env), "expired-ticket");
});

test("a wrong clock and an unusable library are reported", async ({ kdc, user }) => {
  const strict = `${kdc.directory}/strict.conf`;
  await Deno.writeTextFile(strict, "[libdefaults]\nkdc_timesync = 0\n");
  const LD_PRELOAD = "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1";
  const skewed = { LD_PRELOAD, FAKETIME: "-20m", DONT_FAKE_MONOTONIC: "1", KRB5_CONFIG: strict };
  assert.equal(await runClient(user, skewed), "clock-skew");
  await Deno.writeTextFile(`${kdc.directory}/libgssapi_krb5.so.2`, "");
  assert.equal(await runClient(user, { LD_LIBRARY_PATH: kdc.directory }), "missing-library");
});
