/** Takes more than two minutes, because each rule needs a process that loads its weakened source. */
import assert from "node:assert/strict";
import { runWeakened, VIOLATION, WEAKENED_RULES } from "./weakened_rules.ts";

/** Loading a test file costs more than most scenarios. */
function filesWith(scenario: string): string[] {
  return Array.from(Deno.readDirSync(import.meta.dirname!), ({ name }) => name).filter((name) =>
    name.endsWith("_test.ts") &&
    Deno.readTextFileSync(new URL(name, import.meta.url)).includes(scenario)
  );
}

for (const [name, rule] of Object.entries(WEAKENED_RULES)) {
  Deno.test(`the simulation detects a weakened rule: ${name}`, async () => {
    const files = filesWith(rule.scenario);
    assert.ok(files.length > 0, `no test file has the scenario "${rule.scenario}"`);
    assert.match(
      await runWeakened(rule, ["test", "--filter", rule.scenario, ...files]),
      VIOLATION,
    );
  });
}
