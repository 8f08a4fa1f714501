import assert from "node:assert/strict";
import { readPidFile, updatePidFile } from "../../../../src/hosts/daemons/pid_file.ts";
import { ownPidFile } from "../../../../src/hosts/daemons/settings.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { SETTINGS } from "./settings.ts";

Deno.test("ownPidFile() is the file that the scripts of earlier versions use", () => {
  assert.equal(ownPidFile(SETTINGS), "/opt/m/run/masterd-ann-556120cc-taskexecutor.pid");
});

Deno.test("updatePidFile() keeps the lines of earlier versions and drops invalid ones", async () => {
  const lines = "70\t1234\thost1-8081\thost1\t71\t1235\n80\t1300\t0\t::1\n";
  await using directory = await TestDirectory.create();
  const file = await directory.write("pid", `-1\t5\t0\thost1\n${lines}\n`);
  const { instances, invalid } = await readPidFile(file);
  assert.deepEqual(instances.map(({ watch }) => watch), [
    { pid: 71, startTime: 1235 },
    undefined,
  ]);
  assert.deepEqual(invalid, ["?1"]);
  await updatePidFile(file, (instances) => instances);
  assert.equal(await Deno.readTextFile(file), lines);
});
