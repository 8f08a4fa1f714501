import assert from "node:assert/strict";
import { bytes, createBody, TestTree } from "./test_tree.ts";

const START = { timeoutMs: 4000, password: bytes("0123456789abcdef") };

Deno.test("a session exists from its creation until it is closed", () => {
  const tree = new TestTree();
  const { transaction } = tree.write("createSession", { sessionId: 0x100n, ...START });
  assert.deepEqual(transaction.change, { kind: "createSession", ...START });
  assert.deepEqual(tree.database.session(0x100n), { sessionId: 0x100n, ...START });
  assert.deepEqual([...tree.database.sessions()].map(({ sessionId }) => sessionId), [0x100n]);
  assert.equal(tree.errorOf("closeSession", undefined), 0);
  assert.equal(tree.database.session(0x100n), undefined);
});

Deno.test("closing a session deletes its ephemeral nodes in one transaction that lists them", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.create("/a/x", { flags: 1 });
  tree.create("/y", { flags: 1 });
  tree.create("/z", { flags: 1, client: tree.other });
  tree.read("addWatch", { path: "/", mode: 1 }, tree.other);
  const { transaction } = tree.write("closeSession", undefined);
  assert.deepEqual(transaction.change, { kind: "closeSession", paths: ["/a/x", "/y"] });
  assert.deepEqual(tree.received(tree.other), ["2 /a/x", "2 /y"]);
  assert.equal(tree.stat("/a")!.pzxid, transaction.zxid);
  assert.equal(tree.stat("/y"), undefined);
  assert.deepEqual([...tree.database.ephemerals()], [[0x200n, ["/z"]]]);
  assert.equal(tree.database.ephemeralCount, 1);
});

Deno.test("a deleted ephemeral node no longer belongs to its session", () => {
  const tree = new TestTree();
  tree.create("/x", { flags: 1 });
  assert.equal(tree.stat("/x")!.ephemeralOwner, 0x100n);
  tree.delete("/x");
  tree.create("/x");
  tree.write("closeSession", undefined);
  assert.equal(tree.stat("/x")!.ephemeralOwner, 0n);
});

Deno.test("closing a session without nodes is also a transaction", () => {
  const { transaction, reply } = new TestTree().write("closeSession", undefined);
  assert.deepEqual([transaction.change, reply.error], [{ kind: "closeSession", paths: [] }, 0]);
});

Deno.test("closing a session with twenty thousand nodes takes linear time", () => {
  const tree = new TestTree();
  for (let index = 0; index < 20_000; index++) {
    tree.database.write(
      { operation: 1, body: createBody(`/e-${index}`, { flags: 1 }) },
      tree.client.requester,
      0n,
    );
  }
  const { transaction } = tree.write("closeSession", undefined);
  assert.equal(transaction.zxid, 20_001n);
  assert.equal(tree.database.nodeCount, 5);
});
