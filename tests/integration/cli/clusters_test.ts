import assert from "node:assert/strict";
import {
  CREATOR_ACL,
  digestAuthentication,
  parentPath,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import { encodeLeaderInformation } from "../../../src/election/leader_format.ts";
import { freePort } from "../../support/ports.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { EXAMPLE, Installation } from "../../support/command_line.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { open } from "../../support/zookeeper_clients.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

const NONE = new Uint8Array();
const LEADER = {
  address: "http://far.example:8081",
  leaderSessionId: "12345678-9abc-4def-8123-456789abcdef",
};

/** Runs `masterd clusters` with this server, and returns its output and exit code. */
async function clusters(quorum: string, ...words: string[]) {
  await using installation = await Installation.create(EXAMPLE);
  const setting = `-Dhigh-availability.zookeeper.quorum=${quorum}`;
  return await installation.run(["clusters", setting, ...words]);
}

/** Starts a master of a cluster with its own installation. */
async function master(server: ZooKeeperServer, clusterId: string) {
  const port = freePort();
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.cluster-id: ${clusterId}
high-availability.storageDir: state
env.pid.dir: run
jobmanager.bind-host: localhost
rest.bind-address: localhost
`,
    "conf/masters": `localhost:${port}\n`,
  });
  const process = home.start("jobmanager", "--host", "localhost", "--webui-port", String(port));
  await process.waitForLine("leader address published");
  return { home, process, address: `http://localhost:${port}` };
}

/** Creates nodes and their missing parents. */
async function addNodes(zk: ZooKeeper, ...paths: string[]): Promise<void> {
  for (const path of paths) await zk.createPath(path, { signal: testTimeout() });
}

async function addEphemeral(zk: ZooKeeper, path: string, data?: Uint8Array): Promise<void> {
  await addNodes(zk, parentPath(path));
  await zk.create(path, data ?? NONE, { mode: "ephemeral", signal: testTimeout() });
}

Deno.test("two installations share a ZooKeeper, and stopping one does not affect the other", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const one = await master(server, "/cluster_one");
  await using _homeOfOne = one.home;
  const two = await master(server, "/team/two");
  await using _homeOfTwo = two.home;
  const both = await clusters(server.address);
  assert.deepEqual({ code: both.code, errors: both.errors }, { code: 0, errors: [] });
  const cells = both.out.map((line) => line.split(/ {2,}/));
  assert.deepEqual(cells, [
    [
      "CLUSTER-ID",
      "STATE",
      "LEADER",
      "MASTERS",
      "ENTRIES",
      "PROGRAM",
      "ADDRESS",
      "VERDICT",
      "FAILOVER",
    ],
    [
      "/cluster_one",
      "alive",
      one.address,
      "1",
      "0",
      "-",
      "-",
      "ok",
      "unprotected",
      "(configured here)",
    ],
    ["/team/two", "alive", two.address, "1", "0", "-", "-", "ok", "unprotected"],
  ]);

  assert.equal((await two.process.stop()).code, 0);
  const { out } = await clusters(server.address, "--json", "-z", "/team/two");
  const { clusters: found, isComplete } = JSON.parse(out.join("\n"));
  assert.deepEqual(
    found.map((cluster: Record<string, unknown>) => [
      cluster.clusterId,
      cluster.state,
      cluster.leader,
      cluster.isConfigured,
    ]),
    [["/cluster_one", "alive", one.address, false], ["/team/two", "dead", null, true]],
  );
  assert.ok(isComplete);
});

Deno.test("clusters lists other nodes below the root, and finds clusters below a chroot", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  await using zk = await open(server.address);
  await zk.create("/chroot", NONE, { signal: testTimeout() });
  assert.deepEqual(await clusters(`${server.address}/chroot`), {
    code: 0,
    out: [],
    errors: [
      "there are no clusters below /flink",
      "the configured cluster /cluster_one was not found",
    ],
  });

  const root = "/chroot/flink";
  const latch = `${root}/waiting/leader/latch`;
  await addEphemeral(zk, `${latch}/_c_a-latch-0000000000`);
  await addEphemeral(zk, `${root}/waiting/masterd/masters/a`);
  const information = encodeLeaderInformation(LEADER);
  await addEphemeral(zk, `${root}/flink/leader/rest_server/connection_info`, information);
  const hostile = encodeLeaderInformation({ ...LEADER, address: "\u001b[2J\r\n\u009b" });
  await addEphemeral(zk, `${root}/hostile/leader/rest_server/connection_info`, hostile);
  const garbage = Uint8Array.of(0xac, 0xed, 0, 5, 0x7a, 0xff, 0xff, 0xff, 0xff);
  await addEphemeral(zk, `${root}/garbage/leader/rest_server/connection_info`, garbage);
  await addNodes(zk, `${root}/a\u202eb/c d`, `${root}/naïve/masterd/state/entries/x`);

  const { code, out, errors } = await clusters(`${server.address}/chroot`);
  assert.equal(code, 0);
  assert.deepEqual(errors, ["the configured cluster /cluster_one was not found"]);
  assert.deepEqual(out.slice(1).map((line) => line.split(/ {2,}/).slice(0, 5)), [
    ["/a?b", "foreign", "-", "-", "-"],
    ["/flink", "flink", LEADER.address, "-", "-"],
    ["/garbage", "flink", "-", "-", "-"],
    ["/hostile", "flink", "?[2J???", "-", "-"],
    ["/naïve", "dead", "-", "0", "1"],
    ["/waiting", "no leader", "-", "1", "0"],
  ]);
});

Deno.test("clusters reports nodes that it may not read, and reads them with authorization", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const authentications = [digestAuthentication("masterd", "secret")];
  await using owner = await open(server.address, { authentications });
  const acl = CREATOR_ACL;
  await addNodes(owner, "/flink/open/masterd/masters");
  await owner.createPath("/flink/closed/masterd/masters", { acl, signal: testTimeout() });
  const states = (out: string[]) => out.slice(1).map((line) => line.split(/ {2,}/).slice(0, 2));
  const { code, out } = await clusters(server.address);
  assert.equal(code, 0);
  assert.deepEqual(states(out), [["/closed", "unreadable"], ["/open", "dead"]]);
  const checked = await clusters(server.address, "--check", "-z", "open");
  assert.deepEqual(
    [checked.code, checked.errors],
    [2, [
      "/closed: unknown: Its znodes cannot be read",
      "/open: critical: No master is running",
    ]],
  );
  const authorization = "-Dhigh-availability.zookeeper.client.authorization=digest:masterd:secret";
  const allowed = await clusters(server.address, authorization);
  assert.deepEqual(states(allowed.out), [["/closed", "dead"], ["/open", "dead"]]);
});

Deno.test("clusters reports that a huge tree was searched only partly, and finds clusters near its root", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  await using zk = await open(server.address);
  await addNodes(zk, "/flink/cluster_one/masterd/masters", "/flink/big");
  for (let start = 0; start < 6000; start += 1000) {
    const steps = Array.from({ length: 1000 }, (_, at): TransactionStep => {
      return { kind: "create", path: `/flink/big/${start + at}`, data: NONE };
    });
    await zk.multi(steps, { signal: testTimeout() });
  }
  const { code, out, errors } = await clusters(server.address);
  assert.deepEqual(
    { code, errors },
    { code: 1, errors: ["masterd: there are too many znodes: the list may be incomplete"] },
  );
  assert.match(out[1]!, /^\/cluster_one +dead .*\(configured here\)$/);
  assert.equal(out.length, 2);
});
