import assert from "node:assert/strict";
import { DurabilityRun } from "../../durability/durability_run.ts";
import { shortOrFull } from "../../support/full_run.ts";

const KILLS = shortOrFull(3, 10);

Deno.test("a server killed under load keeps every acknowledged write and session", async () => {
  const seed = Number(Deno.env.get("SEED") ?? crypto.getRandomValues(new Uint32Array(1))[0]);
  console.log(`SEED=${seed}`);
  await using run = await DurabilityRun.start({ seed });
  for (let round = 0; round < KILLS; round++) await run.round();
  console.log(String(run.report));
  assert.deepEqual(run.report.failures, []);
  assert.ok(run.report.acknowledgedWrites > 100 && run.report.openWrites > 0);
});
