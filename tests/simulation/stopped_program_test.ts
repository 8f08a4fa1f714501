import assert from "node:assert/strict";
import { shortOrFull } from "../support/full_run.ts";
import { SERVERS } from "./ensemble.ts";
import { breakCommand } from "./failing_commands.ts";
import { expectLeader } from "./recovery.ts";
import { LONG_MS, scenario, SESSION_MS } from "./scenario.ts";

scenario("a stopped program stays so after a power failure", async (cluster, world) => {
  cluster.program.request("stop");
  await world.run(LONG_MS);
  assert.ok(cluster.program.isStopped);
  for (const master of cluster.processes) master.powerOff();
  for (const host of cluster.hosts) cluster.boot(host);
  await world.run(2 * LONG_MS);
  await cluster.program.endStop();
  await expectLeader(cluster);
});

scenario("a stop holds at each moment of a takeover", async (cluster, world) => {
  for (let delayMs = 0; delayMs < 60; delayMs += shortOrFull(9, 3)) {
    const leader = cluster.leader!;
    cluster.program.request("stop");
    await world.run(delayMs);
    leader.kill();
    cluster.boot(leader.host);
    await world.run(LONG_MS);
    assert.ok(cluster.program.isStopped);
    await cluster.program.endStop();
    await expectLeader(cluster);
  }
});

scenario(
  "a stop is not confirmed while a leader runs without ZooKeeper",
  async (cluster, world, { a }) => {
    for (const node of cluster.nodes) cluster.separate(node, SERVERS, 3 * LONG_MS);
    await world.run(3 * SESSION_MS);
    cluster.program.request("stop");
    await world.run(LONG_MS);
    assert.equal(cluster.program.outcome, "not-completed");
    assert.ok(a.isLeading);
    await world.run(3 * LONG_MS);
    assert.ok(cluster.processes.every(({ command }) => !command?.isActive));
  },
);

scenario(
  "a stop is not confirmed if the session of the leader ends before its reply",
  async (cluster, world, { a }) => {
    for (const node of cluster.nodes) cluster.separate(node, SERVERS, 3 * LONG_MS);
    // The leader is still registered, and its lease ends before the request times out.
    await world.run(0.75 * SESSION_MS);
    cluster.program.request("stop");
    await world.run(LONG_MS);
    assert.equal(cluster.program.outcome, "not-completed");
    assert.ok(a.isLeading);
  },
);

scenario("restarts do not count as failures", async (cluster, world, { a }) => {
  const { leadership, restarts: { attempts } } = a;
  for (let round = 0; round < 10; round++) {
    cluster.program.request("restart");
    await world.run(SESSION_MS);
  }
  assert.ok(a.isLeading && a.leadership === leadership);
  assert.equal(a.restarts.attempts, attempts + 10);
});

scenario("a start ends a cool-down", async (cluster, world, { a }) => {
  breakCommand(a, { ms: LONG_MS, kind: "crashes" });
  await world.run(LONG_MS);
  assert.ok(a.isCoolingDown);
  cluster.program.request("start");
  await world.run(SESSION_MS);
  assert.ok(!a.isCoolingDown);
});

scenario(
  "a stop waits for a leader that returns and turns failsafe mode off",
  async (cluster, world, { a }) => {
    const { sessionTimeoutMs } = cluster.settings;
    // The return must fall between two requests of the operator.
    cluster.slowDown("operator", { share: 0.03 });
    for (let returnMs = 2000; returnMs < 4000; returnMs += 200) {
      cluster.separate("a", SERVERS, 2 * sessionTimeoutMs + returnMs);
      cluster.configured = ["a", "b"];
      a.reload();
      await world.run(2 * sessionTimeoutMs);
      cluster.program.request("stop");
      await world.run(2 * sessionTimeoutMs);
      cluster.configured = ["a"];
      a.reload();
      await cluster.program.endStop();
      assert.ok(a.isLeading);
    }
  },
  { sessionTimeoutMs: 10_000, tickTimeMs: 2000, masterCount: 1, trustsExpiry: true },
);
