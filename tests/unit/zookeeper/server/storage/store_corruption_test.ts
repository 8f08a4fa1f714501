import assert from "node:assert/strict";
import { TestDirectory } from "../../../../support/test_directory.ts";
import { fill, OpenedStore } from "../../../../support/opened_store.ts";

const FIRST = "0000000000000001.log";

/** A directory with three log files and two snapshots. */
async function longDirectory(): Promise<TestDirectory> {
  const directory = await TestDirectory.create();
  await using opened = await OpenedStore.open(directory.path());
  for (const zxid of [1n, 2n]) {
    await opened.write(zxid, `record ${zxid}`);
    await opened.takeSnapshot(`state ${zxid}`);
  }
  await opened.write(3n, "record 3");
  return directory;
}

function assertCorrupt(directory: TestDirectory, message: string | RegExp): Promise<void> {
  return assert.rejects(OpenedStore.open(directory.path()), { name: "CorruptDataError", message });
}

async function flip(path: string, offset: number): Promise<void> {
  const bytes = await Deno.readFile(path);
  bytes[offset]! ^= 0x10;
  await Deno.writeFile(path, bytes);
}

Deno.test("open() refuses a log with a flipped byte, and reports the file and the offset", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"], [2n, "two"]]);
  await flip(directory.path(FIRST), 64 + 20);
  await assertCorrupt(
    directory,
    `The data is corrupt: ${directory.path(FIRST)}, offset 64: this batch is damaged, ` +
      "but the batch at 111 is valid",
  );
});

Deno.test("open() seals the last batch of a killed server, so that later damage to it is detected", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"], [2n, "two"]]);
  // The batch of the second record ends at 158, followed by the one that seals it.
  await Deno.truncate(directory.path(FIRST), 158);
  await fill(directory.path(), []);
  await flip(directory.path(FIRST), 157);
  await assertCorrupt(
    directory,
    /offset 111: this batch is damaged, but the batch at 158 is valid$/,
  );
});

Deno.test("open() truncates records that were not durable, and logs this", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"]]);
  const whole = await Deno.readFile(directory.path(FIRST));
  await Deno.writeFile(directory.path(FIRST), new TextEncoder().encode("MdQb torn"), {
    append: true,
  });
  {
    await using opened = await OpenedStore.open(directory.path());
    assert.deepEqual([...opened.records], [[1n, "one"]]);
    assert.match(
      opened.log,
      /WARN .* removed an incomplete write from the end of the log file=\S+ offset=\d+ bytes=9\n/,
    );
  }
  assert.deepEqual(await Deno.readFile(directory.path(FIRST)), whole);
});

Deno.test("open() ignores zeros at the end of the log", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"]]);
  await Deno.truncate(directory.path(FIRST), 3_000_000);
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.records.size, 1);
  assert.equal(opened.log, "");
  assert.ok((await Deno.stat(directory.path(FIRST))).size < 1000);
});

Deno.test("open() truncates stale bytes of another file at the same offset", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path("one"), [[1n, "one"], [2n, "two"]]);
  await fill(directory.path("other"), [[1n, "one"], [2n, "lie"]]);
  const stale = (await Deno.readFile(directory.path("other", FIRST))).subarray(111);
  const mixed = (await Deno.readFile(directory.path("one", FIRST))).subarray(0, 111);
  await Deno.writeFile(directory.path("one", FIRST), new Uint8Array([...mixed, ...stale]));
  await using opened = await OpenedStore.open(directory.path("one"));
  assert.deepEqual([...opened.records], [[1n, "one"]]);
});

Deno.test("open() refuses stale bytes of the same file from an earlier run", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"], [2n, "two"]]);
  const old = await Deno.readFile(directory.path(FIRST));
  await Deno.truncate(directory.path(FIRST), 64);
  await fill(directory.path(), [[1n, "new"]]);
  const mixed = (await Deno.readFile(directory.path(FIRST))).subarray(0, 111);
  await Deno.writeFile(directory.path(FIRST), new Uint8Array([...mixed, ...old.subarray(111)]));
  await assertCorrupt(directory, /offset 111: this batch does not continue the previous one$/);
});

Deno.test("open() uses the previous snapshot if the newest is damaged, and renames that one", async () => {
  await using directory = await longDirectory();
  await flip(directory.path("0000000000000002.snapshot"), 70);
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.snapshot, "state 1");
  assert.deepEqual([...opened.records.keys()], [2n, 3n]);
  assert.match(opened.log, /snapshot is damaged, .*0000000000000002.snapshot, offset 64: /);
  assert.ok((await directory.names()).includes("0000000000000002.snapshot.damaged"));
});

Deno.test("open() reads the whole log if no snapshot is valid", async () => {
  await using directory = await longDirectory();
  await flip(directory.path("0000000000000001.snapshot"), 3);
  await Deno.truncate(directory.path("0000000000000002.snapshot"), 80);
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.snapshot, undefined);
  assert.deepEqual([...opened.records.keys()], [1n, 2n, 3n]);
});

Deno.test("open() refuses a damaged snapshot if the log does not go back far enough", async () => {
  await using directory = await longDirectory();
  await flip(directory.path("0000000000000001.snapshot"), 70);
  await flip(directory.path("0000000000000002.snapshot"), 70);
  await Deno.remove(directory.path(FIRST));
  await assertCorrupt(
    directory,
    /0000000000000002.snapshot, offset 64: .*; without this snapshot, no log file/,
  );
  const left = await directory.names();
  assert.ok(left.includes("0000000000000002.snapshot"), "a start that is refused changes nothing");
});

for (
  const [removed, refusal] of [
    [
      "0000000000000002.log",
      /0000000000000001.log, offset \d+: the log file between this one and /,
    ],
    [
      "0000000000000003.log",
      /0000000000000002.log, offset \d+: the log file between this one and |the next log file is missing/,
    ],
    ["*.log", /no log file in \S+ contains zxid 0x3/],
  ] as const
) {
  Deno.test(`open() refuses a log that lacks ${removed}`, async () => {
    await using directory = await longDirectory();
    const names = removed === "*.log" ? await directory.names() : [removed];
    for (const name of names.filter((name) => name.endsWith(".log"))) {
      await Deno.remove(directory.path(name));
    }
    if (removed === "0000000000000002.log") {
      for (const name of ["0000000000000001.snapshot", "0000000000000002.snapshot"]) {
        await Deno.remove(directory.path(name));
      }
    }
    await assertCorrupt(directory, refusal);
  });
}

Deno.test("open() refuses a log that ends before its snapshot", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path(), [[1n, "one"], [2n, "two"]]);
  const short = await Deno.readFile(directory.path(FIRST));
  {
    await using opened = await OpenedStore.open(directory.path());
    await opened.write(3n, "three");
    await opened.takeSnapshot("state 3");
  }
  await Deno.writeFile(directory.path(FIRST), short);
  await assertCorrupt(directory, /offset 190: the log ends before zxid 0x3, which was durable$/);
});

Deno.test("open() refuses a file of another database", async () => {
  await using directory = await longDirectory();
  await using other = await longDirectory();
  const name = "0000000000000003.log";
  await Deno.copyFile(other.path(name), directory.path(name));
  await assertCorrupt(
    directory,
    /0000000000000003.log, offset 0: the file belongs to another database than /,
  );
});

Deno.test("a crash between the creation of a log file and the end of the previous one loses nothing", async () => {
  await using directory = await TestDirectory.create();
  {
    await using opened = await OpenedStore.open(directory.path());
    await opened.write(1n, "one");
    await opened.takeSnapshot("state");
    await opened.write(2n, "two");
  }
  // As if the end of the first file, an empty batch of 32 bytes, had not been written.
  const { size } = await Deno.stat(directory.path(FIRST));
  await Deno.truncate(directory.path(FIRST), size - 10);
  await Deno.remove(directory.path("0000000000000001.snapshot"));
  await using opened = await OpenedStore.open(directory.path());
  assert.deepEqual([...opened.records.keys()], [1n, 2n]);
});
