import assert from "node:assert/strict";
import { newBlobName } from "../../../src/state/blobs.ts";
import { nextTurn } from "../../support/event_loop.ts";
import {
  bytesOf,
  ENTRIES,
  forever,
  rejects,
  StateFixture,
} from "../../support/fakes/state_fixture.ts";

const NOW = { graceMs: 0, isDryRun: false, signal: forever };
const NOTHING = { removed: [], waiting: [], finishedDeletions: [] };

async function setUp() {
  const fixture = await StateFixture.withEntry();
  const { storage, store, ensemble, latch } = fixture;
  const epoch = ensemble.tree.get(latch)!.czxid;
  const directory = [...storage.blobs.keys()][0]!.split("/")[0]!;
  const addOrphan = (entry: string, from = epoch - 1n) => {
    const blob = newBlobName({ entry, epoch: from, sequence: 1 });
    storage.blobs.set(`${directory}/${blob}`, new Uint8Array(3));
    return blob;
  };
  return { fixture, storage, store, epoch, directory, addOrphan };
}

Deno.test("collect() does nothing in a cluster without state", async () => {
  assert.deepEqual(await new StateFixture().store.collect(NOW), NOTHING);
});

Deno.test("collect() deletes blobs of earlier leaders that no pointer refers to", async () => {
  const { fixture, store, addOrphan } = await setUp();
  const orphans = [addOrphan("a"), addOrphan("gone")];
  const { removed } = await store.collect(NOW);
  assert.deepEqual(removed, orphans.map((name) => ({ name, length: 3 })));
  assert.equal(fixture.blobs.length, 1);
  assert.equal(await fixture.get("a"), "v1");
  assert.deepEqual(await store.collect(NOW), NOTHING);
});

Deno.test("collect() keeps every version that a pointer refers to", async () => {
  const { fixture, store } = await setUp();
  for (const text of ["v2", "v3"]) await fixture.put("a", text);
  assert.deepEqual(await store.collect(NOW), NOTHING);
  assert.equal(fixture.blobs.length, 3);
});

Deno.test("collect() deletes each blob after its grace period, counted from when it was first seen", async () => {
  const { fixture, store, addOrphan } = await setUp();
  const first = addOrphan("a");
  const names = (blobs: { name: string }[]) => blobs.map(({ name }) => name);
  const collect = async (isDryRun = false) => {
    const { removed, waiting } = await store.collect({ ...NOW, graceMs: 100, isDryRun });
    return { removed: names(removed), waiting: names(waiting) };
  };
  assert.deepEqual(await collect(), { removed: [], waiting: [first] });
  fixture.now = 60;
  const second = addOrphan("b");
  assert.deepEqual(await collect(), { removed: [], waiting: [first, second] });
  fixture.now = 100;
  assert.deepEqual(await collect(true), { removed: [first], waiting: [second] });
  assert.ok(fixture.blobs.includes(first));
  assert.deepEqual(await collect(), { removed: [first], waiting: [second] });
  fixture.now = 160;
  assert.deepEqual(await collect(), { removed: [second], waiting: [] });
});

Deno.test("collect() with isDryRun deletes nothing, and returns what it would do", async () => {
  const { fixture, store, storage, addOrphan } = await setUp();
  await fixture.put("b", "v1");
  storage.faults.push({ act: "delete", kind: "failed" });
  await store.delete("b", NOW);
  const orphan = addOrphan("c");
  const collection = await store.collect({ ...NOW, isDryRun: true });
  assert.deepEqual(collection.removed, [{ name: orphan, length: 3 }]);
  assert.deepEqual(collection.finishedDeletions, ["b"]);
  assert.equal(fixture.blobs.length, 3);
  assert.notEqual(fixture.pointer("b"), undefined);
});

Deno.test("collect() keeps files that are not blobs, and blobs that may still be used", async () => {
  const { fixture, store, storage, directory, epoch, addOrphan } = await setUp();
  await fixture.put("b", "v1");
  fixture.overwrite(`${ENTRIES}/b`, { format: 2 });
  addOrphan("b");
  addOrphan("a", epoch + 1n);
  storage.blobs.set(`${directory}/notes.txt`, new Uint8Array(1));
  storage.blobs.set("state-of-another/x.1.1.0123456789abcdef", new Uint8Array(1));
  const before = [...storage.blobs.keys()];
  assert.deepEqual(await store.collect(NOW), NOTHING);
  assert.deepEqual([...storage.blobs.keys()], before);
});

Deno.test("collect() keeps a blob that is being written or whose pointer is", async () => {
  const { fixture, store } = await setUp();
  const { reached, go } = fixture.holdWrites();
  const putting = fixture.put("a", "v2");
  await reached;
  assert.deepEqual(await store.collect(NOW), NOTHING);
  go();
  await putting;
  assert.equal(await fixture.get("a"), "v2");
});

Deno.test("collect() of a former leader deletes nothing", async () => {
  const { fixture, store, addOrphan } = await setUp();
  addOrphan("a");
  fixture.ensemble.remove(fixture.latch);
  await rejects(store.collect(NOW), "not-leading");
  assert.equal(fixture.blobs.length, 2);
});

Deno.test("collect() continues if a blob cannot be deleted", async () => {
  const { fixture, store, storage, addOrphan } = await setUp();
  for (const name of ["b", "c"]) {
    await fixture.put(name, "v1");
    storage.faults.push({ act: "delete", name: `/${name}.`, kind: "failed" });
    await store.delete(name, NOW);
  }
  for (let count = 0; count < 20; count++) addOrphan("a");
  storage.faults.push({ act: "delete", name: "/a.", kind: "failed" });
  storage.faults.push({ act: "delete", name: "/b.", kind: "denied" });
  await assert.rejects(store.collect(NOW), { kind: "storage" });
  assert.equal(fixture.blobs.length, 3);
  assert.equal(fixture.pointer("c"), undefined);
  await store.collect(NOW);
  assert.equal(fixture.blobs.length, 1);
});

Deno.test("collect() refuses the storage of another state", async () => {
  const { store, storage } = await setUp();
  storage.blobs.clear();
  await assert.rejects(store.collect(NOW), { kind: "wrong-storage" });
});

Deno.test("collect() rejects when its signal aborts, and deleted blobs stay deleted", async () => {
  const { fixture, store, storage, addOrphan } = await setUp();
  for (let count = 0; count < 3; count++) addOrphan("a");
  storage.faults.push({ act: "delete", kind: "hang" });
  const stop = new AbortController();
  const collecting = store.collect({ ...NOW, signal: stop.signal });
  await nextTurn();
  stop.abort(new Error("enough"));
  await assert.rejects(collecting, /enough/);
  assert.equal(fixture.blobs.length, 2);
});

Deno.test("collect() deletes the blob of a failed put", async () => {
  const { fixture, store, storage } = await setUp();
  storage.faults.push({ act: "write", name: "/a.", kind: "timeout", hasEffect: true });
  storage.faults.push({ act: "delete", kind: "timeout" });
  await assert.rejects(store.put("a", bytesOf("v2"), NOW));
  await nextTurn();
  assert.equal(fixture.blobs.length, 2);
  assert.equal((await store.collect(NOW)).removed.length, 1);
  assert.equal(fixture.blobs.length, 1);
});

Deno.test("collect() deletes unfinished blobs of dead writers, except with isDryRun", async () => {
  const { storage, store, directory } = await setUp();
  storage.unfinished.add(`${directory}/.unfinished-1`);
  await store.collect({ ...NOW, isDryRun: true });
  assert.equal(storage.unfinished.size, 1);
  await store.collect(NOW);
  assert.equal(storage.unfinished.size, 0);
});

Deno.test("collect() of a former leader keeps unfinished blobs", async () => {
  const { fixture, storage, store, directory } = await setUp();
  storage.unfinished.add(`${directory}/.unfinished-1`);
  fixture.ensemble.remove(fixture.latch);
  await rejects(store.collect(NOW), "not-leading");
  assert.equal(storage.unfinished.size, 1);
});

Deno.test("collect() of a leader that is replaced meanwhile keeps its successor's unfinished blobs", async () => {
  const { fixture, storage, store, directory, addOrphan } = await setUp();
  addOrphan("a");
  const deleteBlob = storage.delete.bind(storage);
  storage.delete = (name, options) => {
    fixture.ensemble.remove(fixture.latch);
    storage.unfinished.add(`${directory}/.unfinished-1`);
    return deleteBlob(name, options);
  };
  await rejects(store.collect(NOW), "not-leading");
  assert.equal(storage.unfinished.size, 1);
});
