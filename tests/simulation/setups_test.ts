/** Each setup of the manual, with the times of `init`, under each loss of one host other than the leader's. */
import assert from "node:assert/strict";
import { leaseBudget } from "../../src/election/lease.ts";
import type { PlannedTiming } from "../../src/hosts/init/timing.ts";
import { shortOrFull } from "../support/full_run.ts";
import { planOfSetup, SETUPS } from "../support/manual_setups.ts";
import type { Cluster, Settings } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { runScenario, scenario } from "./scenario.ts";
import type { World } from "./world.ts";

const TIMINGS: Record<string, PlannedTiming[]> = {};
for (
  const [name, calls] of Object.entries({
    ...SETUPS,
    "`--failover-time 2s`": ["--command app --failover-time 2s"],
  })
) {
  TIMINGS[name] = (await Promise.all(calls.map(planOfSetup))).map(({ timing }) => timing);
}

interface Loss {
  host: "standby" | "witness";
  hasLeadersServer: boolean;
  leadsZooKeeper: boolean;
}

const LOSSES = (["standby", "witness"] as const).flatMap((host): Loss[] => [
  { host, hasLeadersServer: true, leadsZooKeeper: false },
  { host, hasLeadersServer: false, leadsZooKeeper: true },
  { host, hasLeadersServer: true, leadsZooKeeper: true },
]);
const ELECTION_MS = { idle: 300, busy: 1000 };

function settingsOf(timing: PlannedTiming): Partial<Settings> {
  const { sessionTimeoutMs, tickTimeMs, toleratedMs } = timing;
  return { sessionTimeoutMs, tickTimeMs, reserveMs: leaseBudget(timing).heldMs - toleratedMs };
}

/** The manual allows a stop during an election of busy servers below 3 s, and of idle ones below 2 s. */
async function loseHost(cluster: Cluster, loss: Loss): Promise<void> {
  const { world, ensemble, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  await world.run(world.between(0, 2 * tickTimeMs));
  const leader = cluster.leader!;
  const lost = world.pick(
    SERVERS.filter((one) => (one === leader.server) === loss.hasLeadersServer),
  );
  if (loss.host === "standby") cluster.masters.get("b")!.powerOff();
  cluster.separate(lost, cluster.nodes, Infinity);
  ensemble.stop([lost], Infinity);
  if (loss.leadsZooKeeper) {
    ensemble.isolate(SERVERS, sessionTimeoutMs < 3000 ? ELECTION_MS.idle : ELECTION_MS.busy);
  }
  const hasStopped = await world.run(sessionTimeoutMs, () => !leader.isLeading);
  const mayStop = loss.leadsZooKeeper && sessionTimeoutMs < 2000;
  assert.ok(mayStop || !hasStopped, `a healthy command is stopped: ${JSON.stringify(loss)}`);
  assert.ok(await world.run(4 * sessionTimeoutMs, () => cluster.leader?.server !== undefined));
}

for (const [name, timings] of Object.entries(TIMINGS)) {
  Deno.test(`the command outlasts the loss of another host: ${name}`, async () => {
    const distinct = new Map(timings.map(settingsOf).map((one) => [JSON.stringify(one), one]));
    for (const times of distinct.values()) {
      for (const loss of LOSSES) {
        // The promise of the standby would hide a late heartbeat after the loss of the witness.
        const masters = loss.host === "witness" ? { masterCount: 2, isFailsafe: false } : {};
        // Seeds differ in the order of the servers, and in the moment between two heartbeats.
        for (let seed = 1; seed <= shortOrFull(3, 12); seed++) {
          const settings = { ...times, ...masters, seed };
          await runScenario((cluster) => loseHost(cluster, loss), settings);
        }
      }
    }
  });
}

/** A session of 20 s, and a tolerated stall of 6.45 s. */
const LONG_RESERVE = settingsOf(
  (await planOfSetup("--command app --watchdog --after-stop true")).timing,
);

function lostConnections({ trace }: World): number {
  return trace.filter((line) => line.includes("connection lost")).length;
}

Deno.test("a leader has time for a second silent server", async () => {
  for (const index of [0, 1]) {
    await runScenario(async (cluster, world, { a }) => {
      const second = SERVERS.filter((server) => server !== a.server)[index]!;
      cluster.separate("a", [a.server!], Infinity);
      // Its socket opens in time, but the handshake gets no response.
      cluster.network.slowDown(second, "a", { ms: Infinity, delayMs: 400 });
      await world.run(20_000, () => a.server === undefined);
      await world.run(200);
      cluster.separate("a", [second], Infinity);
      assert.ok(!await world.run(20_000, () => !a.isLeading), "a healthy command is stopped");
    }, { ...LONG_RESERVE, isFailsafe: false });
  }
});

scenario("slow writes cause no endless reconnection", async (cluster, world, { a }) => {
  cluster.ensemble.slow = { until: Infinity, writeMs: 3000 };
  await world.run(20_000);
  const count = lostConnections(world);
  await world.run(60_000);
  assert.deepEqual([a.isLeading, lostConnections(world)], [true, count]);
  assert.ok(a.server);
}, LONG_RESERVE);

scenario("slow handshakes cause no endless reconnection", async (cluster, world, { a }) => {
  cluster.ensemble.stop([a.server!], 100);
  // An attempt takes two replies, and so 2.4 s.
  cluster.slowDown("a", { share: 0.06 });
  assert.ok(await world.run(100, () => a.server === undefined));
  assert.ok(await world.run(20_000, () => a.server !== undefined));
}, LONG_RESERVE);
