import assert from "node:assert/strict";
import { ErrorCode, EventType } from "../../../../../src/zookeeper/wire/constants.ts";
import { TestTree } from "./test_tree.ts";

const { created, deleted, dataChanged, childrenChanged } = EventType;

const EMPTY = { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };

Deno.test("setWatches reports missed events and sets the other watches again, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  for (const path of ["/data", "/children", "/same"]) tree.create(path);
  const relativeZxid = tree.database.lastZxid;
  tree.setData("/data", "new");
  tree.create("/children/c");
  tree.read("setWatches", {
    relativeZxid,
    data: ["/data", "/same", "/gone"],
    exist: ["/data", "/never"],
    child: ["/children", "/same", "/gone"],
  });
  assert.deepEqual(tree.received(), [
    `${dataChanged} /data`,
    `${deleted} /gone`,
    `${created} /data`,
    `${childrenChanged} /children`,
    `${deleted} /gone`,
  ]);
  tree.create("/never");
  tree.setData("/same", "new");
  tree.create("/same/c");
  assert.deepEqual(tree.received(), [
    `${created} /never`,
    `${dataChanged} /same`,
    `${childrenChanged} /same`,
  ]);
});

Deno.test("setWatches reports a node that was deleted and recreated as changed data", () => {
  const tree = new TestTree();
  tree.create("/a");
  const relativeZxid = tree.database.lastZxid;
  tree.delete("/a");
  tree.create("/a");
  tree.read("setWatches", { ...EMPTY, relativeZxid, data: ["/a"] });
  assert.deepEqual(tree.received(), [`${dataChanged} /a`]);
});

Deno.test("setWatches also notifies clients that may not read the node, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a", { acl: [{ permissions: 31, id: { scheme: "digest", id: "user:hash" } }] });
  tree.read("setWatches", { ...EMPTY, relativeZxid: 0n, data: ["/a"] });
  assert.deepEqual(tree.received(), [`${dataChanged} /a`]);
});

Deno.test("setWatches2 sets persistent watches again without events for missed changes", () => {
  const tree = new TestTree();
  tree.create("/p");
  tree.create("/r");
  tree.read("setWatches2", {
    ...EMPTY,
    relativeZxid: 0n,
    persistent: ["/p"],
    persistentRecursive: ["/r"],
  });
  assert.deepEqual(tree.received(), []);
  tree.create("/p/c");
  tree.create("/r/c");
  tree.create("/r/c/d");
  assert.deepEqual(tree.received(), [
    `${childrenChanged} /p`,
    `${created} /r/c`,
    `${created} /r/c/d`,
  ]);
});

Deno.test("addWatch requires a valid mode, but no node or permission, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  for (const [path, mode] of [["/no", 0], ["no", 0], ["/no/", 1], ["", 1]] as const) {
    assert.deepEqual(tree.read("addWatch", { path, mode }), { error: 0, body: { error: 0 } });
  }
  for (const mode of [-1, 2]) {
    assert.equal(tree.read("addWatch", { path: "/", mode }).error, ErrorCode.MarshallingError);
  }
});

Deno.test("checkWatches and removeWatches report a missing watch and refuse unknown types, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  for (const name of ["checkWatches", "removeWatches"] as const) {
    for (const type of [1, 2, 3, 4, 5]) {
      assert.equal(tree.read(name, { path: "/", type }).error, ErrorCode.NoWatcher);
    }
    for (const type of [0, 6]) {
      assert.equal(tree.read(name, { path: "/", type }).error, ErrorCode.MarshallingError);
    }
  }
});

Deno.test("removeWatches removes watches of its type, and checkWatches reports the remaining ones", () => {
  const tree = new TestTree();
  const left = () =>
    [1, 2, 3, 4, 5].filter((type) => tree.read("checkWatches", { path: "/", type }).error === 0);
  const remove = (type: number) => tree.read("removeWatches", { path: "/", type }).error;
  for (const name of ["getData", "getChildren"] as const) {
    tree.read(name, { path: "/", watch: true });
  }
  assert.deepEqual(left(), [1, 2, 3]);
  assert.deepEqual([remove(1), left()], [0, [2, 3]]);
  tree.read("addWatch", { path: "/", mode: 1 });
  assert.deepEqual([remove(5), left()], [0, [2, 3]]);
  tree.read("addWatch", { path: "/", mode: 0 });
  assert.deepEqual([remove(4), left()], [0, [2, 3]]);
  assert.deepEqual([remove(3), left()], [0, []]);
  assert.equal(tree.database.watchCounts().watchers, 0);
});

Deno.test("removeWatches for data and then for children removes a persistent watch, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.read("addWatch", { path: "/", mode: 0 });
  assert.equal(tree.read("removeWatches", { path: "/", type: 2 }).error, 0);
  assert.equal(tree.read("removeWatches", { path: "/", type: 1 }).error, 0);
  assert.equal(tree.read("checkWatches", { path: "/", type: 3 }).error, ErrorCode.NoWatcher);
});

Deno.test("a removed exists watch does not fire", () => {
  const tree = new TestTree();
  tree.read("exists", { path: "/a", watch: true });
  assert.equal(tree.read("removeWatches", { path: "/a", type: 1 }).error, ErrorCode.NoWatcher);
  assert.equal(tree.read("removeWatches", { path: "/a", type: 2 }).error, 0);
  tree.create("/a");
  assert.deepEqual(tree.received(), []);
});
