import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/zookeeper/wire/constants.ts";
import { contentsOf } from "./contents.ts";
import { bytes, createBody, TestTree } from "./test_tree.ts";

const part = (operation: string, body: object) => ({ operation, body });
const create = (path: string, flags = 0) => part("create", createBody(path, { flags }));
const remove = (path: string, version = -1) => part("delete", { path, version });
const setData = (path: string, version = -1) =>
  part("setData", { path, data: bytes("new"), version });
const check = (path: string, version: number) => part("check", { path, version });

function errorsOf(tree: TestTree, parts: unknown[]): number[] {
  const { reply } = tree.write("multi", parts);
  assert.equal(reply.error, 0);
  return (reply.body as { kind: string; error: number }[]).map(({ kind, error }) => {
    assert.equal(kind, "error");
    return error;
  });
}

Deno.test("a multi executes its parts in order under one zxid", () => {
  const tree = new TestTree();
  const { reply, transaction } = tree.write("multi", [
    create("/m"),
    create("/m/s-", 3),
    check("/m", 0),
    setData("/m", 0),
    check("/m", 1),
    remove("/m/s-0000000000"),
    create("/m/s-", 2),
  ]);
  const [made, , , changed, ...rest] = reply.body as {
    kind: string;
    stat?: { numChildren: number };
  }[];
  assert.deepEqual(made, { kind: "created", path: "/m" });
  assert.equal(changed!.stat!.numChildren, 1);
  assert.deepEqual(rest, [
    { kind: "checked" },
    { kind: "done" },
    { kind: "created", path: "/m/s-0000000001" },
  ]);
  assert.equal(transaction.zxid, 1n);
  const { czxid, mzxid, pzxid, version, numChildren, cversion } = tree.stat("/m")!;
  assert.deepEqual([czxid, mzxid, pzxid, version, numChildren, cversion], [1n, 1n, 1n, 1, 1, 3]);
});

Deno.test("a multi with a refused part changes nothing, and reports that part like ZooKeeper 3.8.0", async () => {
  const tree = new TestTree();
  tree.create("/a", { data: bytes("old") });
  tree.create("/a/b");
  tree.create("/e", { flags: 1 });
  tree.write("createContainer", createBody("/k"));
  const before = await contentsOf(tree.database);
  const errors = errorsOf(tree, [
    create("/a/s-", 2),
    setData("/a"),
    remove("/a/b"),
    remove("/e"),
    create("/e"),
    remove("/k"),
    check("/a", 0),
    create("/x"),
  ]);
  assert.deepEqual(errors, [
    0,
    0,
    0,
    0,
    0,
    0,
    ErrorCode.BadVersion,
    ErrorCode.RuntimeInconsistency,
  ]);
  const { transaction } = tree.write("error", { error: 0 });
  assert.deepEqual(await contentsOf(tree.database), { ...before, zxid: transaction.zxid });
  assert.equal(tree.create("/a/s-", { flags: 2 }), "/a/s-0000000001");
});

Deno.test("a refused multi uses a zxid, is logged as an error and notifies no watcher", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.read("getData", { path: "/a", watch: true });
  const { transaction, events } = tree.write("multi", [setData("/a"), check("/nope", 0)]);
  assert.deepEqual(transaction.change, { kind: "error", error: ErrorCode.NoNode });
  assert.equal(transaction.zxid, 2n);
  assert.deepEqual(events, []);
  assert.equal(tree.database.watchCounts().watches, 1);
});

Deno.test("an empty multi succeeds, like in ZooKeeper 3.8.0", () => {
  const { reply, transaction } = new TestTree().write("multi", []);
  assert.deepEqual(reply, { error: 0, body: [] });
  assert.deepEqual(transaction.change, { kind: "multi", changes: [] });
});

Deno.test("in a multi the flags determine the kind of node, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.database.areTtlNodesAllowed = true;
  const { reply } = tree.write("multi", [
    part("create2", createBody("/a")),
    part("createContainer", createBody("/b")),
    part("create", createBody("/c", { flags: 4 })),
    part("createTTL", createBody("/d", { flags: 5, ttlMs: 7n })),
    part("createTTL", createBody("/e", { flags: 0, ttlMs: 7n })),
  ]);
  const results = reply.body as { path: string; stat?: object }[];
  assert.deepEqual(results.map(({ path, stat }) => [path, stat !== undefined]), [
    ["/a", false],
    ["/b", false],
    ["/c", true],
    ["/d", true],
    ["/e", false],
  ]);
  assert.deepEqual([...tree.database.findExpiredNodes(1n << 60n)], ["/d"]);
  tree.create("/c/x");
  tree.delete("/c/x");
  assert.deepEqual([...tree.database.findExpiredNodes(0n)], ["/c"]);
});

Deno.test("a multi that ZooKeeper 3.8.0 cannot decode is refused completely at that part", async () => {
  const tree = new TestTree();
  tree.database.areTtlNodesAllowed = true;
  const before = await contentsOf(tree.database);
  const unreadable = create("/x", 5);
  const { reply } = tree.write("multi", [create("/y"), unreadable]);
  assert.deepEqual(reply, { error: ErrorCode.MarshallingError });
  assert.deepEqual(await contentsOf(tree.database), { ...before, zxid: 1n });
  assert.deepEqual(errorsOf(tree, [check("/nope", 0), unreadable]), [-101, -2]);
  const read = part("getData", { path: "/", watch: false });
  assert.equal(tree.errorOf("multi", [check("/nope", 0), read]), ErrorCode.MarshallingError);
});

Deno.test("watchers get separate events for the parts of a multi, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.read("addWatch", { path: "/", mode: 1 });
  tree.read("exists", { path: "/m", watch: true }, tree.other);
  tree.write("multi", [create("/m"), setData("/m"), remove("/m")]);
  assert.deepEqual(tree.received(), ["1 /m", "3 /m", "2 /m"]);
  assert.deepEqual(tree.received(tree.other), ["1 /m"]);
});

Deno.test("a multi is refused if its ACLs exceed the frame limit after auth is replaced", async () => {
  const tree = new TestTree();
  tree.client.requester.identities.push({ scheme: "digest", id: `${"x".repeat(8000)}:hash` });
  const before = await contentsOf(tree.database);
  const acl = [{ permissions: 31, id: { scheme: "auth", id: "" } }];
  const parts = Array.from(
    { length: 9000 },
    (_, at) => part("create", createBody(`/${at}`, { acl })),
  );
  const errors = errorsOf(tree, parts);
  assert.equal(errors.find((error) => error !== 0), ErrorCode.InvalidACL);
  assert.deepEqual(await contentsOf(tree.database), { ...before, zxid: 1n });
});
