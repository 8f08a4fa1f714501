import assert from "node:assert/strict";
import { Disk } from "../../../../src/state/files/disk.ts";
import { scan } from "../../../../src/state/files/local_files.ts";
import { Packer } from "../../../../src/state/files/packer.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

Deno.test("a save has the size of what was read, although files shrink after the scan", async () => {
  await using stack = new AsyncDisposableStack();
  const root = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(root, { recursive: true }));
  const options = { disk: stack.use(new Disk()), signal: testTimeout() };
  for (const name of ["deleted", "emptied", "kept"]) {
    await Deno.writeTextFile(`${root}/${name}`, "12345");
  }
  const found = new Map([["data", await scan(root, options)]]);
  await Deno.remove(`${root}/deleted`);
  await Deno.truncate(`${root}/emptied`);

  const packer = new Packer();
  // The third save reads nothing, because the archives have settled.
  for (let save = 1; save <= 3; save++) {
    const packed = await packer.pack(found, { last: undefined, writer: "a", ...options });
    assert.deepEqual([packed.manifest.count, packed.manifest.bytes], [2, 5]);
    packer.stored(packed);
  }
});
