import assert from "node:assert/strict";
import type { Bytes, Storage } from "../../src/state/storage/storage.ts";
import { digestOf, listed, manyPieces, pieces, textOf } from "./contents.ts";
import { testTimeout } from "./test_timeout.ts";

/** Checks the promises of the interface `Storage`. Each step uses a new directory. */
export async function checkStorageContract(t: Deno.TestContext, storage: Storage): Promise<void> {
  const options = { signal: testTimeout() };
  const read = (name: string) => textOf(storage.read(name, options));
  const step = (title: string, check: (name: string, directory: string) => Promise<void>) => {
    const directory = `state-${crypto.randomUUID()}`;
    return t.step(title, () => check(`${directory}/job.5~_-`, directory));
  };

  await step("blobs are written, read and listed", async (name, directory) => {
    assert.deepEqual(await listed(storage, directory), []);
    await storage.write(name, pieces("one", "", "two"), options);
    await storage.write(`${directory}/empty`, pieces(), options);
    await storage.write(`${directory}0/other`, pieces("x"), options);
    assert.deepEqual(await storage.removeUnfinished(directory, options), []);
    assert.deepEqual([await read(name), await read(`${directory}/empty`)], ["onetwo", ""]);
    assert.deepEqual(await listed(storage, directory), ["empty 0", "job.5~_- 6"]);
  });

  await step("a blob of many chunks is unchanged, also without a directory", async (_, name) => {
    await storage.write(name, manyPieces(9, 65_537), options);
    const expected = await digestOf(manyPieces(9, 65_537));
    assert.equal(await digestOf(storage.read(name, options)), expected);
  });

  await step("one of concurrent writers of a name succeeds, and no later one", async (name) => {
    const write = (text: string) =>
      storage.write(name, pieces(text), options).then(() => text, (error) => error.kind);
    const results = await Promise.all([..."12345678"].map(write));
    results.push(await write("late"));
    assert.deepEqual(results.filter((result) => result !== "exists"), [await read(name)]);
  });

  await step(
    "a write throws the error of its content, and leaves no blob",
    async (name, directory) => {
      const gone = new Error("the client is gone");
      await assert.rejects(storage.write(name, pieces("half", gone), options), gone);
      assert.deepEqual(await listed(storage, directory), []);
    },
  );

  await step("delete() deletes a blob, and succeeds if there is none", async (name, directory) => {
    await storage.delete(name, options);
    await storage.write(name, pieces("x"), options);
    await storage.delete(name, options);
    await storage.delete(name, options);
    assert.deepEqual(await listed(storage, directory), []);
    const content: Bytes = storage.read(name, options);
    await assert.rejects(textOf(content), { name: "StorageError", kind: "not-found" });
  });
}

/** For storages in which names become paths, and could lead outside the directory. */
export async function checkInvalidNames(storage: Storage): Promise<void> {
  const options = { signal: testTimeout() };
  const refused = { name: "StorageError", kind: "misconfigured" };
  const paths = ["..", "../a", "a/..", "a/../../a", "/a", "a//b", "a/b/c", ".a", "a/.b"];
  for (const name of [...paths, "", "a b", "a/é", "a?b", "%2e", "x".repeat(256)]) {
    await assert.rejects(storage.write(name, pieces("x"), options), refused);
    await assert.rejects(textOf(storage.read(name, options)), refused);
    await assert.rejects(storage.delete(name, options), refused);
    await assert.rejects(listed(storage, name), refused);
    await assert.rejects(storage.removeUnfinished(name, options), refused);
  }
  await assert.rejects(listed(storage, "a/b"), refused);
}

/** The directory must have an unfinished blob. The caller then checks that it is still there. */
export async function assertFormerLeaderRemovesNothing(
  storage: Storage,
  directory: string,
): Promise<void> {
  const refusal = new Error("Another master leads");
  const options = { proveLeadership: () => Promise.reject(refusal), signal: testTimeout() };
  await assert.rejects(storage.removeUnfinished(directory, options), refusal);
}
