import assert from "node:assert/strict";
import * as exitCodes from "../../../src/base/exit_codes.ts";
import { flatCommands } from "../../../src/cli/command.ts";
import { LISTED_COMMANDS } from "../../../src/cli/commands.ts";
import { manual } from "../../../tools/docs/manual.ts";
import { ALL_RULES, findingReference } from "../../../tools/docs/manual/finding_reference.ts";
import { manPage } from "../../../tools/docs/manual/man_page.ts";
import { EXIT_CODES } from "../../../tools/docs/manual/reference.ts";

Deno.test("the generated pages of docs are up to date", async () => {
  for (const { file, actual, expected } of await manual()) {
    assert.ok(actual === expected, `${file.pathname} is stale: \`make manual\` writes it`);
  }
});

Deno.test("EXIT_CODES contains every exit code used in the code", () => {
  const used = Object.values(exitCodes);
  const ofSignals = [130, 143];
  const named = EXIT_CODES.map(([code]) => code).filter((code) => !ofSignals.includes(code));
  assert.deepEqual([...new Set(used)].sort(), named.sort());
});

Deno.test("manPage() contains every command, and no text that roff would interpret", () => {
  const page = manPage(LISTED_COMMANDS, "1.2.3");
  for (const [name] of flatCommands(LISTED_COMMANDS)) {
    assert.ok(page.includes(`\nmasterd ${name.replaceAll("-", "\\-")} `), name);
  }
  const known = /^\.(\\"|TH|SH|SS|B|I|TP|PP|RS|RE|nf|fi|sp)( |$)/;
  const orders = page.split("\n").filter((line) => /^[.']/.test(line));
  assert.deepEqual(orders.filter((line) => !known.test(line)), []);
});

Deno.test("findingReference() rejects a rule without an entry, and an entry without a rule", () => {
  assert.throws(
    () => findingReference([...ALL_RULES, { ...ALL_RULES[0]!, name: "new" }]),
    /: new$/,
  );
  assert.throws(
    () => findingReference(ALL_RULES.filter(({ name }) => name !== "paused")),
    /: paused$/,
  );
});

Deno.test("the alert rules name only findings that exist", async () => {
  const rules = await Deno.readTextFile(
    new URL("../../../conf/prometheus/masterd.rules.yml", import.meta.url),
  );
  const names = [...rules.matchAll(/(?:findings\.md#|name=~?")([a-z|-]+)/g)].flatMap(([, list]) =>
    list!.split("|")
  );
  assert.ok(names.length > 0);
  assert.deepEqual(names.filter((name) => !ALL_RULES.some((rule) => rule.name === name)), []);
});
