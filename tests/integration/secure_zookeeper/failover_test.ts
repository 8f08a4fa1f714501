import assert from "node:assert/strict";
import { closeSession, parseConnectString } from "#zookeeper";
import { accessOptions } from "../../../src/zookeeper/access/options.ts";
import { EPHEMERAL_PROGRAM } from "../../support/ephemeral_nodes.ts";
import { fullTest, shortOrFull } from "../../support/full_run.ts";
import { RawZooKeeper } from "../../support/raw_zookeeper.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";
import { childrenWithArgument } from "../../support/process_tree.ts";
import {
  checkFailover,
  leads,
  logged,
  open,
  WITH_COMMAND,
} from "../../support/secure_zookeeper/scenarios.ts";
import { SecuredServer } from "../../support/secure_zookeeper/secured_server.ts";

const fullApacheTest = shortOrFull(fullTest, apacheTest);

Deno.test("failover works with TLS and DIGEST-MD5 on the embedded server", () =>
  checkFailover({ transport: "TLS", login: "DIGEST-MD5" }));

fullApacheTest(
  "failover works with mutual TLS and GSSAPI on Apache ZooKeeper",
  () => checkFailover({ transport: "mutual TLS", login: "GSSAPI", server: { kind: "apache" } }),
);

Deno.test("a leader reconnects, and its guard closes the session, while the KDC is silent", async () => {
  await using secured = await SecuredServer.start({ transport: "plain", login: "GSSAPI" });
  const { kdc } = secured.kerberos!;
  await secured.configure(WITH_COMMAND);
  const leader = secured.master(0);
  await leads(leader);
  // The tickets of the master and of each guard.
  const log = () => Deno.readTextFile(`${kdc.directory}/kdc.log`);
  await until(async () => {
    const tickets = (await log()).match(/TGS_REQ.*ISSUE/g)!;
    return tickets.length > childrenWithArgument(leader.pid, "guard").length;
  }, Boolean);
  kdc.signal("SIGSTOP");
  await Promise.all([logged(leader, / connected /, leader.lines.length), secured.server.restart()]);
  leader.signal("SIGKILL");
  await logged(leader, /session released/);
});

Deno.test("closeSession() needs no working login if the server requires none", async () => {
  const server = { settings: { "enforce.auth.enabled": "false" } };
  await using secured = await SecuredServer.start({
    transport: "plain",
    login: "DIGEST-MD5",
    server,
  });
  await secured.setPassword("wrong");
  const { servers } = parseConnectString(secured.plainAddress);
  const refused = accessOptions(await secured.configure()).login!;
  const silent: typeof refused = {
    prepare: (_, { signal }) => new Promise((_, reject) => signal.onabort = reject),
  };
  for (const login of [refused, silent]) {
    const { client, session } = await RawZooKeeper.open(secured.server.port);
    using _client = client;
    const credentials = { id: session.sessionId, password: session.password! };
    const options = { login, timeoutMs: 100_000, signal: testTimeout() };
    assert.equal(await closeSession(servers, credentials, options), "closed");
  }
});

Deno.test("masterd release authenticates with the settings in the session file", async () => {
  await using secured = await SecuredServer.start({ transport: "TLS", login: "digest" });
  const file = secured.path("session");
  const master = secured.master(0, [`MASTERD_SESSION_FILE=${file}`]);
  await until(() => Deno.readTextFile(file), (text) => text.includes("sessionId"));
  await master.kill();
  assert.equal(Deno.statSync(file).mode! & 0o077, 0);
  assert.match((await secured.run("release", "--session-file", file)).text, /^released:/m);
});

Deno.test("the relays of masterd run and of the leader's command add TLS, and close sessions", async () => {
  await using secured = await SecuredServer.start({ transport: "mutual TLS", login: "none" });
  const command = [...EPHEMERAL_PROGRAM, "{zookeeper}", "/held"];
  await using zk = await open(
    await secured.configure({
      "masterd.jobmanager.command": JSON.stringify(command),
      "masterd.jobmanager.zookeeper-port": 0,
    }),
  );
  for (const start of [() => secured.masterd(["run", "--", ...command]), () => secured.master(0)]) {
    const process = start();
    const { data, stat } = await until(() => zk.getData("/held"), () => true);
    Deno.kill(Number(new TextDecoder().decode(data)), "SIGKILL");
    await until(() => zk.exists("/held"), (now) => now?.czxid !== stat.czxid);
    await process.stop();
  }
});
