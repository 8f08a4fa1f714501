import assert from "node:assert/strict";
import { REMOVAL_DELAY_MS } from "../../src/election/failsafe/record_keeper.ts";
import type { Cluster } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { takeOver } from "./lone_survivor.ts";
import type { Master } from "./master.ts";
import { expectLeader } from "./recovery.ts";
import { LONG_MS, scenario, SESSION_MS } from "./scenario.ts";

const TWO = { masterCount: 2, addressCount: 1 };
const OUTAGE_MS = 60_000;

/** Returns when the survivor serves, with the time at which ZooKeeper will be back. */
async function survive(cluster: Cluster, survivor: Master): Promise<number> {
  const { world } = cluster;
  const endsAt = world.now + OUTAGE_MS;
  cluster.ensemble.stop(SERVERS.slice(1), OUTAGE_MS);
  for (const other of cluster.processes) if (other !== survivor) other.powerOff();
  assert.equal(await takeOver(survivor), "forced");
  assert.ok(await world.run(1000, () => survivor.isLeading));
  return endsAt;
}

for (const name of ["a", "b"] as const) {
  for (const lateMs of [-LONG_MS, 0, LONG_MS]) {
    scenario(
      `the survivor ${name} is elected if the other returns ${lateMs} ms after ZooKeeper`,
      async (cluster, world, masters) => {
        const survivor = masters[name];
        const { epoch } = masters.a.leadership!;
        const endsAt = await survive(cluster, survivor);
        world.actor.at(endsAt + lateMs, () => cluster.start(name === "a" ? "b" : "a"));
        await world.run(endsAt - world.now);
        assert.deepEqual([survivor.isLeading, survivor.leadership!.epoch], [true, epoch]);
        await world.run(2 * LONG_MS);
        assert.ok(survivor.isLeading && survivor.leadership!.epoch > epoch);
        assert.equal(survivor.leadership!.failsafe?.kind, "ready");
      },
      TWO,
    );
  }
}

scenario(
  "a returning master waits for a survivor without ZooKeeper",
  async (cluster, world, { b }) => {
    await survive(cluster, b);
    cluster.separate("b", SERVERS, Infinity);
    const a = cluster.start("a");
    await world.run(2 * OUTAGE_MS);
    assert.ok(b.isLeading);
    assert.match(a.member!.problem!, /b:8081 still leads/);
  },
  TWO,
);

scenario("a survivor that is no longer a member is elected", async (cluster, world, { c }) => {
  c.powerOff();
  await world.run(REMOVAL_DELAY_MS + 2 * SESSION_MS);
  cluster.separate("c", SERVERS, LONG_MS);
  const survivor = cluster.start("c");
  await world.run(1000);
  const endsAt = await survive(cluster, survivor);
  cluster.start("a");
  await world.run(endsAt - world.now + 3 * SESSION_MS);
  assert.ok(survivor.isLeading && !survivor.leadership!.isForced);
});

scenario("a takeover waits for the promises of the survivor", async (cluster, world, { b }) => {
  cluster.ensemble.stop(SERVERS, OUTAGE_MS);
  await world.run(LONG_MS);
  cluster.separate("a", ["b"], Infinity);
  assert.equal(await takeOver(b), "forced");
  assert.ok(await world.run(1000, () => b.isLeading));
}, TWO);

scenario("a refused takeover does not disturb the leader", async (cluster, world, { a, b }) => {
  assert.match(await takeOver(b), /has a quorum/);
  cluster.ensemble.stop(SERVERS, OUTAGE_MS);
  await world.run(SESSION_MS);
  assert.match(await takeOver(b), /a:8081 answers/);
  await world.run(LONG_MS);
  assert.deepEqual([a.isLeading, cluster.commandCount], [true, 1]);
}, TWO);

scenario(
  "a master that starts during the wait prevents a takeover",
  async (cluster, world, { a, b }) => {
    cluster.ensemble.stop(SERVERS, OUTAGE_MS);
    await world.run(LONG_MS);
    a.powerOff();
    world.actor.after(1500, () => cluster.start("a"));
    assert.match(await takeOver(b), /a:8081 answers/);
    assert.equal(b.member!.isLeading, false);
  },
  TWO,
);

scenario("a survivor stops for the leader of a pause", async (cluster, world, { b }) => {
  cluster.pause();
  await world.run(1000);
  await world.run(await survive(cluster, b) - world.now);
  cluster.start("a");
  await expectLeader(cluster);
  assert.equal(cluster.leader?.name, "a");
}, TWO);

scenario("a takeover outlasts neither a freeze nor a restart", async (cluster, world, { b }) => {
  await survive(cluster, b);
  b.actor.freeze(2 * SESSION_MS);
  assert.ok(await world.run(SESSION_MS, () => !b.command!.isActive));
  assert.ok(!await world.run(LONG_MS, () => b.isLeading));
  assert.equal(await takeOver(b), "forced");
  b.kill();
  cluster.start("b");
  assert.ok(!await world.run(LONG_MS, () => cluster.leader !== undefined));
}, TWO);

scenario("a survivor stops when it finds another leader", async (cluster, world, { b }) => {
  await survive(cluster, b);
  // A real second command would be reported as a violation.
  b.member!.peers.isLeading = () => Promise.resolve(true);
  assert.ok(await world.run(SESSION_MS, () => !b.command!.isActive));
}, TWO);

// The last write of a term waits one session timeout for a connection.
scenario(
  "the late release of its former term does not hide a survivor",
  async (cluster, world, { a, b }) => {
    cluster.ensemble.stop(SERVERS, OUTAGE_MS);
    // b reads the record before a resumes its session.
    cluster.separate("a", SERVERS, OUTAGE_MS + 3000);
    b.powerOff();
    await world.run(40_000);
    assert.equal(await takeOver(a), "forced");
    cluster.start("b");
    await world.run(2 * OUTAGE_MS);
    assert.equal(a.leadership!.failsafe?.kind, "ready");
  },
  { ...TWO, sessionTimeoutMs: 40_000, tickTimeMs: 2000 },
);
