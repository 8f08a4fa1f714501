import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/zookeeper/wire/constants.ts";
import { createBody, TestTree } from "./test_tree.ts";

const SERVER = { sessionId: 0n, identities: [] };

function setUp(): TestTree {
  const tree = new TestTree();
  tree.database.areTtlNodesAllowed = true;
  tree.write("createContainer", createBody("/k", { flags: 4 }));
  tree.write("createTTL", createBody("/t", { flags: 5, ttlMs: 500n }));
  return tree;
}

const expired = (tree: TestTree, nowMs: bigint) => [...tree.database.findExpiredNodes(nowMs)];

Deno.test("findExpiredNodes() returns a container without its last child, but not a new one", () => {
  const tree = setUp();
  assert.deepEqual(expired(tree, 1000n), []);
  tree.create("/k/c");
  assert.deepEqual(expired(tree, 1000n), []);
  tree.delete("/k/c");
  assert.deepEqual(expired(tree, 1000n), ["/k"]);
});

Deno.test("findExpiredNodes() returns an unchanged node without children after its time to live", () => {
  const tree = setUp();
  assert.deepEqual(expired(tree, 1500n), []);
  assert.deepEqual(expired(tree, 1501n), ["/t"]);
  tree.nowMs = 1400n;
  tree.setData("/t", "again");
  assert.deepEqual(expired(tree, 1501n), []);
  assert.deepEqual(expired(tree, 1901n), ["/t"]);
  tree.create("/t/c");
  assert.deepEqual(expired(tree, 9000n), []);
});

Deno.test("deleteContainer of the server deletes expired nodes, and notifies watchers", () => {
  const tree = setUp();
  tree.read("exists", { path: "/t", watch: true });
  tree.nowMs = 2000n;
  const { transaction } = tree.write("deleteContainer", { path: "/t" }, SERVER);
  assert.deepEqual(transaction.change, { kind: "delete", path: "/t" });
  assert.deepEqual(tree.received(), ["2 /t"]);
  assert.equal(tree.stat("/t"), undefined);
});

Deno.test("deleteContainer keeps nodes that are in use again, and all other nodes", () => {
  const tree = setUp();
  tree.create("/plain");
  tree.create("/k/c");
  for (const path of ["/k", "/t", "/plain"]) {
    assert.equal(tree.errorOf("deleteContainer", { path }, SERVER), ErrorCode.BadVersion, path);
  }
  assert.equal(tree.errorOf("deleteContainer", { path: "/no" }, SERVER), ErrorCode.NoNode);
});

Deno.test("deleteContainer of a client is refused, like in ZooKeeper 3.8.0", () => {
  const tree = setUp();
  tree.nowMs = 9000n;
  assert.equal(tree.errorOf("deleteContainer", { path: "/t" }), ErrorCode.BadArguments);
});
