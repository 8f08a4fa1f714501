import assert from "node:assert/strict";
import { joinPath } from "#zookeeper";
import { call } from "../../../src/api/client/call.ts";
import { freePort } from "../../support/ports.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { LocalCluster, SHORT_SESSION } from "../../support/daemons/local_cluster.ts";
import { zooKeeperKind } from "../../support/zookeeper_kind.ts";

const TICK_MS = 500;
const NAMESPACE = "/flink/cluster_one";
const signal = new AbortController().signal;

async function statusOf(port: number, path: string): Promise<number> {
  return (await call(`http://localhost:${port}${path}`, { method: "GET", signal })).status;
}

function untilStatus(port: number, path: string, status: number): Promise<number> {
  const read = () => statusOf(port, path).catch(() => 0);
  return until(read, (found) => found === status);
}

Deno.test("a killed leader is replaced, the worker follows, and the old leader returns as standby", async () => {
  await using cluster = await LocalCluster.create({
    server: { kind: zooKeeperKind, tickTimeMs: TICK_MS },
    conf: SHORT_SESSION,
  });
  const [first, second] = cluster.ports;
  const leader = cluster.master(first);
  await leader.waitForLine(PUBLISHED);
  const standby = cluster.master(second);
  await untilStatus(second, "/standby", 200);
  assert.equal(await statusOf(first, "/leader"), 200);
  assert.equal(await statusOf(second, "/leader"), 503);
  const worker = cluster.home.start("taskmanager");
  await worker.waitForLine(`registered with leader address=http://localhost:${first}`);

  await leader.kill();
  await standby.waitForLine(PUBLISHED);
  await untilStatus(second, "/leader", 200);
  await worker.waitForLine(`registered with leader address=http://localhost:${second}`);
  cluster.master(first);
  await untilStatus(first, "/standby", 200);
  assert.equal(await statusOf(first, "/leader"), 503);
  const { text } = await cluster.home.run("leader");
  assert.equal(text, `http://localhost:${second}`);
});

Deno.test("a stopped leader is replaced before its session could expire", async () => {
  const sessionMs = 2 * TEST_TIMEOUT_MS;
  await using cluster = await LocalCluster.create({
    server: { maxSessionTimeoutMs: sessionMs },
    sessionTimeout: `${sessionMs} ms`,
  });
  const masters = cluster.ports.map((port) => ({ port, process: cluster.master(port) }));
  await Promise.any(masters.map(({ process }) => process.waitForLine(PUBLISHED)));
  await Promise.all(masters.map(({ port }) => untilStatus(port, "/ready", 200)));
  for (let round = 0; round < shortOrFull(2, 10); round++) {
    const statuses = await Promise.all(masters.map(({ port }) => statusOf(port, "/leader")));
    assert.deepEqual(statuses.toSorted(), [200, 503], `round ${round}`);
    const leader = masters[statuses.indexOf(200)]!;
    const standby = masters[statuses.indexOf(503)]!;
    const from = standby.process.lines.length;
    assert.equal((await leader.process.stop()).code, 0);
    assert.ok(leader.process.text.includes("leadership released"), leader.process.text);
    await standby.process.waitForLine(PUBLISHED, { from });
    await untilStatus(standby.port, "/leader", 200);
    leader.process = cluster.master(leader.port);
    await untilStatus(leader.port, "/standby", 200);
  }
});

Deno.test("masters survive a restart of ZooKeeper, and one leads again", async () => {
  await using cluster = await LocalCluster.create({
    server: { kind: zooKeeperKind, tickTimeMs: TICK_MS },
    conf: SHORT_SESSION,
  });
  const [port] = cluster.ports;
  const master = cluster.master(port);
  await master.waitForLine(PUBLISHED);
  await cluster.server.stop();
  await master.waitForLine("leadership lost");
  await untilStatus(port, "/leader", 503);
  const from = master.lines.length;
  await cluster.server.restart();
  await master.waitForLine(PUBLISHED, { from });
  await untilStatus(port, "/leader", 200);
});

Deno.test("a master that fails to start leaves nothing behind in ZooKeeper", async () => {
  const port = freePort();
  await using cluster = await LocalCluster.create({
    conf: `high-availability.jobmanager.port: ${port}\n`,
  });
  await using zk = await cluster.connect();
  {
    using _taken = Deno.listen({ hostname: "localhost", port: cluster.ports[0] });
    assert.equal((await cluster.master(cluster.ports[0]).ends()).code, 1);
  }
  {
    using _taken = Deno.listen({ hostname: "localhost", port });
    const { code, text } = await cluster.home.run("jobmanager");
    assert.equal(code, 1);
    assert.ok(text.includes(String(port)), text);
  }
  assert.equal((await cluster.home.run("jobmanager", "-D", "high-availability=zookeper")).code, 78);
  assert.equal(await zk.exists("/flink"), undefined);
  assert.deepEqual(await cluster.home.leftovers(), []);
});

Deno.test("other nodes in the latch path are reported once and do not block the election", async () => {
  await using cluster = await LocalCluster.create();
  await using zk = await cluster.connect();
  const latch = `${NAMESPACE}/leader/latch`;
  for (const name of ["0config", "latch-", "_c_x-lock-0000000000"]) {
    await zk.createPath(joinPath(latch, name));
  }
  const information = `${NAMESPACE}/leader/rest_server/connection_info`;
  await zk.createPath(information);
  await zk.setData(information, new Uint8Array(100_000).fill(0xac));
  const [port] = cluster.ports;
  const master = cluster.master(port);
  await master.waitForLine(PUBLISHED);
  assert.equal(await statusOf(port, "/leader"), 200);
  assert.equal((await master.stop()).code, 0);
  const warnings = master.text.split("\n").filter((line) => line.includes("not a candidate"));
  assert.equal(warnings.length, 3, master.text);
  const { children } = await zk.getChildren(latch);
  assert.deepEqual(children.toSorted(), ["0config", "_c_x-lock-0000000000", "latch-"]);
});
