import assert from "node:assert/strict";
import {
  blobDirectory,
  encodeIdentity,
  markerName,
  newIdentity,
  readIdentity,
  type StateIdentity,
  verifyStorage,
} from "../../../src/state/identity.ts";
import { stateLayout } from "../../../src/state/layout.ts";
import { MemoryStorage } from "../../support/memory_storage.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import {
  bytesOf,
  ENTRIES,
  NAMESPACE,
  OPTIONS,
  rejects,
  ROOT,
} from "../../support/fakes/state_fixture.ts";

const URL = "file:///mnt/a";

function setUp(root?: unknown) {
  const ensemble = new FakeEnsemble();
  const zk = new FakeZooKeeper(ensemble, 1n);
  const text = typeof root === "string" ? root : JSON.stringify(root);
  if (root !== undefined) ensemble.make(ROOT, { data: new TextEncoder().encode(text) });
  const read = () => readIdentity(zk.asZooKeeper, stateLayout(NAMESPACE), OPTIONS);
  return { ensemble, zk, read };
}

Deno.test("readIdentity() returns what encodeIdentity() wrote", async () => {
  const identity = newIdentity(new MemoryStorage({ url: URL }));
  const { read } = setUp(new TextDecoder().decode(encodeIdentity(identity)));
  assert.deepEqual(await read(), identity);
  assert.match(blobDirectory(identity), /^state-[0-9a-f]{32}$/);
});

Deno.test("readIdentity() returns nothing if nothing was ever written", async () => {
  assert.equal(await setUp().read(), undefined);
  assert.equal(await setUp("").read(), undefined);
  const { ensemble, read } = setUp();
  ensemble.make(ENTRIES);
  assert.equal(await read(), undefined);
});

Deno.test("readIdentity() does not treat entries without a directory as an empty state", async () => {
  const { ensemble, read } = setUp();
  ensemble.make(`${ENTRIES}/a`);
  const { message } = await rejects(read(), "broken");
  assert.match(message, /holds 1 entries, but does not contain the location/);
});

Deno.test("readIdentity() reads again when entries appear while it reads", async () => {
  const { ensemble, zk, read } = setUp("");
  const identity = newIdentity(new MemoryStorage());
  zk.faults.push({
    operation: "exists",
    kind: "lost-before",
    then: () => {
      ensemble.commit([{ kind: "setData", path: ROOT, data: encodeIdentity(identity) }]);
      ensemble.make(`${ENTRIES}/a`);
    },
  });
  assert.deepEqual(await read(), identity);
});

const FOREIGN: Record<string, unknown> = {
  "text": "hello",
  "a newer format": { format: 2, stateId: "a".repeat(32) },
  "a directory elsewhere": { format: 1, stateId: "../../other" },
  "no directory": { format: 1, url: URL },
};

for (const [what, document] of Object.entries(FOREIGN)) {
  Deno.test(`readIdentity() refuses a root node with ${what}`, async () => {
    await assert.rejects(setUp(document).read(), { kind: "broken" });
  });
}

Deno.test("readIdentity() ignores an invalid URL", async () => {
  const identity = await setUp({ format: 1, stateId: "a".repeat(32), url: 5 }).read();
  assert.deepEqual(identity, { stateId: "a".repeat(32), url: "another directory" });
});

async function verificationOf(
  storage: MemoryStorage,
  identity: StateIdentity,
): Promise<{ kind: string; message: string } | undefined> {
  return await verifyStorage(storage, identity, OPTIONS).then(() => undefined, (error) => error);
}

Deno.test("verifyStorage() recognizes the storage by its marker, under any mount path", async () => {
  const storage = new MemoryStorage({ url: URL });
  const identity = newIdentity(storage);
  storage.blobs.set(markerName(identity), encodeIdentity(identity));
  assert.equal(await verificationOf(storage, identity), undefined);
  const renamed = new MemoryStorage({ url: "hdfs://nn/b", blobs: storage.blobs });
  assert.equal(await verificationOf(renamed, identity), undefined);
});

Deno.test("verifyStorage() distinguishes a missing directory from one with another name", async () => {
  const identity = newIdentity(new MemoryStorage({ url: URL }));
  const same = await verificationOf(new MemoryStorage({ url: URL }), identity);
  assert.equal(same?.kind, "wrong-storage");
  assert.match(same!.message, /file:\/\/\/mnt\/a does not contain .* mounted on this host/);
  const other = await verificationOf(new MemoryStorage({ url: "file:///mnt/b" }), identity);
  assert.equal(other?.kind, "wrong-storage");
  assert.match(other!.message, /is in file:\/\/\/mnt\/a, but this master .* file:\/\/\/mnt\/b/);
});

Deno.test("verifyStorage() rejects the marker of another state", async () => {
  const storage = new MemoryStorage({ url: URL });
  const [own, other] = [newIdentity(storage), newIdentity(storage)];
  storage.blobs.set(markerName(own), encodeIdentity(other));
  assert.equal((await verificationOf(storage, own))?.kind, "wrong-storage");
});

Deno.test("verifyStorage() reports the expected content of a damaged marker", async () => {
  for (const damaged of ["", "{", "garbage".repeat(10_000)]) {
    const storage = new MemoryStorage({ url: URL });
    const identity = newIdentity(storage);
    await storage.write(markerName(identity), bytesOf(damaged, 5000), OPTIONS);
    const error = await verificationOf(storage, identity);
    assert.equal(error?.kind, "broken");
    assert.ok(error!.message.includes(`should hold {"format":1,"stateId":"${identity.stateId}"`));
  }
});

Deno.test("verifyStorage() does not treat unreachable storage as the wrong one", async () => {
  for (const kind of ["unavailable", "timeout", "failed", "denied"] as const) {
    const storage = new MemoryStorage();
    const identity = newIdentity(storage);
    storage.blobs.set(markerName(identity), encodeIdentity(identity));
    storage.faults.push({ act: "read", kind });
    await assert.rejects(verifyStorage(storage, identity, OPTIONS), { name: "StorageError", kind });
  }
});
