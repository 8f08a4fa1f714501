import assert from "node:assert/strict";
import { stateLayout } from "../../src/state/layout.ts";
import { shortOrFull } from "../support/full_run.ts";
import { type Cluster, layout } from "./cluster.ts";
import { Elections, simulateElections } from "./election_faults.ts";
import type { Election } from "./host.ts";
import { type Master, NAMESPACE } from "./master.ts";
import { confirmElection } from "./memory.ts";
import { LONG_MS, scenario, SESSION_MS } from "./scenario.ts";

/** Neither the lost state nor the search of failsafe mode holds a second leader back. */
const STATELESS = { isStateless: true, isFailsafe: false };

function stateless(cluster: Cluster): Elections {
  const elections = new Elections(cluster);
  cluster.onTakeover = () => {};
  return elections;
}

/** Reboots the hosts with this file, and returns their new masters. */
function reboot({ cluster }: Elections, election: Election, ...masters: Master[]): Master[] {
  for (const master of masters) master.powerOff();
  return masters.map(({ host }) => {
    host.election = election;
    return cluster.boot(host);
  });
}

function untilLeader(cluster: Cluster): Promise<boolean> {
  return cluster.world.run(LONG_MS, () => cluster.leader !== undefined);
}

for (const place of ["renamed", "elsewhere"] as const) {
  scenario(
    `a wrong file starts no second copy, and stops nobody (${place})`,
    async (cluster, world, { a, b, c }) => {
      const elections = stateless(cluster);
      const [wrong] = reboot(elections, elections[place], b);
      await world.run(LONG_MS);
      assert.deepEqual(wrong!.memory!.status.electionChange?.rivals, ["a:8081", "c:8081"]);
      assert.equal(await confirmElection(cluster, wrong!), "rivals");
      a.kill();
      assert.ok(await world.run(1000, () => c.isLeading));
      // Although a is still away.
      const [corrected] = reboot(elections, elections.own, wrong!);
      c.stop();
      assert.ok(await world.run(LONG_MS, () => corrected!.isLeading));
    },
    STATELESS,
  );

  scenario(
    `a host that returns with the old file does not lead (${place})`,
    async (cluster, world, { a, b, c }) => {
      const elections = stateless(cluster);
      c.powerOff();
      const [first] = reboot(elections, elections[place], a, b);
      await world.run(LONG_MS);
      assert.deepEqual(first!.memory!.status.electionChange?.awaited, ["c:8081"]);
      assert.equal(await confirmElection(cluster, first!), "confirmed");
      assert.ok(await untilLeader(cluster));
      // The same ZooKeeper tells it, and otherwise only the other masters can.
      if (place === "renamed") cluster.separate("c", ["a", "b"], 2 * LONG_MS);
      const returned = cluster.start("c");
      await world.run(LONG_MS);
      assert.equal(returned.memory!.defect?.code, "election");
      const [corrected] = reboot(elections, elections[place], returned);
      await world.run(SESSION_MS);
      assert.equal(corrected!.memory!.standing.hasJoined, true);
    },
    STATELESS,
  );
}

scenario(
  "silence is no proof that the former election is over",
  async (cluster, world, { a, b, c }) => {
    const elections = stateless(cluster);
    cluster.separate("a", ["b", "c"], Infinity);
    reboot(elections, elections.elsewhere, b, c);
    await world.run(LONG_MS);
    assert.ok(a.isLeading);
  },
  STATELESS,
);

scenario("two wrong files that differ make no two elections", async (cluster, world, { a, b }) => {
  const elections = stateless(cluster);
  reboot(elections, { ...elections.elsewhere, namespace: "/flink/a" }, a);
  reboot(elections, { ...elections.elsewhere, namespace: "/flink/b" }, b);
  assert.ok(!await world.run(2 * LONG_MS, () => cluster.leader !== undefined));
}, { ...STATELESS, masterCount: 2 });

scenario(
  "a candidate that conf/masters lacks keeps its election open",
  async (cluster, world, { a }) => {
    const elections = stateless(cluster);
    const unlisted = cluster.start("x");
    a.stop();
    assert.ok(await world.run(LONG_MS, () => unlisted.isLeading));
    reboot(elections, elections.renamed, a);
    await world.run(2 * LONG_MS);
    assert.ok(unlisted.isLeading);
  },
  { ...STATELESS, masterCount: 1 },
);

scenario("a new host with a wrong file asks the others", async (cluster, world, { a }) => {
  const elections = stateless(cluster);
  cluster.configured = [...cluster.configured, "x"];
  const host = cluster.addHost("x");
  host.election = elections.renamed;
  const added = cluster.boot(host);
  await world.run(LONG_MS);
  assert.deepEqual([a.isLeading, added.memory!.defect?.code], [true, "election"]);
}, STATELESS);

scenario(
  "without state, an emptied ZooKeeper needs only a restart",
  async (cluster, _, { a, b, c }) => {
    const elections = stateless(cluster);
    elections.empty(elections.own);
    reboot(elections, elections.own, a, b, c);
    assert.ok(await untilLeader(cluster));
  },
  STATELESS,
);

scenario("no program starts without its state", async (cluster, world, { a, b, c }) => {
  const elections = new Elections(cluster);
  elections.empty(elections.own);
  reboot(elections, elections.own, a, b, c);
  assert.ok(!await untilLeader(cluster));
  assert.ok(cluster.processes.every(({ memory }) => memory!.defect?.code === "lost-state"));
  await elections.acceptLoss(elections.own);
  assert.ok(await world.run(2000, () => cluster.leader !== undefined));
});

scenario(
  "a replaced host learns of the state, and keeps that knowledge",
  async (cluster, world, { a, b }) => {
    const elections = new Elections(cluster);
    elections.empty(elections.own);
    cluster.remove(a.host);
    const replacement = cluster.boot(cluster.addHost("a"));
    await world.run(LONG_MS);
    b.powerOff();
    const [alone] = reboot(elections, elections.own, replacement);
    await world.run(LONG_MS);
    assert.equal(await confirmElection(cluster, alone!), "confirmed");
    assert.ok(!await untilLeader(cluster));
    assert.equal(alone!.memory!.defect?.code, "lost-state");
  },
  { masterCount: 2, isFailsafe: false },
);

scenario("an acceptance counts only once", async (cluster, world) => {
  const elections = new Elections(cluster);
  await elections.acceptLoss(elections.own);
  await world.run(SESSION_MS);
  const { root, entries } = stateLayout(NAMESPACE);
  for (const path of [...cluster.ensemble.peekChildren(entries), entries, root]) {
    cluster.ensemble.remove(path);
  }
  elections.home = undefined;
  cluster.leader!.kill();
  assert.ok(!await untilLeader(cluster));
});

scenario(
  "a new state of a new master is not that of the cluster",
  async (cluster, world, { a, b }) => {
    const elections = new Elections(cluster);
    const { onTakeover } = cluster;
    elections.empty(elections.own);
    cluster.remove(a.host);
    b.powerOff();
    // Nothing tells it from the first master of a new cluster.
    cluster.onTakeover = () => {};
    const replacement = cluster.boot(cluster.addHost("a"));
    assert.ok(await untilLeader(cluster));
    cluster.onTakeover = onTakeover;
    const returned = cluster.start("b");
    await world.run(LONG_MS);
    assert.ok(replacement.isLeading);
    replacement.stop();
    await world.run(LONG_MS);
    assert.equal(returned.memory!.defect?.code, "lost-state");
  },
  { masterCount: 2 },
);

scenario(
  "a leader outlasts the loss of all that it remembers",
  async (cluster, world, { a, b }) => {
    const elections = new Elections(cluster);
    elections.empty(elections.own, { isAhead: true });
    assert.ok(!await world.run(2 * LONG_MS, () => !a.isLeading));
    assert.equal(b.memory!.defect?.code, "lost-state");
  },
);

scenario("a deleted identity stops nobody", async (cluster, world, { a }) => {
  cluster.separate("a", ["b", "c"], Infinity);
  cluster.ensemble.remove(layout.identity);
  assert.ok(!await world.run(LONG_MS, () => !a.isLeading));
  a.kill();
  assert.ok(await world.run(1000, () => cluster.leader !== undefined));
}, { isFailsafe: false });

scenario("a lost or unwritable record delays no failover", async (cluster, world, { a, b, c }) => {
  c.powerOff();
  b.kill();
  b.host.memory = undefined;
  b.host.isDiskFull = true;
  const restarted = cluster.start("b");
  await world.run(2 * SESSION_MS);
  cluster.separate("b", ["a", "c"], Infinity);
  a.kill();
  assert.ok(await world.run(200, () => restarted.isLeading));
}, { isFailsafe: false });

Deno.test("random changes of the election violate no guarantee", async () => {
  for (let seed = 1; seed <= shortOrFull(2, 24); seed++) {
    const { violation } = await simulateElections(seed);
    const replay = `tools/faults.sh simulation --elections --seed ${seed}`;
    assert.equal(violation, undefined, `${violation}: ${replay}`);
  }
});
