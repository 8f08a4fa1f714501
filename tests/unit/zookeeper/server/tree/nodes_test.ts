import assert from "node:assert/strict";
import { CreateFlag, ErrorCode, type OpCode } from "../../../../../src/zookeeper/wire/constants.ts";
import type { Acl } from "../../../../../src/zookeeper/wire/records.ts";
import { bytes, Client, createBody, OPEN, TestTree } from "./test_tree.ts";

const NOTHING: readonly Acl[] = [{ permissions: 0, id: { scheme: "world", id: "anyone" } }];

function tree(): TestTree {
  const made = new TestTree();
  made.database.areTtlNodesAllowed = true;
  return made;
}

function assertErrors(
  tree: TestTree,
  cases: readonly [keyof typeof OpCode, object, keyof typeof ErrorCode][],
): void {
  for (const [name, body, error] of cases) {
    assert.equal(
      tree.errorOf(name, body),
      ErrorCode[error],
      `${name} ${JSON.stringify(body, text)}`,
    );
  }
}

const text = (_key: string, value: unknown) => typeof value === "bigint" ? `${value}` : value;

Deno.test("a new database has the nodes of a new ZooKeeper 3.8.0, with their stats and counts", () => {
  const { database, ...rest } = new TestTree();
  const tree = Object.assign(new TestTree(database), rest);
  const zeros = {
    czxid: 0n,
    mzxid: 0n,
    ctime: 0n,
    mtime: 0n,
    version: 0,
    ephemeralOwner: 0n,
    dataLength: 0,
    pzxid: 0n,
  };
  const expected = {
    "/": { ...zeros, cversion: -1, aversion: 0, numChildren: 1 },
    "/zookeeper": { ...zeros, cversion: -2, aversion: 0, numChildren: 2 },
    "/zookeeper/quota": { ...zeros, cversion: 0, aversion: 0, numChildren: 0 },
    "/zookeeper/config": { ...zeros, cversion: 0, aversion: -1, numChildren: 0 },
  };
  for (const [path, stat] of Object.entries(expected)) assert.deepEqual(tree.stat(path), stat);
  assert.deepEqual(
    [database.nodeCount, database.ephemeralCount, database.approximateDataSize],
    [5, 0, 44],
  );
  assert.equal(database.lastZxid, 0n);
});

Deno.test("write() of a create makes a node whose stat contains the transaction and the time", () => {
  const tree = new TestTree();
  tree.nowMs = 5000n;
  tree.create("/a", { data: bytes("abc") });
  assert.deepEqual(tree.stat("/a"), {
    czxid: 1n,
    mzxid: 1n,
    ctime: 5000n,
    mtime: 5000n,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: 0n,
    dataLength: 3,
    numChildren: 0,
    pzxid: 1n,
  });
});

Deno.test("cversion counts creations and deletions like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a");
  const paths = [1, 2, 3].map(() =>
    tree.create("/a/n-", { flags: CreateFlag.persistentSequential })
  );
  assert.deepEqual(paths, ["/a/n-0000000000", "/a/n-0000000001", "/a/n-0000000002"]);
  assert.equal(tree.stat("/a")!.cversion, 3);
  tree.delete(paths[2]!);
  const { cversion, numChildren, pzxid, mzxid } = tree.stat("/a")!;
  assert.deepEqual([cversion, numChildren, pzxid, mzxid], [4, 2, 5n, 1n]);
  tree.create("/a/x");
  assert.equal(tree.create("/a/n-", { flags: 3 }), "/a/n-0000000004");
});

Deno.test("a sequence restarts when its parent is recreated", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.create("/a/n", { flags: 2 });
  tree.delete("/a/n0000000000");
  tree.delete("/a");
  tree.create("/a");
  assert.equal(tree.create("/a/n", { flags: 2 }), "/a/n0000000000");
});

Deno.test("write() of a create is refused like in ZooKeeper 3.8.0, with the first error", () => {
  const tree = new TestTree();
  tree.create("/e", { flags: CreateFlag.ephemeral });
  tree.create("/closed", { acl: NOTHING });
  assertErrors(tree, [
    ["create", createBody("/e", { flags: 7 }), "BadArguments"],
    ["create", createBody("/missing/x", { flags: -1, acl: [] }), "BadArguments"],
    ["create", createBody("/x", { flags: CreateFlag.persistentWithTtl }), "Unimplemented"],
    ["create", createBody("x"), "BadArguments"],
    ["create", createBody(""), "BadArguments"],
    ["create", createBody("/a\0"), "BadArguments"],
    ["create", createBody("/missing/x", { acl: [] }), "InvalidACL"],
    ["create", createBody("/closed/x", { acl: [] }), "InvalidACL"],
    ["create", createBody("/missing/x"), "NoNode"],
    ["create", createBody("/foo/"), "NoNode"],
    ["create", createBody("/./a"), "NoNode"],
    ["create", createBody("/closed/\u0001"), "NoAuth"],
    ["create", createBody("/zookeeper/config/x"), "NoAuth"],
    ["create", createBody("//a"), "BadArguments"],
    ["create", createBody("/a\u0001"), "BadArguments"],
    ["create", createBody("/.."), "BadArguments"],
    ["create", createBody("/"), "NodeExists"],
    ["create", createBody("/zookeeper"), "NodeExists"],
    ["create", createBody("/e/c"), "NoChildrenForEphemerals"],
  ]);
});

Deno.test("write() of a create accepts a sequence number as name, and children of /zookeeper, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  assert.equal(tree.create("/", { flags: 2 }), "/0000000000");
  tree.create("/a");
  assert.equal(tree.create("/a/", { flags: 2 }), "/a/0000000000");
  tree.create("/zookeeper/x");
  tree.create("/zookeeper/quota/x");
});

Deno.test("createContainer ignores its flags, and create with the container flag makes a normal node, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  for (const flags of [0, 1, 4]) {
    assert.equal(tree.errorOf("createContainer", createBody(`/k${flags}`, { flags })), 0);
  }
  tree.create("/plain", { flags: CreateFlag.container });
  for (const path of ["/k0", "/k1", "/k4", "/plain"]) {
    tree.create(`${path}/c`);
    tree.delete(`${path}/c`);
    assert.equal(tree.stat(path)!.ephemeralOwner, 0n);
  }
  assert.deepEqual([...tree.database.findExpiredNodes(0n)], ["/k0", "/k1", "/k4"]);
});

Deno.test("createTTL is refused without extended types or with an invalid time, like in ZooKeeper 3.8.0", () => {
  const ttl = (flags: number, ttlMs: bigint) => createBody("/t", { flags, ttlMs });
  assertErrors(new TestTree(), [
    ["createTTL", ttl(5, 1000n), "Unimplemented"],
    ["createTTL", ttl(6, 0n), "Unimplemented"],
    ["createTTL", ttl(0, 1000n), "BadArguments"],
  ]);
  assertErrors(tree(), [
    ["createTTL", ttl(5, 0n), "BadArguments"],
    ["createTTL", ttl(5, 2n ** 40n), "BadArguments"],
    ["createTTL", ttl(0, 1000n), "BadArguments"],
    ["create", ttl(5, 1000n), "BadArguments"],
    ["createContainer", ttl(5, 1000n), "BadArguments"],
  ]);
});

Deno.test("a node with a time to live has no visible owner and can have children", () => {
  const made = tree();
  const { reply } = made.write("createTTL", createBody("/t-", { flags: 6, ttlMs: 1000n }));
  assert.equal((reply.body as { path: string }).path, "/t-0000000000");
  assert.equal(made.stat("/t-0000000000")!.ephemeralOwner, 0n);
  made.create("/t-0000000000/c");
});

Deno.test("write() of a delete is refused like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.create("/a/b");
  tree.create("/closed", { acl: NOTHING });
  const target = (path: string, version = -1) => ({ path, version });
  assertErrors(tree, [
    ...["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "", "foo", "/a\0"].map((path) =>
      ["delete", target(path), "BadArguments"] as const
    ).map((each) => [...each] as [keyof typeof OpCode, object, keyof typeof ErrorCode]),
    ["delete", target("/nope"), "NoNode"],
    ["delete", target("/a/"), "NoNode"],
    ["delete", target("/closed/x"), "NoAuth"],
    ["delete", target("/a", 8), "BadVersion"],
    ["delete", target("/a"), "NotEmpty"],
  ]);
  assert.equal(tree.errorOf("delete", target("/closed")), 0);
});

Deno.test("write() of new data increments only the data version", () => {
  const tree = new TestTree();
  tree.create("/a", { data: bytes("abc") });
  tree.nowMs = 9000n;
  const { reply } = tree.write("setData", { path: "/a", data: bytes("longer"), version: 0 });
  const { stat } = reply.body as { stat: object };
  assert.deepEqual(stat, {
    ...tree.stat("/a"),
    czxid: 1n,
    mzxid: 2n,
    ctime: 1000n,
    mtime: 9000n,
    version: 1,
    dataLength: 6,
    pzxid: 1n,
  });
  assertErrors(tree, [
    ["setData", { path: "/a", data: null, version: 0 }, "BadVersion"],
    ["setData", { path: "/nope", data: null, version: 0 }, "NoNode"],
    ["setData", { path: "/nope/", data: null, version: 0 }, "BadArguments"],
    ["setData", { path: "/zookeeper/config", data: null, version: 8 }, "NoAuth"],
  ]);
});

Deno.test("null data and empty data are different", () => {
  const tree = new TestTree();
  tree.create("/null");
  tree.create("/empty", { data: new Uint8Array(0) });
  const data = (path: string) =>
    (tree.read("getData", { path, watch: false }).body as { data: unknown }).data;
  assert.equal(data("/null"), null);
  assert.deepEqual(data("/empty"), new Uint8Array(0));
});

Deno.test("write() of an ACL increments only the ACL version, and requires the admin permission", () => {
  const tree = new TestTree();
  tree.create("/a");
  const body = { path: "/a", acl: [{ ...OPEN[0]!, permissions: 15 }], version: 0 };
  const { reply } = tree.write("setACL", body);
  assert.deepEqual((reply.body as { stat: object }).stat, {
    ...tree.stat("/a"),
    aversion: 1,
    mzxid: 1n,
  });
  assertErrors(tree, [
    ["setACL", { ...body, path: "/a/" }, "BadArguments"],
    ["setACL", { ...body, path: "/nope", acl: [] }, "InvalidACL"],
    ["setACL", { ...body, path: "/nope" }, "NoNode"],
    ["setACL", body, "NoAuth"],
  ]);
  tree.create("/b");
  assertErrors(tree, [["setACL", { ...body, path: "/b", version: 3 }, "BadVersion"]]);
});

Deno.test("a refused write uses a zxid and is logged as a transaction without effect", () => {
  const tree = new TestTree();
  const { transaction } = tree.write("delete", { path: "/nope", version: -1 });
  assert.deepEqual(transaction, {
    zxid: 1n,
    timeMs: 1000n,
    sessionId: 0x100n,
    change: { kind: "error", error: ErrorCode.NoNode },
  });
  assert.equal(tree.database.lastZxid, 1n);
});

Deno.test("write() refuses reads, a single check, and reconfig, like a standalone ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  assertErrors(tree, [
    ["check", { path: "/", version: -1 }, "Unimplemented"],
    ["check", { path: "/nope", version: -1 }, "NoNode"],
    ["getData", { path: "/", watch: false }, "Unimplemented"],
    ["reconfig", {}, "ReconfigDisabled"],
    ["deleteContainer", { path: "/" }, "BadArguments"],
    ["error", { error: ErrorCode.MarshallingError }, "MarshallingError"],
  ]);
});

Deno.test("node counts are updated by create, setData and delete", () => {
  const tree = new TestTree();
  const { database } = tree;
  const before = [database.nodeCount, database.ephemeralCount, database.approximateDataSize];
  tree.create("/abc", { data: bytes("12345") });
  tree.create("/abc/e", { flags: 1 });
  assert.deepEqual(
    [database.nodeCount, database.ephemeralCount, database.approximateDataSize],
    [before[0]! + 2, 1, before[2]! + 9 + 6],
  );
  tree.setData("/abc", "1");
  assert.equal(database.approximateDataSize, before[2]! + 5 + 6);
  tree.delete("/abc/e");
  tree.delete("/abc");
  assert.deepEqual(
    [database.nodeCount, database.ephemeralCount, database.approximateDataSize],
    before,
  );
});

Deno.test("write() uses the identities of its client", () => {
  const tree = new TestTree();
  const user = new Client(5n, [{ scheme: "digest", id: "user:hash" }]);
  tree.create("/a", { client: user, acl: [{ permissions: 31, id: { scheme: "auth", id: "" } }] });
  assert.equal(tree.errorOf("setData", { path: "/a", data: null, version: -1 }), ErrorCode.NoAuth);
  assert.equal(tree.errorOf("create", createBody("/a/b")), ErrorCode.NoAuth);
  assert.equal(tree.errorOf("create", createBody("/a/b"), user.requester), 0);
  assert.equal(tree.errorOf("delete", { path: "/a/b", version: -1 }), ErrorCode.NoAuth);
});
