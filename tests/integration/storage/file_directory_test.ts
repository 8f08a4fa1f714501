import assert from "node:assert/strict";
import { assertFormerLeaderRemovesNothing } from "../../support/storage_contract.ts";
import { FileStorage } from "../../../src/state/storage/file_storage.ts";
import { until } from "../../support/until.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { pieces, textOf } from "../../support/contents.ts";
import { FaultyStorage } from "./faulty_storage.ts";

const options = { signal: new AbortController().signal };

function open(root: string): FileStorage {
  return new FileStorage(root, { timeoutMs: 10_000, logger: recordedLog().logger });
}

async function namesIn(path: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(path))).map(({ name }) => name).sort();
}

Deno.test("a deleted directory is created again, without its blobs", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await using storage = open(root);
  await storage.write("state/old", pieces("old"), options);
  await Deno.remove(root, { recursive: true });
  await assert.rejects(textOf(storage.read("state/old", options)), { kind: "not-found" });
  assert.deepEqual(await Array.fromAsync(storage.list("state", options)), []);
  await storage.delete("state/old", options);
  await storage.write("state/new", pieces("new"), options);
  assert.equal(await textOf(storage.read("state/new", options)), "new");
  await assert.rejects(textOf(storage.read("state/old", options)), { kind: "not-found" });
});

Deno.test("write() fails if the directory is deleted meanwhile, and the next one works", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await using storage = open(root);
  async function* content() {
    yield new Uint8Array(10);
    await Deno.remove(root, { recursive: true });
    yield new Uint8Array(10);
  }
  await assert.rejects(storage.write("state/new", content(), options), {
    name: "StorageError",
    kind: "failed",
    message: `Cannot write ${root}/state/new: ` +
      "the directory or a part of it was deleted (ENOENT)",
  });
  await storage.write("state/new", pieces("new"), options);
  assert.deepEqual(await namesIn(`${root}/state`), ["new"]);
});

Deno.test("a file in place of the directory is reported as such", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await Deno.writeTextFile(root, "a file");
  await using storage = open(root);
  const wrong = (act: string) => ({
    name: "StorageError",
    kind: "misconfigured",
    message: `Cannot ${act}: a part of the path is not a directory (ENOTDIR)`,
  });
  const path = `${root}/state/a`;
  await assert.rejects(storage.write("state/a", pieces("x"), options), wrong(`write ${path}`));
  await assert.rejects(textOf(storage.read("state/a", options)), wrong(`read ${path}`));
  await assert.rejects(storage.delete("state/a", options), wrong(`delete ${path}`));
  await assert.rejects(
    Array.fromAsync(storage.list("state", options)),
    wrong(`list ${root}/state`),
  );
  assert.equal(await Deno.readTextFile(root), "a file");
});

Deno.test("read() returns the remaining bytes of a damaged blob", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await using storage = open(root);
  await storage.write("state/a", pieces("one two three"), options);
  await Deno.truncate(`${root}/state/a`, 7);
  assert.equal(await textOf(storage.read("state/a", options)), "one two");
  await Deno.writeTextFile(`${root}/state/a`, "one twO");
  assert.equal(await textOf(storage.read("state/a", options)), "one twO");
  const [info] = await Array.fromAsync(storage.list("state", options));
  assert.deepEqual(info, { name: "a", length: 7 });
});

Deno.test("a blob of a killed writer is not listed, and can be deleted", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await using storage = open(root);
  await storage.write("state/old", pieces("old"), options);
  {
    await using writer = await FaultyStorage.start(root);
    await writer.begin({ act: "write", name: "state/new", length: 1e9 });
    await until(() => namesIn(`${root}/state`), (names) => names.length === 2);
  }
  const [left] = await namesIn(`${root}/state`);
  assert.match(left!, /^\.unfinished-/);
  assert.deepEqual(await Array.fromAsync(storage.list("state", options)), [
    { name: "old", length: 3 },
  ]);
  await assertFormerLeaderRemovesNothing(storage, "state");
  assert.deepEqual(await storage.removeUnfinished("state", options), [left]);
  assert.deepEqual(await namesIn(`${root}/state`), ["old"]);
});

Deno.test("a writer fails clearly if another one deletes its unfinished blob", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path("root");
  await using storage = open(root);
  await using other = open(root);
  async function* content() {
    yield new Uint8Array(10);
    assert.equal((await other.removeUnfinished("state", options)).length, 1);
    yield new Uint8Array(10);
  }
  await assert.rejects(storage.write("state/new", content(), options), {
    kind: "failed",
    message: /or a part of it was deleted/,
  });
  assert.deepEqual(await namesIn(`${root}/state`), []);
});
