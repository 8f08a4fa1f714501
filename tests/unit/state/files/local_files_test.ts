import assert from "node:assert/strict";
import { Disk } from "../../../../src/state/files/disk.ts";
import { stampOf } from "../../../../src/state/files/disk_program.ts";
import { type LocalFile, scan, scanConfigured } from "../../../../src/state/files/local_files.ts";
import { setAcl } from "../../../support/file_attributes.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";

Deno.test("the shortcuts for unchanged files miss no change", async (t) => {
  await using stack = new AsyncDisposableStack();
  const root = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(root, { recursive: true }));
  const disk = stack.use(new Disk());
  const options = { disk, signal: testTimeout() };
  const changes: Record<string, (path: string) => unknown> = {
    acl: (path) => setAcl(path, "u::6,u:54321:4,g::4,m::4,o::4"),
    deleted: (path) => Deno.remove(path),
    directory: (path) => Deno.remove(path).then(() => Deno.mkdir(path)),
    link: (path) => Deno.remove(path).then(() => Deno.symlink("same", path)),
    mode: (path) => Deno.chmod(path, 0o600),
    overwritten: async (path) => {
      const { mtime } = await Deno.stat(path);
      await Deno.writeTextFile(path, "new");
      await Deno.utime(path, mtime!, mtime!);
    },
    same: () => {},
  };
  for (const name of Object.keys(changes)) {
    await Deno.writeTextFile(`${root}/${name}`, "old", { mode: 0o644 });
  }
  const before = await until(
    () => scanConfigured(root, [], options),
    (files) => files.every(({ stat }) => stat.isSettled),
  );
  for (const [name, change] of Object.entries(changes)) await change(`${root}/${name}`);

  await t.step("a scan keeps only the unchanged file of an earlier one", async () => {
    const after = await scanConfigured(root, before, options);
    assert.deepEqual(after.filter((file) => before.includes(file)).map(({ name }) => name), [
      "same",
    ]);
    const describe = ({ name, stat }: LocalFile) => [name, stampOf(stat), stat.acl, stat.target];
    assert.deepEqual(after.map(describe), (await scan(root, options)).map(describe));
  });

  await t.step("a read omits the state only of an unchanged file of the owner", async () => {
    const read = (name: string, uid?: number) => {
      const { path, stat } = before.find((file) => file.name === name)!;
      return disk.call("readAgain", [path, { uid, maxBytes: 100 }, stampOf(stat)], options);
    };
    assert.deepEqual(await read("same"), new TextEncoder().encode("old"));
    assert.deepEqual(Object.keys((await read("same", 54_321))!), ["stat"]);
    assert.deepEqual(Object.keys((await read("overwritten"))!), ["stat", "content"]);
    assert.equal(await read("deleted"), undefined);
  });
});
