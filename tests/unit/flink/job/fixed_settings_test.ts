import assert from "node:assert/strict";
import { newApplication } from "../../../../src/flink/application.ts";
import { fixedSettings, ignoredChanges } from "../../../../src/flink/job/fixed_settings.ts";
import { flinkWith } from "../installation.ts";

async function warning(before: string[], after: string[], args: string[] = []): Promise<string> {
  await using first = await flinkWith(before);
  await using second = await flinkWith(after);
  const application = newApplication({ arguments: args });
  return ignoredChanges({ ...application, settings: fixedSettings(application, first) }, second) ??
    "";
}

Deno.test("ignoredChanges() names the settings of a job that were changed, removed or added", async () => {
  assert.match(
    await warning(
      ["parallelism:", "  default: 1", "restart-strategy.type: none"],
      ["parallelism.default: 4", "execution.checkpointing.interval: 1s"],
    ),
    /default \(from 1 to 4\), .*type \(from none to unset\), .*interval \(from unset to 1s\)/,
  );
});

Deno.test("ignoredChanges() leaves out what takes effect, and what the arguments override", async () => {
  assert.equal(await warning([], ["heartbeat.timeout: 9000", "restart-strategy.type: none"]), "");
  assert.equal(await warning([], ["parallelism.default: 4"], ["-Dparallelism.default=2"]), "");
});

Deno.test("the parameters of a job are not recorded, and a record without settings is not compared", async () => {
  await using flink = await flinkWith([
    "pipeline.global-job-parameters: secret",
    "pipeline.name: a",
  ]);
  const application = newApplication({ arguments: [] });
  assert.deepEqual(fixedSettings(application, flink), { "pipeline.name": "a" });
  assert.equal(ignoredChanges(application, flink), undefined);
});
