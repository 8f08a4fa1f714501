import assert from "node:assert/strict";
import { TestDirectory } from "../../../../support/test_directory.ts";
import { fill, OpenedStore } from "../../../../support/opened_store.ts";
import { until } from "../../../../support/until.ts";

const TWO: [bigint, string][] = [[1n, "one"], [2n, "two"]];

Deno.test("open() returns the durable records after any number of restarts", async () => {
  await using directory = await TestDirectory.create();
  const data = directory.path("a", "b");
  await fill(data, TWO);
  await fill(data, [[3n, ""]]);
  await using opened = await OpenedStore.open(data);
  assert.deepEqual([...opened.records], [...TWO, [3n, ""]]);
  assert.equal(opened.snapshot, undefined);
  assert.equal(opened.store.durableZxid, 3n);
  assert.equal(opened.log, "");
});

Deno.test("append() copies its data, and records of one event-loop turn become durable together", async () => {
  await using directory = await TestDirectory.create();
  const received: bigint[] = [];
  {
    await using opened = await OpenedStore.open(directory.path("data"));
    opened.store.onDurable((zxid) => received.push(zxid));
    const payload = new TextEncoder().encode("kept");
    for (const zxid of [1n, 2n, 3n]) opened.store.append(zxid, payload);
    payload.fill(0);
    assert.equal(opened.store.backlogBytes, 3 * (12 + 4));
    await opened.durable(3n);
    assert.equal(opened.store.backlogBytes, 0);
  }
  assert.deepEqual(received, [3n]);
  await using opened = await OpenedStore.open(directory.path("data"));
  assert.deepEqual([...opened.records.values()], ["kept", "kept", "kept"]);
});

Deno.test("close() flushes appended records", async () => {
  await using directory = await TestDirectory.create();
  {
    await using opened = await OpenedStore.open(directory.path("data"));
    opened.append(1n, "last");
  }
  await using opened = await OpenedStore.open(directory.path("data"));
  assert.deepEqual([...opened.records], [[1n, "last"]]);
});

Deno.test("append() refuses a zxid out of order, and any record before the log was read", async () => {
  await using directory = await TestDirectory.create();
  await fill(directory.path("data"), TWO);
  await using opened = await OpenedStore.open(directory.path("data"));
  assert.throws(() => opened.append(2n, "again"), /2 does not follow 2/);
});

Deno.test("a large record and batches larger than one write are read completely", async () => {
  await using directory = await TestDirectory.create();
  const large = "x".repeat(5_000_000);
  {
    await using opened = await OpenedStore.open(directory.path("data"));
    for (const zxid of [1n, 2n, 3n]) opened.append(zxid, large);
    await opened.durable(3n);
    await opened.write(4n, "small");
  }
  await using opened = await OpenedStore.open(directory.path("data"));
  assert.deepEqual([...opened.records.keys()], [1n, 2n, 3n, 4n]);
  assert.equal(opened.records.get(3n), large);
});

Deno.test("a large log continues in a new file, and all files are read", async () => {
  await using directory = await TestDirectory.create();
  {
    await using opened = await OpenedStore.open(directory.path(), { segmentBytes: 200 });
    for (let zxid = 1n; zxid <= 20n; zxid++) await opened.write(zxid, `record ${zxid}`);
  }
  const logs = (await directory.names()).filter((name) => name.endsWith(".log"));
  assert.ok(logs.length > 4, logs.join());
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.records.size, 20);
});

Deno.test("snapshot() shortens the next start, and keeps previous snapshots with their log", async () => {
  await using directory = await TestDirectory.create();
  {
    await using opened = await OpenedStore.open(directory.path(), { snapshotsKept: 2 });
    for (let zxid = 1n; zxid <= 7n; zxid += 2n) {
      await opened.write(zxid, "before");
      await opened.store.snapshot(function* () {
        yield new TextEncoder().encode(`state ${zxid}`);
        opened.append(zxid + 1n, "meanwhile");
      }());
    }
  }
  assert.deepEqual(await directory.names(), [
    "0000000000000005.snapshot",
    "0000000000000006.log",
    "0000000000000007.snapshot",
    "0000000000000008.log",
    "lock",
  ]);
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.snapshot, "state 7");
  assert.deepEqual([...opened.records], [[8n, "meanwhile"]]);
});

Deno.test("snapshot() completes only when all transactions it may contain are durable", async () => {
  await using directory = await TestDirectory.create();
  await using opened = await OpenedStore.open(directory.path());
  opened.append(1n, "one");
  await opened.store.snapshot(function* () {
    yield new Uint8Array(1);
    // Records written during the snapshot are also needed at the start.
    opened.append(2n, "two");
  }());
  assert.equal(opened.store.durableZxid, 2n);
  assert.ok((await directory.names()).includes("0000000000000001.snapshot"));
});

Deno.test("a failed or aborted snapshot() leaves nothing behind, and the log continues", async () => {
  await using directory = await TestDirectory.create();
  await using opened = await OpenedStore.open(directory.path());
  await opened.write(1n, "one");
  const failing = function* () {
    yield new Uint8Array(1);
    throw new Error("no more");
  };
  await assert.rejects(opened.store.snapshot(failing()), /no more/);
  const signal = AbortSignal.abort(new Error("given up"));
  await assert.rejects(opened.store.snapshot([new Uint8Array(1)], signal), /given up/);
  await opened.write(2n, "two");
  assert.deepEqual((await directory.names()).filter((name) => !name.endsWith(".log")), ["lock"]);
});

Deno.test("the log continues in its current file if a new one cannot be created", async () => {
  await using directory = await TestDirectory.create();
  {
    await using opened = await OpenedStore.open(directory.path(), { segmentBytes: 100 });
    await opened.write(1n, "one");
    await Deno.mkdir(directory.path("0000000000000002.log.tmp"));
    for (let zxid = 2n; zxid <= 9n; zxid++) await opened.write(zxid, "more");
    assert.match(
      opened.log,
      /WARN .* cannot start another log file, continuing with the current one/,
    );
  }
  assert.equal((await directory.names()).filter((name) => name.endsWith(".log")).length > 1, true);
  await using opened = await OpenedStore.open(directory.path());
  assert.equal(opened.records.size, 9);
});

Deno.test("open() keeps files of other programs, and deletes its own incomplete ones", async () => {
  await using directory = await TestDirectory.create();
  const foreign = ["myid", "notes.tmp", "0000000000000001.log.bak", "snapshot"];
  const unfinished = ["0000000000000009.log.tmp", "0000000000000009.snapshot.tmp"];
  for (const name of [...foreign, ...unfinished]) {
    await Deno.writeTextFile(directory.path(name), "x");
  }
  await fill(directory.path(), TWO);
  assert.deepEqual(await directory.names(), [...foreign, "0000000000000001.log", "lock"].sort());
});

for (const name of ["log.1", "version-2/log.1", "version-2/snapshot.0"]) {
  Deno.test(`open() refuses data of Apache ZooKeeper: ${name}`, async () => {
    await using directory = await TestDirectory.create();
    await Deno.mkdir(directory.path("version-2"));
    await Deno.writeTextFile(directory.path(name), "ZKLG");
    await assert.rejects(OpenedStore.open(directory.path()), {
      name: "DataDirectoryError",
      message: `${directory.path(name)} is a file of Apache ZooKeeper, which this server cannot ` +
        "read: use another data directory",
    });
  });
}

Deno.test("open() refuses a directory in use, and accepts it when the other server has exited", async () => {
  await using directory = await TestDirectory.create();
  {
    await using _first = await OpenedStore.open(directory.path());
    await assert.rejects(OpenedStore.open(directory.path(), { lockLimitMs: 50 }), {
      name: "DataDirectoryError",
      message: `Another server, process ${Deno.pid}, uses ${directory.path()}`,
    });
  }
  // The refused server still waits for the lock, and closes its file only when it gets it.
  const isInDirectory = ({ name }: Deno.DirEntry) =>
    Deno.readLink(`/proc/self/fd/${name}`).then(
      (path) => path.startsWith(directory.path()),
      () => false,
    );
  await until(
    () => Array.fromAsync(Deno.readDir("/proc/self/fd"), isInDirectory),
    (open) => !open.includes(true),
  );
  await using _second = await OpenedStore.open(directory.path());
});

Deno.test("open() reports a file in place of the directory", async () => {
  await using directory = await TestDirectory.create();
  await Deno.writeTextFile(directory.path("file"), "");
  await assert.rejects(OpenedStore.open(directory.path("file")), { name: "StorageFailedError" });
});
