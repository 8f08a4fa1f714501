import assert from "node:assert/strict";
import { CreateFlag, ErrorCode } from "../../../../../src/zookeeper/wire/constants.ts";
import { bytes, createBody, OPEN, TestTree } from "./test_tree.ts";

const SUPER = [{ scheme: "super", id: "" }];
const { SystemError } = ErrorCode;
const long = (acl: typeof OPEN) =>
  acl.concat([{ permissions: 31, id: { scheme: "digest", id: "user:hash" } }]);

/** A database with `/a` and an ephemeral `/e`, and this many bytes of free memory. */
function filled(room = 0): TestTree {
  const tree = new TestTree();
  tree.create("/a", { data: bytes("some") });
  tree.create("/e", { flags: CreateFlag.ephemeral, data: bytes("some") });
  tree.database.maxTreeBytes = tree.database.treeBytes + room;
  return tree;
}

const setData = (path: string, text: string) => ({ path, data: bytes(text), version: -1 });

Deno.test("a full tree refuses operations that need memory", () => {
  const tree = filled();
  const before = tree.database.treeBytes;
  const data = { path: "/a", data: bytes("longer"), version: -1 };
  assert.equal(tree.errorOf("create", createBody("/b")), SystemError);
  assert.equal(tree.errorOf("create2", createBody("/b")), SystemError);
  assert.equal(tree.errorOf("createContainer", createBody("/b", { flags: 4 })), SystemError);
  assert.equal(tree.errorOf("setData", data), SystemError);
  assert.equal(
    tree.errorOf("setACL", { path: "/a", acl: long(OPEN), version: -1 }),
    SystemError,
  );
  assert.equal(tree.database.treeBytes, before);
  assert.equal(tree.stat("/a")?.version, 0);
});

Deno.test("a full tree executes all other operations, and reports other errors first", () => {
  const tree = filled();
  assert.equal(tree.errorOf("create", createBody("/a")), ErrorCode.NodeExists);
  assert.equal(tree.errorOf("create", createBody("/none/b")), ErrorCode.NoNode);
  assert.equal(
    tree.errorOf("setData", { ...setData("/a", "longer"), version: 7 }),
    ErrorCode.BadVersion,
  );
  assert.equal(tree.errorOf("setData", setData("/a", "same")), 0);
  assert.equal(tree.errorOf("setData", setData("/a", "less")), 0);
  assert.equal(tree.errorOf("setACL", { path: "/a", acl: OPEN, version: -1 }), 0);
  assert.equal(tree.errorOf("createSession", { timeoutMs: 1000, password: null }), 0);
  tree.delete("/a");
  assert.equal(tree.errorOf("create", createBody("/b")), 0);
});

Deno.test("a full tree still accepts ephemeral nodes, up to a separate limit", () => {
  const tree = filled();
  const create = createBody("/lock-", { flags: CreateFlag.ephemeralSequential });
  const limit = tree.database.maxTreeBytes * 1.1;
  assert.equal(tree.errorOf("setData", setData("/e", "longer")), 0);
  let count = 0;
  while (tree.database.treeBytes < limit) {
    assert.equal(tree.errorOf("create", create), 0);
    count++;
  }
  assert.ok(count > 0);
  assert.equal(tree.errorOf("create", create), SystemError);
  assert.equal(tree.errorOf("setData", setData("/e", "longer still")), SystemError);
  assert.equal(tree.errorOf("create", createBody("/b")), SystemError);
  tree.write("closeSession", undefined);
  assert.ok(tree.database.treeBytes < tree.database.maxTreeBytes);
  assert.equal(tree.errorOf("create", createBody("/b")), 0);
});

Deno.test("a full tree accepts an ACL that other nodes have, and a shorter new one", () => {
  const tree = new TestTree();
  const entry = (id: string) => ({ permissions: 31, id: { scheme: "digest", id } });
  const own = [entry("user:of-its-own"), entry("other:of-its-own")];
  tree.create("/shared");
  tree.create("/own", { acl: own });
  tree.database.maxTreeBytes = tree.database.treeBytes;
  const setAcl = (path: string, acl: typeof OPEN) =>
    tree.errorOf("setACL", { path, acl, version: -1 }, { sessionId: 1n, identities: SUPER });
  assert.equal(setAcl("/own", [entry("user:short")]), 0);
  assert.equal(setAcl("/shared", [entry("user:short")]), 0);
  tree.database.maxTreeBytes = tree.database.treeBytes;
  assert.equal(setAcl("/shared", [entry("u:s")]), SystemError);
  assert.equal(setAcl("/own", OPEN), 0);
});

Deno.test("a transaction that does not fit into the tree changes nothing", () => {
  const tree = filled(1);
  const before = tree.database.treeBytes;
  const parts = ["/b", "/c"].map((path) => ({ operation: "create", body: createBody(path) }));
  const { reply } = tree.write("multi", parts);
  assert.deepEqual(reply.body, [
    { kind: "error", error: 0 },
    { kind: "error", error: SystemError },
  ]);
  assert.equal(tree.database.treeBytes, before);
  assert.equal(tree.stat("/b"), undefined);
});

Deno.test("a transaction may free the memory that it needs", () => {
  const tree = filled();
  const { reply } = tree.write("multi", [
    { operation: "delete", body: { path: "/a", version: -1 } },
    { operation: "create", body: createBody("/b") },
  ]);
  assert.equal((reply.body as { kind: string }[])[1]?.kind, "created");
});

Deno.test("a restart restores all nodes, even beyond the limit", () => {
  const tree = filled();
  const again = new TestTree();
  again.database.maxTreeBytes = 0;
  for (const transaction of tree.transactions) again.database.replay(transaction);
  assert.equal(again.database.treeBytes, tree.database.treeBytes);
});
