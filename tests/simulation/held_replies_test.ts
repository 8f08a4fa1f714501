/** Repeats short runs, and holds back each reply to a master in turn. The fault strikes while that reply is in flight. */
import assert from "node:assert/strict";
import { shortOrFull } from "../support/full_run.ts";
import { deviceOf } from "./claims.ts";
import type { Cluster, Settings } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { expectFencedRecovery, FENCE_SETTINGS } from "./fence_faults.ts";
import type { Master } from "./master.ts";
import { expectRecovery } from "./recovery.ts";
import { runScenario } from "./scenario.ts";

/** The later replies of a run are mostly heartbeats and promises that repeat. */
const STRIDE = shortOrFull(3, 1);

type Masters = Record<"a" | "b" | "c", Master>;

interface ShortRun {
  settings: Partial<Settings>;
  /** The master whose replies are held. */
  receiver: keyof Masters;
  act: (cluster: Cluster, masters: Masters) => void;
  /** For how long after `act` replies count. */
  ms: number;
  fault: (cluster: Cluster, masters: Masters) => void;
}

function isolate(cluster: Cluster, { name }: Master): void {
  const others = [...SERVERS, ...cluster.nodes.filter((node) => node !== name)];
  cluster.separate(name, others, 3 * cluster.settings.sessionTimeoutMs);
}

const RUNS: Record<string, ShortRun> = {
  "promises": {
    settings: {},
    receiver: "a",
    act: (cluster, { c }) => {
      c.kill();
      cluster.start("c");
    },
    ms: 3000,
    fault: (cluster) => cluster.separate("a", SERVERS, 3 * cluster.settings.sessionTimeoutMs),
  },
  "the records of terms": {
    settings: { masterCount: 2, isFailsafe: false },
    receiver: "b",
    act: (cluster) => cluster.switchOver(),
    ms: 500,
    fault: (cluster, { b }) => isolate(cluster, b),
  },
  "claims": {
    settings: { ...FENCE_SETTINGS, masterCount: 2, isFailsafe: false },
    receiver: "b",
    act: (cluster) => cluster.switchOver(),
    ms: 3000,
    fault: (_, { b }) => deviceOf(b).pause(60_000, { stopsClock: true }),
  },
  "saves": {
    settings: { masterCount: 2, hasFiles: true },
    receiver: "a",
    act: (_, { a }) => a.stop(),
    ms: 500,
    fault: (cluster, { a }) => {
      isolate(cluster, a);
      cluster.world.actor.after(5 * cluster.settings.sessionTimeoutMs, () => cluster.start("a"));
    },
  },
};

/** Returns whether the run has that many replies. */
async function runWith(
  { settings, receiver, act, ms, fault }: ShortRun,
  held: number,
): Promise<boolean> {
  let isHeld = false;
  await runScenario(async (cluster, world, masters) => {
    const { sessionTimeoutMs } = cluster.settings;
    await world.run(2 * sessionTimeoutMs);
    let count = 0;
    cluster.network.holdReply = (to) => {
      if (to !== receiver || count++ !== held) return 0;
      isHeld = true;
      world.actor.after(sessionTimeoutMs / 8, () => fault(cluster, masters));
      return sessionTimeoutMs / 4;
    };
    act(cluster, masters);
    await world.run(ms);
    cluster.network.holdReply = undefined;
    await world.run(7 * sessionTimeoutMs);
    await (settings.claims ? expectFencedRecovery : expectRecovery)(cluster);
  }, settings).catch((cause) => {
    throw new Error(`with reply ${held} in flight: ${cause.message}`, { cause });
  });
  return isHeld;
}

for (const [name, run] of Object.entries(RUNS)) {
  Deno.test(`${name} are safe, whichever reply is in flight during a fault`, async () => {
    let held = 0;
    while (await runWith(run, held)) held += held < 8 ? 1 : STRIDE;
    assert.ok(held > 5, `only ${held} replies`);
  });
}
