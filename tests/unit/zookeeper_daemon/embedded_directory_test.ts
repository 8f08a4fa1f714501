import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import {
  embeddedDirectory,
  refuseEmbeddedData,
} from "../../../src/zookeeper_daemon/embedded_directory.ts";
import { TestDirectory } from "../../support/test_directory.ts";

Deno.test("embeddedDirectory() returns its own subdirectory, even if nothing exists yet", async () => {
  await using data = await TestDirectory.create();
  assert.equal(await embeddedDirectory(data.path()), data.path("masterd-zookeeper"));
  assert.equal(await embeddedDirectory("/nowhere/at/all"), "/nowhere/at/all/masterd-zookeeper");
});

Deno.test("embeddedDirectory() refuses data of Apache ZooKeeper", async () => {
  await using data = await TestDirectory.create();
  await mkdir(data.path("version-2"));
  await embeddedDirectory(data.path());
  await writeFile(data.path("version-2", "log.1"), "");
  const message = / contains data of Apache ZooKeeper .* masterd\.zookeeper\.server: apache/;
  await assert.rejects(embeddedDirectory(data.path()), { name: "ConfigError", message });
});

Deno.test("refuseEmbeddedData() refuses data of the embedded server", async () => {
  await using data = await TestDirectory.create();
  await refuseEmbeddedData(data.path());
  await mkdir(data.path("masterd-zookeeper"));
  await refuseEmbeddedData(data.path());
  await writeFile(data.path("masterd-zookeeper", "lock"), "");
  const message =
    / contains data of masterd's embedded server .* masterd\.zookeeper\.server: embedded/;
  await assert.rejects(refuseEmbeddedData(data.path()), { name: "ConfigError", message });
});

Deno.test("embeddedDirectory() ignores a file, and reports a directory that it cannot read", async () => {
  await using data = await TestDirectory.create();
  await writeFile(data.path("version-2"), "");
  assert.equal(await embeddedDirectory(data.path()), data.path("masterd-zookeeper"));
  const tooLong = data.path("x".repeat(300));
  for (const look of [embeddedDirectory, refuseEmbeddedData]) {
    await assert.rejects(look(tooLong), { name: "StartError", message: /^Cannot read \/.*x\// });
  }
});
