import assert from "node:assert/strict";
import { testSeed } from "../../support/random_source.ts";
import { DurabilityRun } from "./durability/durability_run.ts";
import { shortOrFull } from "../../support/full_run.ts";

const KILLS = shortOrFull(3, 10);
const MAX_KILLS = 50;

Deno.test("a server killed under load keeps every acknowledged write and session", async () => {
  const seed = testSeed();
  console.log(`SEED=${seed}`);
  await using run = await DurabilityRun.start({ seed });
  const { report } = run;
  const hasSeenLoad = () => report.acknowledgedWrites > 100 && report.openWrites > 0;
  // On a busy machine, a round can end before the first write.
  for (let round = 0; round < KILLS || !hasSeenLoad() && round < MAX_KILLS; round++) {
    await run.round();
  }
  console.log(String(report));
  assert.deepEqual(report.failures, []);
  assert.ok(hasSeenLoad());
});
