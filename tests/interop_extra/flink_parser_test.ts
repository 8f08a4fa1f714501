import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { flinkVersion } from "../../src/flink/distribution.ts";
import { runTool } from "../../src/os/run_tool.ts";
import { agrees, FILE_FORMS, readByMasterd, writeForm } from "../support/flink/file_forms.ts";
import { TestDirectory } from "../support/test_directory.ts";

Deno.test("masterd and Flink's own parser agree on each form of a file", async () => {
  const flinkHome = Deno.env.get("MASTERD_FLINK_HOME")!;
  const version = flinkVersion(flinkHome);
  const forms = FILE_FORMS.filter(({ file }) => version[0] < 2 || file === "config.yaml");
  await using directory = await TestDirectory.create();
  const homes = forms.map((_, index) => directory.path(`${index}`));
  for (const [index, form] of forms.entries()) {
    await writeForm(form, { homeDir: homes[index]!, version: version.join(".") });
  }
  const { stdout, stderr } = await runTool([
    ...["java", "-Dfile.encoding=UTF-8", "-cp", `${flinkHome}/lib/*`],
    `${import.meta.dirname}/java/ReadConfiguration.java`,
    ...homes.map((home) => `${home}/conf`),
  ], { act: "Flink's parser", timeoutMs: 120_000 });
  const read = [...stdout.matchAll(/^result (.*)$/gm)].map(([, text]) =>
    text === "rejected" ? null : Buffer.from(text!, "base64").toString()
  );
  assert.equal(read.length, forms.length, stderr);
  assert.deepEqual(forms.map((form, index) => ({ ...form, clusterId: read[index] })), forms);
  for (const [index, form] of forms.entries()) {
    const found = await readByMasterd(homes[index]!);
    assert.ok(agrees(found, form), `${JSON.stringify(form)}: ${found}`);
  }
  console.log(`${forms.length} forms with Flink ${version.join(".")}`);
});
