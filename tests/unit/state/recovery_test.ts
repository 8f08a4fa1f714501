import assert from "node:assert/strict";
import type { StorageErrorKind } from "../../../src/state/storage/errors.ts";
import { ENTRIES, forever, StateFixture } from "../../support/fakes/state_fixture.ts";

const OPTIONS = { required: [], signal: forever };

async function setUp(names = ["a", "b", "c"]) {
  const former = new StateFixture();
  for (const name of names) await former.put(name, `content of ${name}`);
  const fixture = former.successor();
  const { storage, store } = fixture;
  const blobOf = (name: string) =>
    [...storage.blobs.keys()].find((blob) => blob.includes(`/${name}.`))!;
  return { former, fixture, storage, store, blobOf };
}

Deno.test("recover() reports required entries as missing in a cluster without state", async () => {
  const { store } = new StateFixture();
  assert.deepEqual(await store.recover({ ...OPTIONS, required: ["a"] }), {
    entries: 0,
    broken: [],
    missing: ["a"],
  });
});

Deno.test("recover() counts entries, and reports missing and deleted required ones", async () => {
  const { store, storage } = await setUp();
  storage.faults.push({ act: "delete", kind: "failed" });
  await store.delete("c", OPTIONS);
  assert.deepEqual(await store.recover({ ...OPTIONS, required: ["a", "c", "d"] }), {
    entries: 2,
    broken: [],
    missing: ["c", "d"],
  });
});

Deno.test("recover() reports every damaged entry, and checks the others", async () => {
  const { fixture, store, storage, blobOf } = await setUp(["a", "b", "c", "d", "e"]);
  storage.blobs.delete(blobOf("a"));
  storage.blobs.set(blobOf("b"), new Uint8Array(3));
  fixture.overwrite(`${ENTRIES}/c`, { format: 2 });
  storage.blobs.set(blobOf("d"), new Uint8Array("content of d".length));
  assert.deepEqual(await store.recover({ ...OPTIONS, required: ["a", "d"] }), {
    entries: 5,
    broken: [
      { name: "a", problem: "a is broken: its blob is missing" },
      { name: "b", problem: "b is broken: its blob has 3 of 12 bytes" },
      {
        name: "c",
        problem:
          "its pointer cannot be read: it has the format 2, but this version of masterd requires 1",
      },
      { name: "d", problem: "d is broken: its blob has the wrong checksum" },
    ],
    missing: [],
  });
});

Deno.test("recover() reads only required entries completely", async () => {
  const { store, storage, blobOf } = await setUp();
  storage.blobs.set(blobOf("b"), new Uint8Array("content of b".length));
  assert.deepEqual((await store.recover({ ...OPTIONS, required: ["a"] })).broken, []);
});

for (const kind of ["failed", "denied"] as const) {
  Deno.test(`recover() reports an entry as damaged if its blob is unreadable (${kind})`, async () => {
    const { store, storage } = await setUp();
    storage.faults.push({ act: "read", name: "/b.", kind });
    const { entries, broken } = await store.recover({ ...OPTIONS, required: ["a", "b", "c"] });
    assert.equal(entries, 3);
    assert.deepEqual(broken, [{ name: "b", problem: `Cannot read b: Cannot read: ${kind}` }]);
  });
}

const UNKNOWN: [act: "read" | "list", kind: StorageErrorKind][] = [
  ["read", "unavailable"],
  ["read", "timeout"],
  ["list", "failed"],
  ["list", "unavailable"],
];

for (const [act, kind] of UNKNOWN) {
  Deno.test(`recover() reports no damage if the storage is unreachable (${act}, ${kind})`, async () => {
    const { store, storage } = await setUp();
    storage.faults.push({ act, kind });
    await assert.rejects(store.recover({ ...OPTIONS, required: ["a"] }), { kind: "storage" });
  });
}

Deno.test("recover() refuses the storage of another state", async () => {
  const { store, storage } = await setUp();
  storage.blobs.clear();
  await assert.rejects(store.recover(OPTIONS), { kind: "wrong-storage" });
});
