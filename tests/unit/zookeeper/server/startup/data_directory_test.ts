import assert from "node:assert/strict";
import { symlink } from "node:fs/promises";
import { join } from "node:path";
import {
  claimDataDirectory as claimAndReport,
  findDataDirectory,
  replaceFile,
} from "../../../../../src/zookeeper/server/startup/data_directory.ts";

/** The placeholder of Debian's package. */
const PLACEHOLDER = "replace this text with the cluster-unique zookeeper's instance id (1-255)\n";

function claimDataDirectory(directory: string, id: number): Promise<boolean> {
  return claimAndReport(directory, id, (line) => assert.fail(line));
}

/** Runs the test in a directory with these files. */
async function within(
  files: Record<string, string>,
  test: (directory: string) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "masterd data " });
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.mkdir(join(directory, name, ".."), { recursive: true });
      await Deno.writeTextFile(join(directory, name), text);
    }
    await test(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const PLACES: [string, Record<string, string>, boolean, string][] = [
  ["returns the directory itself for a single server", {}, false, ""],
  ["returns a subdirectory for one of several servers", {}, true, "2"],
  ["keeps the directory itself when servers are added on the host", { "myid": "2\n" }, true, ""],
  [
    "returns a subdirectory if the directory belongs to another server",
    { "myid": "1\n", "version-2/log.1": "" },
    true,
    "2",
  ],
  [
    "keeps the subdirectory when the other servers are removed",
    { "2/myid": "2", "1/myid": "1" },
    false,
    "2",
  ],
  ["accepts data without an ID file for a single server", { "version-2/log.1": "" }, false, ""],
  ["compares IDs as numbers", { "myid": " 02\r\n" }, true, ""],
  ["ignores an empty ID file", { "2/myid": "" }, false, ""],
  ["ignores Debian's placeholder", { "myid": PLACEHOLDER }, true, "2"],
];

for (const [what, files, hasNeighbours, expected] of PLACES) {
  Deno.test(`findDataDirectory() ${what}`, () =>
    within(files, async (directory) => {
      const found = await findDataDirectory(directory, { id: 2, hasNeighbours });
      assert.equal(found, join(directory, expected));
    }));
}

for (const file of ["version-2/log.1", "masterd-zookeeper/lock"]) {
  Deno.test(`findDataDirectory() refuses data of an unknown server: ${file}`, () =>
    within({ [file]: "" }, async (directory) => {
      await assert.rejects(findDataDirectory(directory, { id: 2, hasNeighbours: true }), {
        name: "ConfigError",
        message:
          `Cannot start ZooKeeper server 2: ${directory} contains data, but no myid with the ID of ` +
          `its server; write that ID into ${directory}/myid.`,
      });
    }));
}

Deno.test("findDataDirectory() refuses to choose between two directories", () =>
  within({ "myid": "2", "2/myid": "2" }, async (directory) => {
    await assert.rejects(findDataDirectory(directory, { id: 2, hasNeighbours: false }), {
      name: "ConfigError",
      message:
        /^Cannot start ZooKeeper server 2: both .* and .*\/2 belong to it according to their myid/,
    });
  }));

Deno.test("claimDataDirectory() creates the directory and writes the ID once", () =>
  within({}, async (directory) => {
    const data = join(directory, "a", "b");
    assert.equal(await claimDataDirectory(data, 0), true);
    const { mtime, ino } = await Deno.stat(join(data, "myid"));
    assert.equal(await claimDataDirectory(data, 0), false);
    const after = await Deno.stat(join(data, "myid"));
    assert.deepEqual([after.mtime, after.ino], [mtime, ino]);
    assert.equal(await Deno.readTextFile(join(data, "myid")), "0\n");
    assert.deepEqual((await Array.fromAsync(Deno.readDir(data))).map(({ name }) => name), ["myid"]);
  }));

for (const [what, text] of [["left empty by a crash", ""], ["of Debian's package", PLACEHOLDER]]) {
  Deno.test(`claimDataDirectory() completes an ID file ${what}`, () =>
    within({ "myid": text! }, async (directory) => {
      assert.equal(await claimDataDirectory(directory, 7), true);
      assert.equal(await Deno.readTextFile(join(directory, "myid")), "7\n");
      assert.deepEqual(await Array.fromAsync(Deno.readDir(directory), ({ name }) => name), [
        "myid",
      ]);
    }));
}

/** Creates the link `myid` in a data directory, as Debian's package does. */
async function linkMark(directory: string): Promise<{ data: string; target: string }> {
  const [data, target] = [join(directory, "data"), join(directory, "etc", "myid")];
  await Deno.mkdir(data);
  await symlink(target, join(data, "myid"));
  return { data, target };
}

Deno.test("claimDataDirectory() replaces a link to a placeholder and reports it", () =>
  within({ "etc/myid": PLACEHOLDER }, async (directory) => {
    const { data, target } = await linkMark(directory);
    const lines: string[] = [];
    assert.equal(await claimAndReport(data, 7, (line) => void lines.push(line)), true);
    assert.deepEqual(lines, [
      `replaced the link ${data}/myid with a file, because ${target} contains no ID; it is unchanged`,
    ]);
    assert.equal(await Deno.readTextFile(join(data, "myid")), "7\n");
    assert.equal(await Deno.readTextFile(target), PLACEHOLDER);
    assert.equal(await claimDataDirectory(data, 7), false);
  }));

Deno.test("claimDataDirectory() keeps a link to an ID or to a missing file", () =>
  within({ "etc/myid": "7\n" }, async (directory) => {
    const { data, target } = await linkMark(directory);
    assert.equal(await claimDataDirectory(data, 7), false);
    await assert.rejects(claimDataDirectory(data, 8), { name: "ConfigError" });
    await Deno.remove(target);
    await assert.rejects(claimDataDirectory(data, 7), { name: "StartError" });
    assert.equal(await Deno.readLink(join(data, "myid")), target);
    assert.deepEqual(await Array.fromAsync(Deno.readDir(data), ({ name }) => name), ["myid"]);
  }));

Deno.test("claimDataDirectory() gives a directory to only one of several processes", () =>
  within({}, async (directory) => {
    const ids = [1, 2, 3, 4];
    const results = await Promise.allSettled(ids.map((id) => claimDataDirectory(directory, id)));
    const winners = ids.filter((_, index) => results[index]!.status === "fulfilled");
    assert.deepEqual(winners, [Number(await Deno.readTextFile(join(directory, "myid")))]);
  }));

for (const [text, shown] of [["3\n", "3"], ["x y", '"x y"'], ["0003", "3"], ["-1", '"-1"']]) {
  Deno.test(`claimDataDirectory() refuses the data of ${shown}`, () =>
    within({ "myid": text! }, async (directory) => {
      await assert.rejects(claimDataDirectory(directory, 7), {
        name: "ConfigError",
        message:
          `Cannot start ZooKeeper server 7: according to ${directory}/myid, the data belongs to ` +
          `server ${shown}.`,
      });
      assert.equal(await Deno.readTextFile(join(directory, "myid")), text);
    }));
}

Deno.test("claimDataDirectory() reports what it cannot create or read", () =>
  within({ "file": "" }, async (directory) => {
    const below = join(directory, "file", "data");
    await assert.rejects(claimDataDirectory(below, 7), {
      name: "StartError",
      message: `Cannot read ${below}/myid`,
    });
    await Deno.mkdir(join(directory, "myid"));
    await assert.rejects(claimDataDirectory(directory, 7), {
      name: "StartError",
      message: `Cannot read ${directory}/myid`,
    });
  }));

Deno.test("replaceFile() leaves no temporary file", () =>
  within({ "zoo.cfg": "old" }, async (directory) => {
    await replaceFile(join(directory, "zoo.cfg"), "new");
    const names = (await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name);
    assert.deepEqual(names, ["zoo.cfg"]);
    assert.equal(await Deno.readTextFile(join(directory, "zoo.cfg")), "new");
    const { mode } = await Deno.stat(join(directory, "zoo.cfg"));
    assert.equal(mode! & 0o777, 0o600, "a zoo.cfg may hold passwords");
  }));
