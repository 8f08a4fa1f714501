import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/zookeeper/wire/constants.ts";
import { bytes, Client, OPEN, TestTree } from "./test_tree.ts";

const READER = [{ permissions: 1, id: { scheme: "ip", id: "127.0.0.1" } }];
const HASHED = { permissions: 15, id: { scheme: "digest", id: "user:hash" } };

Deno.test("read() returns data, children, ACL and stat", () => {
  const tree = new TestTree();
  tree.create("/a", { data: bytes("abc") });
  tree.create("/a/b");
  tree.create("/a/c");
  const stat = tree.stat("/a");
  const body = { path: "/a", watch: false };
  assert.deepEqual(tree.read("getData", body).body, { data: bytes("abc"), stat });
  assert.deepEqual(tree.read("exists", body).body, { stat });
  assert.deepEqual(tree.read("getChildren2", body).body, { children: ["b", "c"], stat });
  assert.deepEqual(tree.read("getACL", body).body, { acl: OPEN, stat });
});

Deno.test("read() reports missing nodes like ZooKeeper 3.8.0, and finds the root by an empty path", () => {
  const tree = new TestTree();
  tree.create("/a");
  const operations = [
    "exists",
    "getData",
    "getChildren",
    "getACL",
    "getAllChildrenNumber",
  ] as const;
  for (const path of ["a", "/nope", "/a/", "//", "/a//b", "/a/b"]) {
    for (const name of operations) {
      assert.equal(
        tree.read(name, { path, watch: false }).error,
        ErrorCode.NoNode,
        `${name} ${path}`,
      );
    }
  }
  assert.deepEqual(tree.stat(""), tree.stat("/"));
  const nul = { path: "/a\0", watch: false };
  assert.equal(tree.read("exists", nul).error, ErrorCode.BadArguments);
  assert.equal(tree.read("getData", nul).error, ErrorCode.NoNode);
});

Deno.test("read() requires the read permission, except for exists", () => {
  const tree = new TestTree();
  tree.create("/a", { acl: [HASHED] });
  for (
    const name of [
      "getData",
      "getChildren",
      "getChildren2",
      "getACL",
      "getAllChildrenNumber",
    ] as const
  ) {
    assert.equal(tree.read(name, { path: "/a", watch: false }).error, ErrorCode.NoAuth, name);
  }
  assert.equal(tree.read("exists", { path: "/a", watch: false }).error, 0);
});

Deno.test("getACL masks hashes for clients without the admin permission, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a", { acl: [...READER, HASHED] });
  const ids = (client: Client) => {
    const { body } = tree.read("getACL", { path: "/a" }, client);
    return (body as { acl: { id: { id: string } }[] }).acl.map(({ id }) => id.id);
  };
  assert.deepEqual(ids(tree.client), ["127.0.0.1", "user:x"]);
  const admin = new Client(1n, [{ scheme: "super", id: "" }]);
  assert.deepEqual(ids(admin), ["127.0.0.1", "user:hash"]);
});

Deno.test("getAllChildrenNumber counts all descendants, like ZooKeeper 3.8.0 in a new tree", () => {
  const tree = new TestTree();
  const count = (path: string) =>
    (tree.read("getAllChildrenNumber", { path }).body as { count: number }).count;
  assert.deepEqual(["/", "/zookeeper", "/zookeeper/quota"].map(count), [3, 2, 0]);
  for (const path of ["/a", "/a/b", "/a/b/c", "/ab"]) tree.create(path);
  assert.deepEqual(["/", "/a", "/a/b"].map(count), [7, 2, 1]);
});

Deno.test("getEphemerals lists the session's own nodes with the given prefix", () => {
  const tree = new TestTree();
  tree.create("/a");
  for (const path of ["/a/x", "/ab"]) tree.create(path, { flags: 1 });
  tree.create("/other", { flags: 1, client: tree.other });
  const paths = (path: string) =>
    (tree.read("getEphemerals", { path }).body as { paths: string[] }).paths.toSorted();
  for (const prefix of ["", "/", " / "]) assert.deepEqual(paths(prefix), ["/a/x", "/ab"]);
  assert.deepEqual(paths("/a/"), ["/a/x"]);
  assert.deepEqual(paths("a"), []);
});

Deno.test("multiRead answers each part separately", () => {
  const tree = new TestTree();
  tree.create("/a", { data: bytes("abc") });
  tree.create("/closed", { acl: [HASHED] });
  const part = (operation: string, path: string) => ({ operation, body: { path, watch: true } });
  const { error, body } = tree.read("multiRead", [
    part("getData", "/a"),
    part("getChildren", "/nope"),
    part("getData", "/closed"),
    part("getChildren", "/"),
  ]);
  const stat = tree.stat("/a");
  const [data, missing, refused, children] = body as { kind: string; children?: string[] }[];
  assert.deepEqual([error, data], [0, { kind: "data", data: bytes("abc"), stat }]);
  assert.deepEqual(
    [missing, refused],
    [{ kind: "error", error: ErrorCode.NoNode }, { kind: "error", error: ErrorCode.NoAuth }],
  );
  assert.deepEqual(children!.children, ["zookeeper", "a", "closed"]);
  assert.equal(tree.database.watchCounts().watches, 0);
  assert.deepEqual(tree.read("multiRead", []), { error: 0, body: [] });
});

Deno.test("multiRead refuses a reply that would be too long", () => {
  const tree = new TestTree();
  tree.create("/large", { data: new Uint8Array(1024 * 1024) });
  const errorOf = (count: number, operation: "getData" | "getChildren" = "getData") =>
    tree.read("multiRead", Array(count).fill({ operation, body: { path: "/large" } })).error;
  assert.equal(errorOf(64), 0);
  assert.equal(errorOf(65), ErrorCode.MarshallingError);
  for (let at = 0; at < 1024; at++) tree.create(`/large/${String(at).padStart(1024, "x")}`);
  assert.equal(errorOf(64, "getChildren"), 0);
  assert.equal(errorOf(65, "getChildren"), ErrorCode.MarshallingError);
});

Deno.test("multiRead and read() refuse writes", () => {
  const tree = new TestTree();
  const parts = [{ operation: "delete", body: { path: "/a", version: -1 } }];
  assert.equal(tree.read("multiRead", parts).error, ErrorCode.MarshallingError);
  assert.equal(tree.read("delete", { path: "/a" }).error, ErrorCode.Unimplemented);
});
