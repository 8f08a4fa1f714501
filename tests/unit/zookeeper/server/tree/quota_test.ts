import assert from "node:assert/strict";
import { bytes, TestTree } from "./test_tree.ts";

const STATISTICS = "/zookeeper/quota/app/zookeeper_stats";

function setUp(): TestTree {
  const tree = new TestTree();
  tree.create("/app", { data: bytes("12345") });
  tree.create("/app/x", { data: bytes("1") });
  tree.create("/zookeeper/quota/app");
  tree.create("/zookeeper/quota/app/zookeeper_limits", { data: bytes("count=3,bytes=10") });
  tree.create(STATISTICS, { data: bytes("count=0,bytes=0") });
  return tree;
}

function read(tree: TestTree, path = STATISTICS): { text: string; length: number } {
  const { body } = tree.read("getData", { path, watch: true });
  const { data, stat } = body as { data: Uint8Array; stat: { dataLength: number } };
  return { text: new TextDecoder().decode(data), length: stat.dataLength };
}

Deno.test("quota statistics count nodes and bytes like ZooKeeper 3.8.0", () => {
  const tree = setUp();
  assert.deepEqual(read(tree), { text: "count=2,bytes=6", length: 15 });
  tree.create("/app/y", { data: bytes("22") });
  tree.create("/app/z", { data: bytes("333") });
  tree.create("/app/zz", { data: bytes("333") });
  tree.create("/application", { data: bytes("333") });
  assert.deepEqual(read(tree), { text: "count=5,bytes=14", length: 16 });
  tree.delete("/app/x");
  assert.deepEqual(read(tree), { text: "count=4,bytes=13", length: 16 });
  tree.setData("/app/y", "123456789012345");
  assert.deepEqual(read(tree), { text: "count=4,bytes=26", length: 16 });
});

Deno.test("quota statistics change no stat and notify no watcher, like in ZooKeeper 3.8.0", () => {
  const tree = setUp();
  const before = tree.stat(STATISTICS);
  read(tree);
  tree.create("/app/y");
  assert.deepEqual(tree.received(), []);
  assert.deepEqual(tree.stat(STATISTICS), before);
});

Deno.test("quota limits are not enforced, like in ZooKeeper 3.8.0 by default", () => {
  const tree = setUp();
  for (const name of ["a", "b", "c"]) tree.create(`/app/${name}`, { data: bytes("long data") });
});

Deno.test("zookeeper_stats is a normal node outside /zookeeper/quota or without its target", () => {
  const tree = new TestTree();
  const paths = ["/zookeeper_stats", "/zookeeper/quota/zookeeper_stats"];
  tree.create("/zookeeper/quota/gone");
  for (const path of [...paths, "/zookeeper/quota/gone/zookeeper_stats"]) {
    tree.create(path, { data: bytes("hello") });
    assert.deepEqual(read(tree, path), { text: "hello", length: 5 });
  }
});
