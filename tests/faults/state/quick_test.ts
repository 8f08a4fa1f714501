/** A small version of the state fault tests that runs from the sources. */
import assert from "node:assert/strict";
import { testSeed } from "../../support/random_source.ts";
import { startCluster } from "../small_cluster.ts";
import { firstOrAll } from "../../support/full_run.ts";
import { FAILOVERS } from "./failovers.ts";
import { StateRuns } from "./state_runs.ts";

/** First one of each kind: crash, freeze, late writes, partition and switchover. */
const STATE_FAILOVERS = [
  ...["crash", "freezeWithGuards", "latePut", "drop", "switchover"] as const,
  ...["deleteLatchNode", "crashWithGuards", "holdReplies", "refuse", "deleteLatchNode"] as const,
];

Deno.test("T31: acknowledged writes survive each failover, and no late put is applied", async () => {
  await using cluster = await startCluster();
  const seed = testSeed();
  const stateRuns = new StateRuns();
  for (const kind of firstOrAll(3, STATE_FAILOVERS)) {
    const failover = FAILOVERS[kind];
    console.log(`SEED=${seed}: ${failover.title}`);
    const { failures } = await stateRuns.run(cluster, failover, seed);
    assert.deepEqual(failures, []);
  }
  console.log(String(stateRuns.tally));
});
