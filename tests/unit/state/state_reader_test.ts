import assert from "node:assert/strict";
import { StateReader } from "../../../src/state/state_reader.ts";
import { MemoryStorage } from "../../support/memory_storage.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { nextTurn } from "../../support/event_loop.ts";
import {
  bytesOf,
  ENTRIES,
  NAMESPACE,
  OPTIONS,
  rejects,
  ROOT,
  StateFixture,
} from "../../support/fakes/state_fixture.ts";
import { textOf } from "../../support/contents.ts";

/** A reader with its own session and storage. */
function readerOf({ ensemble, storage }: StateFixture, own = new MemoryStorage(storage)) {
  const zk = new FakeZooKeeper(ensemble, 99n);
  const reader = new StateReader({ zk: zk.asZooKeeper, namespace: NAMESPACE, storage: own });
  return { zk, reader, storage: own };
}

function onlyBlob(fixture: StateFixture): string {
  return [...fixture.storage.blobs.keys()].find((name) => !name.endsWith("marker"))!;
}

Deno.test("list() is empty in a cluster without state", async () => {
  const { reader } = new StateFixture();
  assert.deepEqual(await reader.list(OPTIONS), { entries: [], broken: [] });
  await rejects(reader.get("a", OPTIONS), "not-found");
  await rejects(reader.history("a", OPTIONS), "not-found");
});

Deno.test("list() includes damaged entries, and omits deleted ones", async () => {
  const fixture = new StateFixture();
  for (const name of ["c", "a", "b", "d"]) await fixture.put(name, name);
  fixture.storage.faults.push({ act: "delete", kind: "failed" });
  await fixture.store.delete("d", OPTIONS);
  fixture.overwrite(`${ENTRIES}/b`, "x".repeat(100_000));
  const { entries, broken } = await fixture.reader.list(OPTIONS);
  assert.deepEqual(entries.map(({ name }) => name), ["a", "c"]);
  assert.deepEqual(broken, [{
    name: "b",
    problem: "its pointer cannot be read: it is not a JSON object",
  }]);
});

Deno.test("get() returns each stored version", async () => {
  const fixture = new StateFixture();
  for (const text of ["v1", "v2"]) await fixture.put("a", text);
  const [newest, older] = await fixture.reader.history("a", OPTIONS);
  const get = async (version: bigint) =>
    await textOf((await fixture.reader.get("a", { version, ...OPTIONS })).content);
  assert.equal(await get(newest!.version), "v2");
  assert.equal(await get(older!.version), "v1");
  const error = await rejects(get(older!.version - 1n), "not-found");
  assert.match(error.message, /Version \d+ of a does not exist or was deleted/);
});

Deno.test("get() reports an entry as damaged if its blob is missing", async () => {
  const fixture = await StateFixture.withEntry();
  fixture.storage.blobs.delete(onlyBlob(fixture));
  assert.match((await rejects(fixture.get("a"), "broken")).message, /its blob is missing/);
});

Deno.test("get() reports the wrong storage instead of a damaged entry", async () => {
  const fixture = await StateFixture.withEntry();
  const { reader } = readerOf(fixture, new MemoryStorage({ url: "file:///elsewhere" }));
  const error = await rejects(reader.get("a", OPTIONS), "wrong-storage");
  assert.match(error.message, /memory:\/\/\/state.*file:\/\/\/elsewhere/);
});

Deno.test("get() never returns damaged content completely", async () => {
  const text = "x".repeat(10_000);
  const damages: Record<string, (bytes: Uint8Array<ArrayBuffer>) => Uint8Array> = {
    "its blob has 9999 of 10000 bytes": (bytes) => bytes.slice(1),
    "its blob has 0 of 10000 bytes": () => new Uint8Array(),
    "longer than 10000 bytes": (bytes) => Uint8Array.of(...bytes, 0),
    "has the wrong checksum": (bytes) => bytes.with(9999, 0),
  };
  for (const [problem, damage] of Object.entries(damages)) {
    const fixture = new StateFixture();
    await fixture.store.put("a", bytesOf(text, 4096), OPTIONS);
    const blob = onlyBlob(fixture);
    const bytes = Uint8Array.from(fixture.storage.blobs.get(blob)!);
    fixture.storage.blobs.set(blob, damage(bytes));
    const { content } = await fixture.reader.get("a", OPTIONS);
    let read = 0;
    const reading = async () => {
      for await (const piece of content) read += piece.length;
    };
    assert.ok((await rejects(reading(), "broken")).message.includes(problem), problem);
    assert.ok(read < 10_000);
  }
});

Deno.test("get() reports a storage error in the middle of the content", async () => {
  const fixture = new StateFixture();
  await fixture.store.put("a", bytesOf("x".repeat(10_000), 4096), OPTIONS);
  fixture.storage.faults.push({ act: "read", kind: "failed", afterBytes: 5000 });
  const { content } = await fixture.reader.get("a", OPTIONS);
  assert.match((await rejects(textOf(content), "storage")).message, /^Cannot read a: .*failed/);
  fixture.storage.faults.push({ act: "read", kind: "timeout" });
  await rejects(fixture.reader.get("a", OPTIONS), "storage");
});

Deno.test("get() reads the next version if the current one is replaced meanwhile", async () => {
  const fixture = await StateFixture.withEntry({ historyLength: 1 });
  const { reader, storage } = readerOf(fixture);
  let hasReplaced = false;
  storage.turn = async () => {
    if (hasReplaced) return;
    hasReplaced = true;
    await fixture.put("a", "v2");
    await nextTurn();
  };
  assert.equal(await textOf((await reader.get("a", OPTIONS)).content), "v2");
});

Deno.test("get() does not report damage if its server lags behind a replacement", async () => {
  const fixture = await StateFixture.withEntry({ historyLength: 1 });
  const { reader, zk } = readerOf(fixture);
  zk.isLagging = true;
  await fixture.put("a", "v2");
  await nextTurn();
  assert.equal(await textOf((await reader.get("a", OPTIONS)).content), "v2");
  await fixture.store.delete("a", OPTIONS);
  await rejects(reader.get("a", OPTIONS), "not-found");
});

Deno.test("get() fails if the entry changes faster than it can be read", async () => {
  const fixture = new StateFixture({ historyLength: 1 });
  await fixture.put("a", "v0");
  const { reader, storage } = readerOf(fixture);
  storage.turn = async () => {
    await fixture.put("a", "next");
    await nextTurn();
  };
  await rejects(reader.get("a", OPTIONS), "unavailable");
});

Deno.test("get() rejects when its signal aborts", async () => {
  const fixture = await StateFixture.withEntry();
  const { storage, reader } = fixture;
  storage.faults.push({ act: "read", kind: "hang" });
  const stop = new AbortController();
  const getting = reader.get("a", { signal: stop.signal });
  await nextTurn();
  stop.abort(new Error("enough"));
  await assert.rejects(getting, /enough/);
});

Deno.test("every method rejects entries without a directory", async () => {
  const fixture = await StateFixture.withEntry();
  fixture.overwrite(ROOT, "");
  const next = fixture.successor();
  const { store, reader } = next;
  await rejects(reader.get("a", OPTIONS), "broken");
  await rejects(store.recover({ required: [], ...OPTIONS }), "broken");
  await rejects(store.collect({ graceMs: 0, isDryRun: false, ...OPTIONS }), "broken");
  await rejects(next.put("b", "v1"), "broken");
  await rejects(store.delete("a", OPTIONS), "broken");
  assert.equal(next.blobs.length, 1);
});

Deno.test("every method rejects the state of another version of masterd", async () => {
  const fixture = await StateFixture.withEntry();
  fixture.overwrite(ROOT, { format: 2, directories: [] });
  const next = fixture.successor();
  const error = await rejects(next.put("b", "v1"), "broken");
  assert.match(error.message, /was written by another program, or by another version of masterd/);
  await rejects(next.get("a"), "broken");
});
