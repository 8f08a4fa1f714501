import assert from "node:assert/strict";
import { assertFormerLeaderRemovesNothing } from "../../support/storage_contract.ts";
import { WebHdfsCluster } from "../../support/webhdfs_server.ts";
import { checkInvalidNames, checkStorageContract } from "../../support/storage_contract.ts";
import {
  DIRECTORY,
  failureOf,
  openDirectory,
  pieces,
  signal,
  whole,
} from "../../support/hdfs_directory.ts";

const NAME = "state-1/checkpoint.5~_-";

const SERVERS = { "over IPv6": { hostname: "::1" }, "without pages and flags": { isOld: true } };

for (const [name, options] of Object.entries(SERVERS)) {
  Deno.test(`the storage keeps the contract, ${name}`, async (t) => {
    await using cluster = WebHdfsCluster.start(options);
    await using storage = await openDirectory(cluster);
    await checkInvalidNames(storage);
    assert.equal(cluster.calls.length, 0);
    await checkStorageContract(t, storage);
    assert.ok(
      cluster.callsOf("DELETE").every(({ parameters }) => parameters.recursive === "false"),
    );
  });
}

Deno.test("write() creates a file readable only by its owner, and read() returns its content", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  await storage.write(NAME, pieces(200_000), { signal });
  assert.deepEqual(cluster.files.paths, [`${DIRECTORY}/${NAME}`]);
  const { permission, flags } = cluster.files.get(`${DIRECTORY}/${NAME}`)!;
  assert.deepEqual([permission, flags], ["600", "CREATE,SYNC_BLOCK"]);
  assert.deepEqual(await whole(storage.read(NAME, { signal })), await whole(pieces(200_000)));
});

Deno.test("write() sends content only to the data node, and only with CREATE", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  await storage.write(NAME, pieces(100_000), { signal });
  const [nameNode] = cluster.nameNodes;
  const calls = cluster.calls.map(({ server, method, operation, bodyLength }) =>
    `${server === nameNode ? "name" : "data"} ${method} ${operation} ${bodyLength > 0}`
  );
  assert.deepEqual(calls, [
    "name GET GETFILESTATUS false",
    "name PUT CREATE false",
    "data PUT CREATE true",
    "name PUT RENAME false",
  ]);
});

Deno.test("write() uses a file name with a leading dot until the file is complete", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  let during: string[] = [];
  cluster.nameNodes[0]!.intercept = ({ operation }) => {
    if (operation === "RENAME") during = cluster.files.paths;
    return undefined;
  };
  await storage.write(NAME, pieces(10), { signal });
  assert.equal(during.length, 1);
  assert.match(during[0]!, /^\/flink\/c 1\/state-1\/\.unfinished-[0-9a-f-]{36}$/);
});

Deno.test("write() rejects an existing name and leaves its blob unchanged", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  cluster.files.put(`${DIRECTORY}/${NAME}`, "old");
  const { message } = await failureOf(storage.write(NAME, pieces(5), { signal }), "exists");
  assert.equal(message, `Cannot write hdfs:///flink/c 1/${NAME}: it already exists`);
  assert.equal(cluster.callsOf("CREATE").length, 0);
});

Deno.test("write() fails and cleans up if another writer takes the name at the last moment", async () => {
  await using cluster = WebHdfsCluster.start();
  const storage = await openDirectory(cluster);
  cluster.nameNodes[0]!.intercept = ({ operation }) => {
    if (operation === "RENAME") cluster.files.put(`${DIRECTORY}/${NAME}`, "theirs");
    return undefined;
  };
  await failureOf(storage.write(NAME, pieces(6), { signal }), "exists");
  await storage[Symbol.asyncDispose]();
  assert.deepEqual(cluster.files.paths, [`${DIRECTORY}/${NAME}`]);
  assert.equal(
    new TextDecoder().decode(cluster.files.get(`${DIRECTORY}/${NAME}`)!.content),
    "theirs",
  );
});

Deno.test("write() throws the error of its content and leaves nothing behind", async () => {
  await using cluster = WebHdfsCluster.start();
  const storage = await openDirectory(cluster);
  const gone = new Error("the client is gone");
  async function* broken() {
    yield* pieces(100_000);
    throw gone;
  }
  await assert.rejects(storage.write(NAME, broken(), { signal }), gone);
  await storage[Symbol.asyncDispose]();
  assert.deepEqual(cluster.files.paths, []);
});

Deno.test("read() of a missing blob fails when the first bytes are requested", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  const content = storage.read(NAME, { signal });
  assert.deepEqual(cluster.calls, []);
  const { message } = await failureOf(whole(content), "not-found");
  assert.match(
    message,
    /^Cannot read hdfs:\/\/\/flink\/c 1\/state-1\/checkpoint\.5~_-: http:\/\/127/,
  );
});

Deno.test("list() returns blobs and their lengths, page by page, and nothing else", async () => {
  await using cluster = WebHdfsCluster.start({ listLimit: 2 });
  await using storage = await openDirectory(cluster);
  for (const name of ["a", "bb", "ccc", ".unfinished-x", "d/below", "é", "z z"]) {
    cluster.files.put(`${DIRECTORY}/state-1/${name}`, name);
  }
  assert.deepEqual(await Array.fromAsync(storage.list("state-1", { signal })), [
    { name: "a", length: 1 },
    { name: "bb", length: 2 },
    { name: "ccc", length: 3 },
  ]);
  assert.ok(cluster.callsOf("LISTSTATUS_BATCH").length > 3);
});

Deno.test("list() of 10,000 blobs requests ten pages", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  for (let i = 0; i < 10_000; i++) cluster.files.put(`${DIRECTORY}/state-1/blob.${i}`, "x");
  const infos = await Array.fromAsync(storage.list("state-1", { signal }));
  assert.equal(new Set(infos.map(({ name }) => name)).size, 10_000);
  assert.equal(cluster.callsOf("LISTSTATUS_BATCH").length, 10);
});

Deno.test("removeUnfinished() deletes files of other writers, but not its own", async () => {
  await using cluster = WebHdfsCluster.start();
  await using storage = await openDirectory(cluster);
  const left = `.unfinished-${crypto.randomUUID()}`;
  for (const name of [left, ".other", "blob"]) {
    cluster.files.put(`${DIRECTORY}/state-1/${name}`, "x");
  }
  await assertFormerLeaderRemovesNothing(storage, "state-1");
  const removed: string[][] = [];
  cluster.nameNodes[0]!.intercept = async ({ operation }) => {
    if (operation === "RENAME") removed.push(await storage.removeUnfinished("state-1", { signal }));
    return undefined;
  };
  await storage.write(NAME, pieces(5), { signal });
  assert.deepEqual(removed, [[left]]);
  assert.deepEqual(cluster.files.paths.map((path) => path.split("/").at(-1)), [
    ".other",
    "blob",
    "checkpoint.5~_-",
  ]);
});
