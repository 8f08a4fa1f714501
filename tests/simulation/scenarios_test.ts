import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import { delay } from "../../src/base/async/delay.ts";
import { REMOVAL_DELAY_MS } from "../../src/election/failsafe/record_keeper.ts";
import { forgetMoves, holdFailback } from "../../src/election/move_record.ts";
import { MAX_FAILBACKS } from "../../src/election/move_record.ts";
import { PROBATION_MS } from "../../src/master/policy/who_leads.ts";
import { shortOrFull } from "../support/full_run.ts";
import { type Cluster, HOSTS, layout } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { simulate } from "./random_faults.ts";
import { LONG_MS, scenario, SESSION_MS } from "./scenario.ts";

const OUTAGES: Record<string, [ms: number, cause: (cluster: Cluster, ms: number) => unknown]> = {
  "ten minutes without a quorum": [600_000, ({ ensemble }, ms) => ensemble.isolate(SERVERS, ms)],
  "slow writes": [
    LONG_MS,
    ({ ensemble, world }, ms) => ensemble.slow = { until: world.now + ms, writeMs: 3000 },
  ],
  "a freeze that expires all sessions": [
    LONG_MS,
    ({ ensemble }, ms) => ensemble.actor.freeze(ms),
  ],
};

for (const [outage, [ms, cause]] of Object.entries(OUTAGES)) {
  scenario(`the command outlasts ${outage}`, async (cluster, world, { a }) => {
    cause(cluster, ms);
    await world.run(ms - 1);
    assert.equal(a.leadership!.failsafe?.kind, "active");
    const { counter } = cluster;
    await world.run(LONG_MS);
    assert.deepEqual(
      [a.isLeading, cluster.commandCount, a.leadership!.failsafe?.kind],
      [true, 1, "ready"],
    );
    assert.ok(cluster.counter > counter);
  }, { hasTokens: false });
}

scenario(
  "neither a past outage nor a restart delays the failover after a crash",
  async (cluster, world, { a, b }) => {
    cluster.ensemble.stop(SERVERS, SESSION_MS);
    await world.run(SESSION_MS + 1500);
    a.kill();
    assert.ok(await world.run(100, () => b.isLeading));
    const restarted = cluster.start("a");
    await world.run(200);
    b.kill();
    assert.ok(await world.run(100, () => restarted.isLeading));
  },
  { masterCount: 2 },
);

scenario(
  "a leader that alone has lost ZooKeeper is replaced after the promises",
  async (cluster, world, { b }) => {
    cluster.separate("a", SERVERS, LONG_MS);
    assert.ok(await world.run(2 * SESSION_MS + 1000, () => b.isLeading));
  },
);

scenario("one missing promise stops the leader", async (cluster, world, { c }) => {
  for (const host of ["a", "b"]) cluster.separate(host, [...SERVERS, "c"], LONG_MS);
  assert.ok(await world.run(SESSION_MS + 1000, () => c.isLeading));
});

scenario(
  "a restarted master keeps the promise of its former process, even with a full disk",
  async (cluster, world, { b }) => {
    b.host.isDiskFull = true;
    cluster.separate("a", SERVERS, LONG_MS);
    await world.run(SESSION_MS - 500);
    b.kill();
    cluster.separate("a", ["b"], LONG_MS);
    const restarted = cluster.start("b");
    assert.ok(await world.run(SESSION_MS + 100, () => restarted.isLeading));
  },
  { masterCount: 2, trustsExpiry: true },
);

scenario("a master that joins during an outage does not lead", async (cluster, world, { a }) => {
  for (const host of ["a", "b", "c"]) cluster.separate(host, [...SERVERS, "d"], LONG_MS);
  const joined = cluster.start("d");
  await world.run(LONG_MS - 1);
  assert.match(joined.member!.problem!, /does not know this master/);
  await world.run(SESSION_MS);
  assert.deepEqual([a.isLeading, a.leadership!.failsafe?.members.length], [true, 4]);
});

scenario("a replayed answer is no promise", async (cluster, world, { b }) => {
  cluster.peers.confusedUntil = Infinity;
  cluster.peers.replayChance = 1;
  cluster.separate("a", [...SERVERS, "b"], LONG_MS);
  assert.ok(await world.run(SESSION_MS + 1000, () => b.isLeading));
}, { masterCount: 2 });

scenario(
  "a dead member is removed, and the mode works without it",
  async (cluster, world, { a, c }) => {
    c.kill();
    await world.run(REMOVAL_DELAY_MS - 1000);
    assert.match(a.leadership!.failsafe!.problem!, /^c:8081 gives no promise/);
    await world.run(2000);
    cluster.ensemble.stop(SERVERS, LONG_MS);
    assert.equal(await world.run(LONG_MS, () => !a.isLeading), false);
  },
);

scenario(
  "an unlisted member is removed at once, and does not lead if it was only cut off",
  async (cluster, world, { a, c }) => {
    cluster.configured = ["a", "b"];
    a.reload();
    cluster.separate("c", ["a", "b"], Infinity);
    cluster.separate("c", SERVERS, 3 * SESSION_MS);
    await world.run(2 * SESSION_MS);
    for (const host of ["a", "b"]) cluster.separate(host, SERVERS, Infinity);
    assert.equal(await world.run(LONG_MS, () => !a.isLeading), false);
    assert.match(c.member!.problem!, /a:8081 may still lead/);
  },
);

scenario(
  "a member without promises turns the mode off, also while it is absent",
  async (cluster, world, { a }) => {
    cluster.start("d", { isForeign: true });
    await world.run(1000);
    cluster.masters.get("d")!.kill();
    await world.run(1000);
    const { problem } = a.leadership!.failsafe!;
    for (const host of ["a", "b", "c"]) cluster.separate(host, SERVERS, LONG_MS);
    const foreign = cluster.start("d", { isForeign: true });
    assert.ok(await world.run(LONG_MS, () => foreign.isLeading));
    assert.equal(problem, "it is not supported by d:8081");
  },
);

scenario("a foreign candidate turns the mode off until a reset", async (cluster, world, { a }) => {
  cluster.operate("another program", async (zk, signal) => {
    await zk.create(`${layout.latch}/latch-`, new Uint8Array(), {
      mode: "ephemeralSequential",
      signal,
    });
    await delay(500, { signal });
    return "leaves";
  });
  await world.run(1000);
  assert.match(a.leadership!.failsafe!.problem!, /a candidate other than masterd/);
  cluster.resetFailsafe();
  await world.run(1000);
  assert.equal(a.leadership!.failsafe?.kind, "ready");
});

for (const isFailsafe of [false, true]) {
  scenario(
    `the leader of a pause resumes after a disconnection (failsafe: ${isFailsafe})`,
    async (cluster, world, { a }) => {
      cluster.pause();
      await world.run(1000);
      cluster.separate("a", [...SERVERS, ...HOSTS], 15_000);
      await world.run(14_999);
      assert.equal(cluster.leader?.name, undefined);
      assert.ok(await world.run(2000, () => a.isLeading));
    },
    { isFailsafe },
  );
}

const FAILBACK_MS = 10_000;
const PREFERRING_C = { priorities: { b: 5, c: 10 } };
const FAILING_BACK = { priorities: { c: 10 }, failbackDelayMs: FAILBACK_MS };

scenario(
  "the best healthy standby is next, and the leader stays",
  async (cluster, world, { a, c }) => {
    assert.deepEqual(await cluster.readQueue(), ["a", "c", "b"]);
    cluster.unfitUntil.c = world.now + SESSION_MS;
    await world.run(2000);
    assert.deepEqual(await cluster.readQueue(), ["a", "b", "c"]);
    await world.run(LONG_MS);
    assert.equal(cluster.commandCount, 1);
    a.kill();
    assert.ok(await world.run(50, () => c.isLeading));
  },
  PREFERRING_C,
);

scenario("a switchover and a pause override priorities", async (cluster, world, { b }) => {
  cluster.switchOver("b:8081");
  await world.run(SESSION_MS);
  assert.deepEqual(await cluster.readQueue(), ["b", "c", "a"]);
  cluster.pause();
  await world.run(1000);
  b.kill();
  const restarted = cluster.start("b");
  assert.ok(await world.run(1000, () => restarted.isLeading));
}, PREFERRING_C);

scenario("failback waits until the preferred master is stable", async (cluster, world, { a }) => {
  const disturbances = [
    () => (cluster.masters.get("c")!.kill(), cluster.start("c")),
    () => cluster.unfitUntil.c = world.now + 1500,
    () => cluster.pause(),
    () => {},
    () => cluster.resume(),
    () => cluster.maintenanceOn("c"),
    () => {},
    () => cluster.maintenanceOff("c"),
    () =>
      cluster.operate("hold", async (zk, signal) => {
        await holdFailback(zk, { layout, acl: OPEN_ACL, signal });
        return await delay(SESSION_MS, { signal }).then(String);
      }),
  ];
  for (const disturb of disturbances) {
    disturb();
    await world.run(0.7 * FAILBACK_MS);
    assert.ok(a.isLeading);
  }
  await world.run(LONG_MS);
  assert.deepEqual([cluster.leader?.name, cluster.commandCount], ["c", 2]);
}, FAILING_BACK);

scenario("failback does not disturb failsafe mode", async (cluster, world, { a, c }) => {
  cluster.ensemble.isolate(SERVERS, LONG_MS);
  assert.ok(!await world.run(LONG_MS, () => !a.isLeading));
  assert.ok(await world.run(LONG_MS, () => c.isLeading));
}, FAILING_BACK);

scenario("failback gives up on a master that fails whenever it leads", async (cluster, world) => {
  while (await world.run(100_000, () => cluster.leader?.name === "c")) {
    assert.ok(cluster.failbacks.length <= MAX_FAILBACKS, "leadership flaps");
    cluster.leader!.kill();
    cluster.start("c");
  }
  assert.equal(cluster.failbacks.length, MAX_FAILBACKS);
  assert.deepEqual(cluster.leader!.moves.status.failback, { to: "c:8081", inMs: null });
  cluster.operate("reset", (zk, signal) => forgetMoves(zk, { layout, signal }).then(String));
  assert.ok(await world.run(SESSION_MS, () => cluster.leader?.name === "c"));
}, { ...FAILING_BACK, failbackDelayMs: 1000 });

scenario("a failback that has lasted does not delay the next", async (cluster, world, { c }) => {
  await world.run(PROBATION_MS + 3 * FAILBACK_MS);
  assert.ok(c.isLeading);
  c.kill();
  const restarted = cluster.start("c");
  assert.ok(await world.run(3 * FAILBACK_MS, () => restarted.isLeading));
}, { ...FAILING_BACK, sessionTimeoutMs: 40_000, isFailsafe: false });

scenario(
  "maintenance lasts across restarts, and keeps failsafe mode",
  async (cluster, world, { a, c }) => {
    cluster.maintenanceOn("a");
    await world.run(SESSION_MS);
    a.kill();
    cluster.start("a");
    await world.run(SESSION_MS);
    assert.deepEqual(await cluster.readQueue(), ["c", "b"]);
    cluster.ensemble.isolate(SERVERS, LONG_MS);
    assert.ok(!await world.run(2 * LONG_MS, () => !c.isLeading));
    cluster.maintenanceOff("a");
    await world.run(1000);
    assert.deepEqual(await cluster.readQueue(), ["c", "b", "a"]);
  },
  PREFERRING_C,
);

scenario(
  "a standby that has not seen its maintenance does not take over",
  async (cluster, world, { a, b, c }) => {
    b.actor.freeze(1000);
    cluster.maintenanceOn("b");
    await world.run(500);
    // The command still waits for b, but has written the entry.
    cluster.inMaintenance.add("b");
    a.kill();
    assert.ok(await world.run(1000, () => c.isLeading));
  },
);

scenario("only force puts the last master into maintenance", async (cluster, world) => {
  for (let round = 0; round < 3; round++) {
    for (const host of ["a", "b", "c"]) cluster.maintenanceOn(host, { isConcurrent: true });
    await world.run(3 * SESSION_MS);
  }
  assert.equal(cluster.inMaintenance.size, 2);
  cluster.maintenanceOn(cluster.leader!.name, { isForced: true });
  await world.run(SESSION_MS);
  assert.deepEqual([cluster.inMaintenance.size, await cluster.readQueue()], [3, []]);
  cluster.maintenanceOff("c");
  assert.ok(await world.run(1000, () => cluster.leader?.name === "c"));
});

scenario("a pause allows maintenance of standbys only", async (cluster, world, { a }) => {
  cluster.pause();
  for (const host of ["a", "b"]) {
    await world.run(1000);
    cluster.maintenanceOn(host);
  }
  await world.run(1000);
  assert.deepEqual([a.isLeading, [...cluster.inMaintenance]], [true, ["b"]]);
});

Deno.test("random faults violate no guarantee, and a seed repeats its trace", async () => {
  assert.deepEqual((await simulate(1)).trace, (await simulate(1)).trace);
  for (let seed = 2; seed <= shortOrFull(4, 12); seed++) {
    const { violation } = await simulate(seed);
    assert.equal(violation, undefined, `${violation}: tools/faults.sh simulation --seed ${seed}`);
  }
});

scenario("a maintenance does not wait for paused standbys", async (cluster, world, { a }) => {
  cluster.pause();
  await world.run(1000);
  a.powerOff();
  await world.run(LONG_MS);
  cluster.maintenanceOn("a");
  await world.run(1000);
  assert.match(world.trace.join("\n"), /maintenance on a.*refused/);
});
