import assert from "node:assert/strict";
import { loadWorkers } from "../../../src/config/syntax/conf_file.ts";
import { readMainFile } from "../../../src/config/sources.ts";
import { createConfFromExample } from "../../../src/hosts/example_conf.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const TARBALL = { "conf.example/systemd/unit": "example" };

Deno.test("createConfFromExample() creates conf once if it is called several times at once", async () => {
  await using tarball = await TestDirectory.create(TARBALL);
  const results = await Promise.all(
    [1, 2, 3].map(() => createConfFromExample(tarball.path("conf"))),
  );
  assert.deepEqual(results.sort(), [false, false, true]);
  assert.equal(await tarball.read("conf/systemd/unit"), "example");
  assert.deepEqual(await tarball.names(), ["conf", "conf.example"]);
});

Deno.test("createConfFromExample() leaves an empty conf and a broken link unchanged", async () => {
  await using tarball = await TestDirectory.create(TARBALL);
  await Deno.mkdir(tarball.path("conf"));
  assert.equal(await createConfFromExample(tarball.path("conf")), false);
  await Deno.remove(tarball.path("conf"));
  await Deno.symlink("not mounted", tarball.path("conf"));
  assert.equal(await createConfFromExample(tarball.path("conf")), false);
  assert.equal(await Deno.readLink(tarball.path("conf")), "not mounted");
});

Deno.test("createConfFromExample() does not create a directory with another name", async () => {
  await using tarball = await TestDirectory.create(TARBALL);
  assert.equal(await createConfFromExample(tarball.path("cnof")), false);
  assert.deepEqual(await tarball.names(), ["conf.example"]);
});

Deno.test("reading the configuration of a fresh tarball explains how to create it", async () => {
  await using tarball = await TestDirectory.create(TARBALL);
  for (const read of [readMainFile, loadWorkers]) {
    await assert.rejects(read(tarball.path("conf")), /conf does not exist yet; .*masterd init/);
  }
});
