import assert from "node:assert/strict";
import { EventType, WatcherType } from "../../../../../src/zookeeper/wire/constants.ts";
import { Client, OPEN, TestTree } from "./test_tree.ts";

const { created, deleted, dataChanged, childrenChanged } = EventType;

function watch(tree: TestTree, name: "getData" | "exists" | "getChildren", path: string): void {
  tree.read(name, { path, watch: true });
}

Deno.test("a data watch reports the next change once", () => {
  const tree = new TestTree();
  tree.create("/a");
  watch(tree, "getData", "/a");
  watch(tree, "getData", "/a");
  tree.setData("/a", "1");
  tree.setData("/a", "2");
  assert.deepEqual(tree.received(), [`${dataChanged} /a`]);
});

Deno.test("a failed read sets no watch, except for exists", () => {
  const tree = new TestTree();
  for (const name of ["getData", "getChildren"] as const) watch(tree, name, "/a");
  assert.equal(tree.database.watchCounts().watches, 0);
  watch(tree, "exists", "/a");
  tree.create("/a");
  assert.deepEqual(tree.received(), [`${created} /a`]);
});

Deno.test("a child watch reports created and deleted children, not their data", () => {
  const tree = new TestTree();
  watch(tree, "getChildren", "/");
  tree.create("/a");
  assert.deepEqual(tree.received(), [`${childrenChanged} /`]);
  watch(tree, "getChildren", "/");
  tree.setData("/a", "1");
  assert.deepEqual(tree.received(), []);
  tree.delete("/a");
  assert.deepEqual(tree.received(), [`${childrenChanged} /`]);
});

Deno.test("a client that watches data and children of a deleted node gets one event, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a");
  for (const name of ["getData", "getChildren", "exists"] as const) watch(tree, name, "/a");
  tree.delete("/a");
  assert.deepEqual(tree.received(), [`${deleted} /a`]);
  assert.deepEqual(tree.database.watchCounts(), { watchers: 0, paths: 0, watches: 0 });
});

Deno.test("a new ACL triggers no watch, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a");
  for (const name of ["getData", "getChildren"] as const) watch(tree, name, "/a");
  tree.write("setACL", { path: "/a", acl: OPEN, version: -1 });
  assert.deepEqual(tree.received(), []);
});

Deno.test("a persistent watch stays and reports data and children changes, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.read("addWatch", { path: "/a", mode: 0 });
  tree.create("/a");
  tree.create("/a/b");
  tree.setData("/a/b", "1");
  tree.setData("/a", "1");
  tree.delete("/a/b");
  tree.delete("/a");
  assert.deepEqual(tree.received(), [
    `${created} /a`,
    `${childrenChanged} /a`,
    `${dataChanged} /a`,
    `${childrenChanged} /a`,
    `${deleted} /a`,
  ]);
});

Deno.test("a recursive watch reports changes of all descendants, but no children events, like in ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.read("addWatch", { path: "/", mode: 1 });
  tree.read("addWatch", { path: "/a", mode: 1 });
  tree.create("/a");
  tree.create("/a/b");
  tree.setData("/a/b", "1");
  tree.create("/ab");
  tree.delete("/a/b");
  assert.deepEqual(tree.received(), [
    `${created} /a`,
    `${created} /a/b`,
    `${dataChanged} /a/b`,
    `${created} /ab`,
    `${deleted} /a/b`,
  ]);
});

Deno.test("a recursive watch of a node does not report changes of its siblings", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.read("addWatch", { path: "/a", mode: 1 });
  tree.create("/ab");
  assert.deepEqual(tree.received(), []);
});

Deno.test("a one-shot and a persistent watch of one path cause one event, and the persistent one stays, like in ZooKeeper 3.9", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.read("addWatch", { path: "/a", mode: 0 });
  watch(tree, "getData", "/a");
  tree.setData("/a", "1");
  tree.setData("/a", "2");
  assert.deepEqual(tree.received(), [`${dataChanged} /a`, `${dataChanged} /a`]);
});

Deno.test("a client without read permission gets no event, but its watch is removed, like in ZooKeeper since CVE-2024-23944", () => {
  const tree = new TestTree();
  const owner = new Client(9n, [{ scheme: "digest", id: "user:hash" }]);
  const acl = [{ permissions: 31, id: { scheme: "auth", id: "" } }];
  for (const path of ["/a", "/b"]) watch(tree, "exists", path);
  tree.create("/a", { client: owner, acl });
  tree.create("/b");
  assert.deepEqual(tree.received(), [`${created} /b`]);
  assert.equal(tree.database.watchCounts().watches, 0);
  watch(tree, "exists", "/a");
  tree.client.requester.identities = owner.requester.identities;
  tree.delete("/a");
  assert.deepEqual(tree.received(), [`${deleted} /a`]);
});

Deno.test("a child watch requires read permission on the parent at the time of the event", () => {
  const tree = new TestTree();
  tree.create("/a");
  watch(tree, "getChildren", "/a");
  tree.write("setACL", { path: "/a", acl: [{ ...OPEN[0]!, permissions: 30 }], version: -1 });
  tree.create("/a/b");
  assert.deepEqual(tree.received(), []);
});

Deno.test("all watchers of a path are notified", () => {
  const tree = new TestTree();
  tree.create("/a");
  watch(tree, "getData", "/a");
  tree.read("getChildren", { path: "/a", watch: true }, tree.other);
  tree.setData("/a", "1");
  tree.create("/a/b");
  assert.deepEqual(
    [tree.received(), tree.received(tree.other)],
    [[`${dataChanged} /a`], [`${childrenChanged} /a`]],
  );
});

Deno.test("an event contains the zxid of its transaction", () => {
  const tree = new TestTree();
  watch(tree, "exists", "/a");
  tree.create("/x");
  const { transaction, events } = tree.write("create", {
    path: "/a",
    data: null,
    acl: OPEN,
    flags: 0,
  });
  assert.deepEqual(events.map(({ zxid }) => zxid), [transaction.zxid]);
});

Deno.test("removeWatcher() removes all watches of one connection", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.read("addWatch", { path: "/", mode: 1 });
  for (const client of [tree.client, tree.other]) {
    tree.read("getData", { path: "/a", watch: true }, client);
  }
  tree.database.removeWatcher(tree.client);
  tree.database.removeWatcher(tree.client);
  assert.deepEqual(tree.database.watchCounts(), { watchers: 1, paths: 1, watches: 1 });
  tree.setData("/a", "1");
  assert.deepEqual([tree.received(), tree.received(tree.other)], [[], [`${dataChanged} /a`]]);
});

Deno.test("removeWatches of one type keeps the other part of a recursive watch, like ZooKeeper 3.8.0", () => {
  const tree = new TestTree();
  tree.create("/a");
  tree.read("addWatch", { path: "/a", mode: 1 });
  const remove = (type: number) => tree.read("removeWatches", { path: "/a", type }).error;
  assert.equal(remove(WatcherType.children), 0);
  tree.setData("/a", "1");
  assert.deepEqual(tree.received(), [`${dataChanged} /a`]);
  assert.deepEqual([remove(WatcherType.children), remove(WatcherType.data)], [-121, 0]);
  tree.setData("/a", "2");
  assert.deepEqual(tree.received(), []);
});

Deno.test("watchCounts() counts watches of data and of children, and both parts of those that stay", () => {
  const tree = new TestTree();
  tree.create("/a");
  for (const name of ["getData", "exists", "getChildren"] as const) watch(tree, name, "/a");
  tree.read("addWatch", { path: "/p", mode: 0 });
  tree.read("addWatch", { path: "/r", mode: 1 }, tree.other);
  assert.deepEqual(tree.database.watchCounts(), { watchers: 2, paths: 3, watches: 6 });
  const byWatcher = [...tree.database.watchesByWatcher()].map(([watcher, paths]) =>
    [watcher, [...paths]] as const
  );
  assert.deepEqual(byWatcher, [[tree.client, ["/a", "/p"]], [tree.other, ["/r"]]]);
});

Deno.test("twenty thousand watchers of one node, and as many watches of one watcher, can be added and removed", () => {
  const tree = new TestTree();
  tree.create("/a");
  const clients = Array.from({ length: 20_000 }, (_, index) => new Client(BigInt(index)));
  for (const client of clients) tree.read("getData", { path: "/a", watch: true }, client);
  for (let index = 0; index < 20_000; index++) watch(tree, "exists", `/x-${index}`);
  assert.equal(tree.database.watchCounts().watches, 40_000);
  tree.setData("/a", "1");
  assert.ok(clients.every(({ events }) => events.length === 1));
  tree.read("removeWatches", { path: "/x-7", type: WatcherType.any });
  tree.database.removeWatcher(tree.client);
  assert.deepEqual(tree.database.watchCounts(), { watchers: 0, paths: 0, watches: 0 });
});
