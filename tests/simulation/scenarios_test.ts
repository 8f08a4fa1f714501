import assert from "node:assert/strict";
import { delay } from "../../src/base/async/delay.ts";
import { REMOVAL_DELAY_MS } from "../../src/election/failsafe/record_keeper.ts";
import { shortOrFull } from "../support/full_run.ts";
import { Cluster, HOSTS, layout, type Settings } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import type { Master } from "./master.ts";
import { simulate } from "./random_faults.ts";
import { World } from "./world.ts";

const SESSION_MS = 4000;
const LONG_MS = 5 * SESSION_MS;
const DEFAULTS: Settings = {
  sessionTimeoutMs: SESSION_MS,
  tickTimeMs: 250,
  isFailsafe: true,
  hasTokens: true,
  masterCount: 3,
};

/** Starts masters in the order a, b, c. The cluster checks the guarantees all the time. */
function scenario(
  name: string,
  act: (cluster: Cluster, world: World, masters: Record<"a" | "b" | "c", Master>) => Promise<void>,
  settings: Partial<Settings> = {},
): void {
  Deno.test(name, async () => {
    using world = new World(1);
    const cluster = new Cluster(world, { ...DEFAULTS, ...settings });
    try {
      for (const host of HOSTS.slice(0, cluster.settings.masterCount)) {
        cluster.start(host);
        await world.run(1000);
      }
      await act(cluster, world, Object.fromEntries(cluster.masters) as Parameters<typeof act>[2]);
    } catch (error) {
      console.log(world.trace.join("\n"));
      throw error;
    }
  });
}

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
    assert.deepEqual([a.isLeading, cluster.commandCount, a.leadership!.failsafe?.kind], [
      true,
      1,
      "ready",
    ]);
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
  "a restarted master keeps the promise of its former process",
  async (cluster, world, { b }) => {
    cluster.separate("a", SERVERS, LONG_MS);
    await world.run(SESSION_MS - 500);
    b.kill();
    cluster.separate("a", ["b"], LONG_MS);
    const restarted = cluster.start("b");
    assert.ok(await world.run(SESSION_MS + 100, () => restarted.isLeading));
  },
  { masterCount: 2 },
);

scenario("a master that joins during an outage does not lead", async (cluster, world, { a }) => {
  for (const host of ["a", "b", "c"]) cluster.separate(host, SERVERS, LONG_MS);
  const joined = cluster.start("d");
  await world.run(LONG_MS - 1);
  assert.match(joined.services!.member!.problem!, /does not know this master/);
  await world.run(SESSION_MS);
  assert.deepEqual([a.isLeading, a.leadership!.failsafe?.members.length], [true, 4]);
});

scenario("a replayed answer is no promise", async (cluster, world, { b }) => {
  cluster.confusedUntil = Infinity;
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
  "an older version turns the mode off, also while it is absent",
  async (cluster, world, { a }) => {
    cluster.start("d", { isOld: true });
    await world.run(1000);
    cluster.masters.get("d")!.kill();
    await world.run(1000);
    const { problem } = a.leadership!.failsafe!;
    for (const host of ["a", "b", "c"]) cluster.separate(host, SERVERS, LONG_MS);
    const old = cluster.start("d", { isOld: true });
    assert.ok(await world.run(LONG_MS, () => old.isLeading));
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

Deno.test("random faults violate no guarantee, and a seed repeats its trace", async () => {
  assert.deepEqual((await simulate(1)).trace, (await simulate(1)).trace);
  for (let seed = 2; seed <= shortOrFull(4, 12); seed++) {
    const { violation } = await simulate(seed);
    assert.equal(violation, undefined, `${violation}: tools/faults.sh simulation --seed ${seed}`);
  }
});
