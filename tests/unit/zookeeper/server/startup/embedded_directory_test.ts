import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConfigError } from "../../../../../src/config/config_error.ts";
import {
  embeddedDirectory,
  refuseEmbeddedData,
} from "../../../../../src/zookeeper/server/startup/embedded_directory.ts";

async function dataDir() {
  const directory = await mkdtemp(join(tmpdir(), "masterd-directory-"));
  return { directory, [Symbol.asyncDispose]: () => rm(directory, { recursive: true }) };
}

const refusal = (text: RegExp) => (error: unknown) => {
  assert.ok(error instanceof ConfigError);
  assert.match(error.message, text);
  return true;
};

Deno.test("embeddedDirectory() returns its own subdirectory, even if nothing exists yet", async () => {
  await using data = await dataDir();
  assert.equal(await embeddedDirectory(data.directory), join(data.directory, "masterd-zookeeper"));
  assert.equal(await embeddedDirectory("/nowhere/at/all"), "/nowhere/at/all/masterd-zookeeper");
});

Deno.test("embeddedDirectory() refuses data of Apache ZooKeeper", async () => {
  await using data = await dataDir();
  await mkdir(join(data.directory, "version-2"));
  await embeddedDirectory(data.directory);
  await writeFile(join(data.directory, "version-2", "log.1"), "");
  const said = refusal(/ contains data of Apache ZooKeeper .* masterd\.zookeeper\.server: apache/);
  await assert.rejects(embeddedDirectory(data.directory), said);
});

Deno.test("refuseEmbeddedData() refuses data of the embedded server", async () => {
  await using data = await dataDir();
  await refuseEmbeddedData(data.directory);
  await mkdir(join(data.directory, "masterd-zookeeper"));
  await refuseEmbeddedData(data.directory);
  await writeFile(join(data.directory, "masterd-zookeeper", "lock"), "");
  const said = refusal(
    / contains data of masterd's embedded server .* masterd\.zookeeper\.server: embedded/,
  );
  await assert.rejects(refuseEmbeddedData(data.directory), said);
});

Deno.test("embeddedDirectory() ignores a file, and reports a directory that it cannot read", async () => {
  await using data = await dataDir();
  await writeFile(join(data.directory, "version-2"), "");
  assert.equal(await embeddedDirectory(data.directory), join(data.directory, "masterd-zookeeper"));
  const tooLong = join(data.directory, "x".repeat(300));
  for (const look of [embeddedDirectory, refuseEmbeddedData]) {
    await assert.rejects(look(tooLong), { name: "StartError", message: /^Cannot read \/.*x\// });
  }
});
