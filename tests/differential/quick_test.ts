import { firstOrAll } from "../support/full_run.ts";
import { run } from "./differential_run.ts";
import { servers } from "./servers.ts";

const OPERATIONS = 1000;
const REDUCTION_LIMIT_MS = 30_000;

// tools/test/differential.sh tries random seeds.
for (const seed of firstOrAll(1, [1, 2])) {
  Deno.test(`the embedded server answers like Apache ZooKeeper: seed ${seed}`, async () => {
    await run({
      seed,
      operations: OPERATIONS,
      servers,
      reductionLimitMs: REDUCTION_LIMIT_MS,
    });
  });
}
