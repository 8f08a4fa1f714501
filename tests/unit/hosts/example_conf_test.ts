import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { loadWorkers } from "../../../src/config/syntax/conf_file.ts";
import { readMainFile } from "../../../src/config/sources.ts";
import { createConfFromExample } from "../../../src/hosts/example_conf.ts";

async function unpacked(): Promise<{ home: string; conf: string } & AsyncDisposable> {
  const home = await Deno.makeTempDir();
  await Deno.mkdir(`${home}/conf.example/systemd`, { recursive: true });
  await Deno.writeTextFile(`${home}/conf.example/systemd/unit`, "example");
  const remove = () => Deno.remove(home, { recursive: true });
  return { home, conf: `${home}/conf`, [Symbol.asyncDispose]: remove };
}

Deno.test("createConfFromExample() creates conf once if it is called several times at once", async () => {
  await using tarball = await unpacked();
  const results = await Promise.all([1, 2, 3].map(() => createConfFromExample(tarball.conf)));
  assert.deepEqual(results.sort(), [false, false, true]);
  assert.equal(await Deno.readTextFile(`${tarball.conf}/systemd/unit`), "example");
  assert.deepEqual((await readdir(tarball.home)).sort(), ["conf", "conf.example"]);
});

Deno.test("createConfFromExample() leaves an empty conf and a broken link unchanged", async () => {
  await using tarball = await unpacked();
  await Deno.mkdir(tarball.conf);
  assert.equal(await createConfFromExample(tarball.conf), false);
  await Deno.remove(tarball.conf);
  await Deno.symlink("not mounted", tarball.conf);
  assert.equal(await createConfFromExample(tarball.conf), false);
  assert.equal(await Deno.readLink(tarball.conf), "not mounted");
});

Deno.test("createConfFromExample() does not create a directory with another name", async () => {
  await using tarball = await unpacked();
  assert.equal(await createConfFromExample(`${tarball.home}/cnof`), false);
  assert.deepEqual(await readdir(tarball.home), ["conf.example"]);
});

Deno.test("reading the configuration of a fresh tarball explains how to create it", async () => {
  await using tarball = await unpacked();
  for (const read of [readMainFile, loadWorkers]) {
    await assert.rejects(read(tarball.conf), /conf does not exist yet; .*masterd init/);
  }
});
