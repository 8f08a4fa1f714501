import assert from "node:assert/strict";
import { packData, unpackData } from "../../../../../src/zookeeper/server/tree/memory_usage.ts";
import { CreateFlag } from "../../../../../src/zookeeper/wire/constants.ts";
import { OPEN, TestTree } from "./test_tree.ts";

const ONE_MORE = { permissions: 31, id: { scheme: "digest", id: "user:hash" } };

/** Returns by how much a create increases the memory estimate. */
function growth(path: string, options: Parameters<TestTree["create"]>[1], tree = new TestTree()) {
  const before = tree.database.treeBytes;
  tree.create(path, options);
  return tree.database.treeBytes - before;
}

const BARE = growth("/12345678", {});

Deno.test("the memory estimate of a node is at least its actual use", () => {
  assert.equal(BARE, 350 + 2 * 8);
  assert.equal(growth("/1234", {}), BARE - 8);
  assert.equal(growth("/12345678", { data: new Uint8Array(256) }), BARE + 256);
  assert.equal(growth("/12345678", { data: new Uint8Array(257) }), BARE + 257 + 200);
  assert.equal(growth("/12345678", { flags: CreateFlag.ephemeral }), BARE + 200);
});

Deno.test("the estimate is larger for a parent than for a leaf, and counts a shared ACL once", () => {
  const tree = new TestTree();
  tree.create("/parent");
  assert.equal(growth("/parent/12345678", {}, tree), BARE + 200);
  assert.equal(growth("/parent/87654321", {}, tree), BARE);
  const acl = [...OPEN, ONE_MORE];
  const characters = "world".length + "anyone".length + "digest".length + "user:hash".length;
  assert.equal(growth("/one45678", { acl }, tree), BARE + 150 + 2 * 200 + 2 * characters);
  assert.equal(growth("/two45678", { acl }, tree), BARE);
});

Deno.test("the estimate returns to its old value after all nodes are deleted", () => {
  const tree = new TestTree();
  const before = tree.database.treeBytes;
  tree.create("/a", { acl: [ONE_MORE, ...OPEN] });
  tree.create("/a/b", { data: new Uint8Array(1000) });
  tree.setData("/a/b", "short");
  tree.create("/a/e", { flags: CreateFlag.ephemeral });
  tree.write("setACL", { path: "/a/b", acl: [ONE_MORE, ...OPEN], version: -1 });
  for (const path of ["/a/e", "/a/b", "/a"]) tree.delete(path);
  assert.equal(tree.database.treeBytes, before);
});

Deno.test("unpackData() returns what packData() stored", () => {
  const every = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const all = [null, new Uint8Array(0), every, new Uint8Array(257).fill(255), new Uint8Array(5000)];
  for (const data of all) assert.deepEqual(unpackData(packData(data)), data);
});

Deno.test("packData() preserves the length in bytes", () => {
  assert.equal(packData(new Uint8Array(256).fill(200))!.length, 256);
});
