import assert from "node:assert/strict";
import { connect, RefusedError, type ZooKeeper } from "#zookeeper";
import { delay } from "../../../src/base/async/delay.ts";
import type { ZooKeeperConfiguration } from "../../../src/config/configuration.ts";
import { clientOptions } from "../../../src/coordination/zookeeper_access.ts";
import { createAuthority, createCertificate } from "../certificates.ts";
import type { ProcessLine, TestProcess } from "../process.ts";
import { testTimeout } from "../test_timeout.ts";
import { SecuredServer, type Security } from "./secured_server.ts";

export const QUORUM = "high-availability.zookeeper.quorum";
/** With a command, a guard closes the session of a killed master. */
export const WITH_COMMAND = { "masterd.jobmanager.command": "sleep 1000" };
const TICKET_LIFETIME_S = 8;

export function open(zookeeper: ZooKeeperConfiguration): Promise<ZooKeeper> {
  return connect(zookeeper.quorum, { ...clientOptions(zookeeper), signal: testTimeout() });
}

export function logged(process: TestProcess, pattern: RegExp, from = 0): Promise<ProcessLine> {
  return process.waitForLine(pattern, { from });
}

export function leads(master: TestProcess): Promise<ProcessLine> {
  return logged(master, /command started/);
}

export async function assertRefused(
  zookeeper: ZooKeeperConfiguration,
  message: RegExp,
): Promise<void> {
  const error = await open(zookeeper).then((zk) => zk.close(), (error) => error.cause ?? error);
  assert.ok(error instanceof RefusedError, String(error));
  assert.match(error.message, message);
}

/** Elects a leader, makes both masters reconnect with new certificates and tickets, and kills the leader. */
export async function checkFailover(security: Security): Promise<void> {
  const { transport, login } = security;
  await using secured = await SecuredServer.start({
    ...security,
    ticketLifetimeS: TICKET_LIFETIME_S,
  });
  const zookeeper = await secured.configure(WITH_COMMAND);
  const leader = secured.master(0);
  await leads(leader);
  const standby = secured.master(1);
  await logged(standby, / connected /);

  await secured.server.kill();
  if (transport !== "plain") await secured.issueCertificates();
  if (login === "GSSAPI") await delay((TICKET_LIFETIME_S + 1) * 1000, { signal: testTimeout() });
  const reconnected = [leader, standby].map((it) => logged(it, / connected /, it.lines.length));
  await Promise.all([secured.server.restart(), ...reconnected]);
  assert.doesNotMatch(standby.text, /command started/);

  leader.signal("SIGKILL");
  await leads(standby);
  await logged(leader, /session released/);
  assert.doesNotMatch(leader.text + standby.text, /sécret/);
  await using zk = await open(zookeeper);
  const { acl } = await zk.getAcl("/flink/secured/leader/latch");
  const owners = acl.map(({ id }) => `${id.scheme}:${id.id.split(":")[0]}`).sort();
  assert.deepEqual(
    owners,
    login === "none" ? ["world:anyone"] : [
      login === "digest" ? "digest:bob" : "sasl:bob",
      ...transport === "mutual TLS" ? ["x509:CN=masterd"] : [],
    ],
  );
}

/** Checks the message for each mistake with TLS and passwords. */
export async function checkMessages(
  test: Deno.TestContext,
  server: Security["server"],
): Promise<void> {
  await using secured = await SecuredServer.start({
    transport: "mutual TLS",
    login: "DIGEST-MD5",
    server,
  });
  await createCertificate(secured.path("stranger"), {
    issuer: await createAuthority(secured.path("other")),
  });
  await secured.setPassword("wrong");
  const tls = "masterd.zookeeper.tls";
  const mistakes: [string, Record<string, string>, RegExp][] = [
    ["wrong password", {}, /the login; check the password of bob in \S+client.jaas/],
    ["unknown CA", { [`${tls}.ca-file`]: "other.pem" }, /unknown CA: add that CA to the ca-file/],
    ["TLS on the plain port", { [QUORUM]: secured.plainAddress }, /this port does not use TLS/],
    ["no TLS on the TLS port", { [`${tls}.enabled`]: "false" }, /this port expects TLS/],
    [
      "no client certificate",
      { [`${tls}.cert-file`]: "", [`${tls}.key-file`]: "" },
      /requires a client certificate/,
    ],
    [
      "client certificate of another CA",
      { [`${tls}.cert-file`]: "stranger.pem", [`${tls}.key-file`]: "stranger.key" },
      /refuses the client certificate \S+stranger.pem/,
    ],
  ];
  for (const [name, changes, message] of mistakes) {
    await test.step(name, async () => {
      await assertRefused(await secured.configure(changes), message);
      // A built binary can have another runtime, with other errors.
      if (Deno.env.has("MASTERD_BIN")) assert.match((await secured.run("history")).text, message);
    });
  }
}
