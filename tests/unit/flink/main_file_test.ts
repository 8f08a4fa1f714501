import assert from "node:assert/strict";
import { formatProblem } from "../../../src/base/config_error.ts";
import { loadFlink } from "../../../src/flink/installation.ts";
import { agrees, FILE_FORMS, readByMasterd, writeForm } from "../../support/flink/file_forms.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { flinkWith } from "./installation.ts";

Deno.test("masterd takes Flink's value from each form of a file, or refuses the line", async () => {
  await using directory = await TestDirectory.create();
  const wrong: string[] = [];
  for (const [index, form] of FILE_FORMS.entries()) {
    const homeDir = directory.path(`${index}`);
    await writeForm(form, { homeDir, version: "1.20.5" });
    const found = await readByMasterd(homeDir);
    if (!agrees(found, form)) wrong.push(`${JSON.stringify(form)}: ${found}`);
  }
  assert.deepEqual(wrong, []);
});

Deno.test("a value that Flink changes gets a warning, and so does a missing ID", async () => {
  await using changed = await flinkWith(["high-availability.cluster-id: 1.20", "x.fraction: 0.40"]);
  assert.match(changed.warnings.map(formatProblem).join("\n"), /^[^\n]*:3: .*Flink reads 1\.2,.*$/);
  await using missing = await flinkWith([], { hasId: false });
  assert.match(missing.warnings.map(formatProblem).join(), /cluster-id: is not set/);
});

Deno.test("a file whose value Flink cannot use still loads for a stop", async () => {
  await using flink = await flinkWith([]);
  await flink.write(
    "conf/flink-conf.yaml",
    'high-availability: "zookeeper"',
    'high-availability.zookeeper.quorum: "a:2181"',
  );
  const { refusals, configuration } = await loadFlink({ ...flink, dynamicProperties: [] });
  assert.ok(refusals.some(({ line }) => line === 2), refusals.map(formatProblem).join());
  assert.equal(configuration.zookeeper.quorum, "a:2181");
});

Deno.test("a syntax error prevents a stop only if it hides a key that masterd needs", async () => {
  await using flink = await flinkWith(["high-availability.cluster-id: /a", "pipeline.name: [a"]);
  assert.deepEqual(flink.refusals.map(({ line }) => line), [4]);
  assert.equal(flink.configuration.zookeeper.namespace, "/flink/a");
  await assert.rejects(flinkWith(["high-availability.cluster-id: [a"]), /config\.yaml:3/);
});

Deno.test("variables that Flink's daemons ignore do not change the cluster", async () => {
  const environment = { CONTAINER_ID: "container_1400000000000_0001_01_000001" };
  await using flink = await flinkWith([], { hasId: false, environment });
  assert.equal(flink.configuration.zookeeper.namespace, "/flink/default");
});

Deno.test("aliases that multiply are refused quickly", async () => {
  const levels = Array.from(
    { length: 40 },
    (_, n) => `k${n + 1}: &k${n + 1} {a: *k${n}, b: *k${n}}`,
  );
  await using flink = await flinkWith(["k0: &k0 x", ...levels]);
  assert.match(flink.refusals.map(formatProblem).join(), /repeat too much/);
});
