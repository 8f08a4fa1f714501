import assert from "node:assert/strict";
import { RULES } from "../../../src/diagnosis/rules/diagnosis.ts";
import type { Rule } from "../../../src/diagnosis/rules/finding.ts";
import { APPLICATION_ENDED } from "../../../src/flink/application_rules.ts";
import { FLINK_RULES } from "../../../src/flink/diagnosis.ts";
import { commandsIn } from "./row.ts";
import { FLINK_TABLE, TABLE, type Table } from "./table.ts";

function assertComplete(
  { rows, elsewhere, withoutCommand }: Table,
  rules: readonly Rule<never>[],
): void {
  const followed = [...rows.map(({ finding }) => finding), ...Object.values(elsewhere)].flat();
  const names = new Set(rules.map(({ name }) => name));
  assert.deepEqual([...names.symmetricDifference(new Set([...followed, ...withoutCommand]))], []);
  for (const [file, findings] of Object.entries(elsewhere)) {
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    assert.deepEqual(findings.filter((name) => !text.includes(name)), [], file);
  }
  for (const rule of rules.filter(({ name }) => withoutCommand.includes(name))) {
    assert.deepEqual(commandsIn(adviceOf(rule)), [], `${rule.name} needs a row`);
  }
}

/** The source shows all branches. Advice without parameters may be a constant, which only its result shows. */
function adviceOf(rule: Rule<never>): string {
  const { advice } = rule as { advice?: () => string };
  return advice?.length === 0 ? advice() : String(advice);
}

Deno.test("each finding has a row, unless its advice names no command", () => {
  assertComplete(TABLE, RULES);
  const ofFlink = FLINK_RULES.filter((rule) => !RULES.some((shared) => shared === rule));
  assertComplete(FLINK_TABLE, [...ofFlink, APPLICATION_ENDED]);
});
