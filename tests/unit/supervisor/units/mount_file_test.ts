import assert from "node:assert/strict";
import { readMountFile } from "../../../../src/supervisor/units/dependencies.ts";
import { outputOf } from "../../../../src/supervisor/units/systemctl.ts";
import { removeDirectory } from "../../../support/remove_directory.ts";

Deno.test("readMountFile() skips a drop-in file that is gone, but not the unit file", async () => {
  const directory = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => removeDirectory(directory) };
  const [FragmentPath, escaped] = [`${directory}/a.mount`, `${directory}/a\\x2db.conf`];
  await Deno.writeTextFile(FragmentPath, "[Mount]\nWhat=/dev/old\nOptions=noauto");
  await Deno.writeTextFile(escaped, "[Mount]\nWhat=/dev/new\n");
  // systemctl quotes a path that has a backslash.
  const unit = { FragmentPath, DropInPaths: `${JSON.stringify(escaped)} ${directory}/gone.conf` };
  const call = { run: outputOf, signal: new AbortController().signal };

  const { What, Options } = await readMountFile(unit, call);
  assert.deepEqual([What, Options], ["/dev/new", "noauto"]);
  await Deno.remove(FragmentPath);
  await assert.rejects(readMountFile(unit, call), /a\.mount/);
});
