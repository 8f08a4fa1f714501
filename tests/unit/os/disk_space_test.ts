import assert from "node:assert/strict";
import { findDisks, parseDisks } from "../../../src/os/disk_space.ts";

const OUTPUT = `Filesystem     Type     1024-blocks     Used Available Capacity Mounted on
/dev/sda1      ext4        41153856 39000000     63000     99% /
/dev/sda1      ext4        41153856 39000000     63000     99% /
nas:/a b       nfs4            1024      512       512     50% /mnt/some where
tmpfs          tmpfs              -        -         -      -  /none
`;

Deno.test("parseDisks() returns each file system once, even with several mount points", () => {
  assert.deepEqual(parseDisks(OUTPUT), [
    { path: "/", type: "ext4", freeMiB: 61 },
    { path: "/mnt/some where", type: "nfs4", freeMiB: 0 },
  ]);
  assert.deepEqual(parseDisks(""), []);
});

Deno.test("findDisks() finds the file system of a path that does not exist yet", async () => {
  const root = await findDisks(["/"]);
  assert.equal(root.length, 1);
  assert.deepEqual((await findDisks(["/does/not/exist"])).map(({ path }) => path), ["/"]);
  assert.deepEqual((await findDisks(["/proc/self"])).map(({ type }) => type), ["proc"]);
});
