import assert from "node:assert/strict";
import { RULES } from "../../../src/diagnosis/rules/diagnosis.ts";
import type { Rule } from "../../../src/diagnosis/rules/finding.ts";
import { APPLICATION_ENDED } from "../../../src/flink/application_rules.ts";
import { FLINK_RULES } from "../../../src/flink/diagnosis.ts";
import { possibleCommands } from "./advice_source.ts";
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
  const withoutRow = rules.filter(({ name }) => withoutCommand.includes(name))
    .flatMap((rule) => possibleCommands(rule).map((command) => `${rule.name}: ${command}`));
  assert.deepEqual(withoutRow, []);
}

Deno.test("commands are also found in the functions and constants that advice uses", () => {
  const of = (name: string) => possibleCommands(RULES.find((rule) => rule.name === name)!).join();
  assert.match(of("command-failing"), /masterd apply/);
  assert.match(of("different-versions"), /masterd resume/);
  assert.match(of("zookeeper-disk"), /zookeeper\.sh/);
});

Deno.test("commands are also found in the sentence of a finding", () => {
  const of = (name: string) => possibleCommands(RULES.find((rule) => rule.name === name)!).join();
  assert.match(of("fence-failed"), /masterd fence confirm/);
  assert.match(of("disk-held"), /masterd program start --force/);
});

Deno.test("each finding has a row, unless it names no command", () => {
  assertComplete(TABLE, RULES);
  const ofFlink = FLINK_RULES.filter((rule) => !RULES.some((shared) => shared === rule));
  assertComplete(FLINK_TABLE, [...ofFlink, APPLICATION_ENDED]);
});
