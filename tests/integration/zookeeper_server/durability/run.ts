import { parseArgs } from "node:util";
import { DurabilityRun } from "./durability_run.ts";
import { seedOf, wholeNumber } from "../../../support/run_options.ts";

const { values: words } = parseArgs({
  options: {
    kills: { type: "string", default: "500" },
    seed: { type: "string" },
    binary: { type: "string" },
  },
});
const kills = wholeNumber("kills", words.kills);
const seed = seedOf(words.seed);

console.log(`seed ${seed}: ${kills} times kill -9 under load`);
await using run = await DurabilityRun.start({ seed, binary: words.binary });
let failedRounds = 0;
for (let round = 1; round <= kills; round++) {
  const before = run.report.failures.length;
  await run.round();
  const failures = run.report.failures.slice(before);
  if (failures.length > 0) {
    failedRounds++;
    console.error(`round ${round}:\n${failures.slice(0, 5).join("\n")}`);
  }
  if (round % 50 === 0 || round === kills) console.log(`${round}: ${run.report}`);
}
console.log(`\n${kills - failedRounds} passed, ${failedRounds} failed`);
Deno.exitCode = failedRounds === 0 ? 0 : 1;
