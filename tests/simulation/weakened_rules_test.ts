import assert from "node:assert/strict";
import { runWeakened, VIOLATION, WEAKENED_RULES } from "./weakened_rules.ts";

for (const [name, rule] of Object.entries(WEAKENED_RULES)) {
  Deno.test(`the simulation detects a weakened rule: ${name}`, async () => {
    const output = await runWeakened(rule, [
      "test",
      "--filter",
      rule.scenario,
      "scenarios_test.ts",
      "bad_days_test.ts",
      "eviction_test.ts",
      "saved_files_test.ts",
      "failing_commands_test.ts",
      "stopped_program_test.ts",
    ]);
    assert.match(output, VIOLATION);
  });
}
