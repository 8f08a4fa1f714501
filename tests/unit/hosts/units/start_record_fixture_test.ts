/** The stored form of `.UNIT.started`. If it changed, an upgrade with `install-units --local --restart` would restart ZooKeeper. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { DaemonSettings } from "../../../../src/hosts/daemons/settings.ts";
import { readStartRecord, startVersion } from "../../../../src/hosts/units/changes.ts";
import { type Unit, unitPrefix } from "../../../../src/hosts/units/unit.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

Deno.test("a start record of 0.3.0 matches until a file of its unit changes", async () => {
  await using root = await TestDirectory.create({ "zoo.cfg": "tickTime=2000\n" });
  const directory = root.path();
  const property = (_: string, key: string) => Promise.resolve(root.path(key));
  const systemd = { scope: "system", directory, property };
  const unit = { name: "a.service", kind: "zookeeper", systemd } as unknown as Unit;
  const settings = {
    confDir: directory,
    homeDir: directory,
  } as unknown as DaemonSettings;
  // The record depends on an inode and on times, so the fixture is the text of which it is the checksum.
  const { ino, ctime, mtime } = await Deno.stat(root.path("zoo.cfg"));
  const text = `${directory}/FragmentPath\0\0${directory}/DropInPaths\0\0` +
    `${directory}/${unitPrefix("system", settings)}.env\0\0` +
    `${directory}/zoo.cfg\0${ino},14,${ctime!.getTime()},${mtime!.getTime()}\0`;
  await root.write(".a.service.started", createHash("sha256").update(text).digest("hex"));
  assert.equal(await readStartRecord(unit), await startVersion(unit, settings));
  await root.write("zoo.cfg", "tickTime=500\n");
  assert.notEqual(await readStartRecord(unit), await startVersion(unit, settings));
});
