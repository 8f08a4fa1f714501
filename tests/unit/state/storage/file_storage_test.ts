import assert from "node:assert/strict";
import { until } from "../../../support/until.ts";
import { checkInvalidNames, checkStorageContract } from "../../../support/storage_contract.ts";
import { digestOf, listed, manyPieces, pieces, textOf } from "../../../support/contents.ts";
import { StorageFixture } from "./file_storage_fixture.ts";

const modeOf = async (path: string) => (await Deno.stat(path)).mode! & 0o777;

Deno.test("the storage keeps the contract", async (t) => {
  await using fixture = await StorageFixture.create();
  await checkInvalidNames(fixture.storage);
  assert.deepEqual(fixture.failing.calls, []);
  await checkStorageContract(t, fixture.storage);
});

Deno.test("write() creates directories and blob, accessible only to the owner", async () => {
  await using fixture = await StorageFixture.create();
  const { storage, root } = fixture;
  await storage.write("state/a", pieces("one", "two"), fixture);
  assert.equal(await Deno.readTextFile(`${root}/state/a`), "onetwo");
  assert.deepEqual(await fixture.names(), ["a"]);
  assert.equal(await modeOf(`${root}/state/a`), 0o600);
  for (const directory of [`${root}/..`, root, `${root}/state`]) {
    assert.equal(await modeOf(directory), 0o700);
  }
  assert.equal(storage.url, `file://${root}`);
});

Deno.test("write() flushes each new directory, the blob and its name to disk", async () => {
  await using fixture = await StorageFixture.create();
  await fixture.storage.write("state/a", pieces("one"), fixture);
  assert.deepEqual(fixture.failing.calls, [
    "create",
    ...["makeDirectory", "makeDirectory", "makeDirectory"],
    ...["syncDirectory", "makeDirectory", "syncDirectory", "makeDirectory", "syncDirectory"],
    ...["create", "seal", "link", "remove", "syncDirectory"],
  ]);
});

Deno.test("write() refuses an existing name and leaves its blob unchanged", async () => {
  await using fixture = await StorageFixture.create();
  await fixture.storage.write("state/a", pieces("one"), fixture);
  await assert.rejects(fixture.storage.write("state/a", pieces("two"), fixture), {
    name: "StorageError",
    kind: "exists",
    message: `Cannot write ${fixture.path("state/a")}: it already exists (EEXIST)`,
  });
  assert.deepEqual(await fixture.names(), ["a"]);
  assert.equal(await fixture.text("state/a"), "one");
});

Deno.test("a large blob is returned unchanged in chunks, and is flushed while it is written", async () => {
  await using fixture = await StorageFixture.create();
  await fixture.storage.write("state/a", manyPieces(300, 65_537), fixture);
  assert.equal(fixture.failing.calls.filter((call) => call === "flush").length, 2);
  const chunks = await Array.fromAsync(fixture.storage.read("state/a", fixture));
  assert.ok(chunks.every(({ length }) => length <= 262_144));
  assert.equal(await digestOf(pieces(...chunks)), await digestOf(manyPieces(300, 65_537)));
});

Deno.test("read() closes a blob that is not read completely", async () => {
  await using fixture = await StorageFixture.create();
  await fixture.storage.write("state/a", manyPieces(10, 65_536), fixture);
  for await (const piece of fixture.storage.read("state/a", fixture)) {
    assert.equal(piece.length, 65_536);
    break;
  }
  assert.deepEqual(fixture.failing.calls.slice(-2), ["open", "close"]);
});

Deno.test("read() closes its blob when its signal aborts between reads", async () => {
  await using fixture = await StorageFixture.create();
  const { failing, storage } = fixture;
  await storage.write("state/a", manyPieces(10, 65_536), fixture);
  const stop = new AbortController();
  const reading = storage.read("state/a", stop);
  await reading.next();
  stop.abort(new Error("enough"));
  await until(() => failing.calls, (calls) => calls.includes("close"));
  await assert.rejects(reading.next(), { message: "enough" });
});

Deno.test("read() of a missing blob fails when bytes are requested", async () => {
  await using fixture = await StorageFixture.create();
  const missing = { name: "StorageError", kind: "not-found" };
  const content = fixture.storage.read("state/a", fixture);
  assert.deepEqual(fixture.failing.calls, []);
  await assert.rejects(textOf(content), missing);
  await fixture.storage.write("state/b", pieces("one"), fixture);
  await assert.rejects(fixture.text("state/a"), {
    ...missing,
    message: `${fixture.path("state/a")} does not exist`,
  });
});

Deno.test("list() returns names and lengths of blobs, and nothing else", async () => {
  await using fixture = await StorageFixture.create();
  assert.deepEqual(await listed(fixture.storage, "state"), []);
  for (let index = 10; index < 50; index++) {
    await fixture.storage.write(`state/blob${index}`, manyPieces(1, index), fixture);
  }
  await Deno.writeTextFile(fixture.path("state/.unfinished-x"), "x");
  await Deno.writeTextFile(fixture.path("state/other name"), "x");
  await Deno.mkdir(fixture.path("state/directory"));
  await Deno.symlink("/etc/passwd", fixture.path("state/link"));
  const expected = Array.from({ length: 40 }, (_, index) => index + 10)
    .map((length) => `blob${length} ${length}`);
  assert.deepEqual(await listed(fixture.storage, "state"), expected);
});

Deno.test("list() skips blobs that are deleted meanwhile", async () => {
  await using fixture = await StorageFixture.create();
  await fixture.storage.write("state/a", pieces("one"), fixture);
  fixture.failing.fail("stat", { code: "ENOENT" });
  assert.deepEqual(await listed(fixture.storage, "state"), []);
});

Deno.test("removeUnfinished() deletes only the files of dead writers", async () => {
  await using fixture = await StorageFixture.create();
  const { storage } = fixture;
  assert.deepEqual(await storage.removeUnfinished("state", fixture), []);
  await storage.write("state/a", pieces("one"), fixture);
  const left = `.unfinished-${crypto.randomUUID()}`;
  for (const name of [left, ".nfs0001", ".unfinished-", ".other"]) {
    await Deno.writeTextFile(fixture.path("state", name), "x");
  }
  const hold = Promise.withResolvers<void>();
  fixture.failing.fail("seal", { until: hold.promise });
  const writing = storage.write("state/b", pieces("two"), fixture);
  assert.deepEqual(await storage.removeUnfinished("state", fixture), [left]);
  hold.resolve();
  await writing;
  assert.deepEqual(await fixture.names(), [".nfs0001", ".other", ".unfinished-", "a", "b"]);
});
