import assert from "node:assert/strict";
import type { WatchEvent } from "../../../../src/zookeeper/mod.ts";
import { eventFrame, replyFrame } from "../../../support/wire/frames.ts";
import { serverAndSession } from "./opened_session.ts";
import { reached } from "../../../support/session_trace.ts";

Deno.test("an event that follows the reply to its read is delivered", async () => {
  await using opened = await serverAndSession();
  const { zk, connection } = opened;
  const order: string[] = [];
  const first = zk.getData("/a", { watch: ({ kind }) => order.push(kind) });
  const second = zk.getData("/a").then(() => order.push("later read"));
  const requests = await connection.requests(2);
  await connection.send(
    replyFrame(requests[0]!),
    eventFrame(3, "/a"),
    replyFrame(requests[1]!),
  );
  await Promise.all([first, second]);
  assert.deepEqual(order, ["dataChanged", "later read"]);
});

Deno.test("exists() sets a watch on a missing node", async () => {
  await using opened = await serverAndSession();
  const { zk, connection } = opened;
  const received: WatchEvent[] = [];
  const reply = zk.exists("/a", { watch: (event) => received.push(event) });
  const request = await connection.request();
  assert.deepEqual(request.body, { path: "/a", watch: true });
  await connection.send(replyFrame(request, { error: -101 }), eventFrame(1, "/a"));
  assert.equal(await reply, undefined);
  const next = zk.getData("/b");
  await connection.answer("getData");
  await next;
  assert.deepEqual(received, [{ kind: "created", path: "/a" }]);
});

Deno.test("a failed read sets no watch", async () => {
  await using opened = await serverAndSession();
  const { server, zk, connection } = opened;
  const watch = () => assert.fail("told");
  const failing = [
    assert.rejects(zk.getData("/a", { watch })),
    assert.rejects(zk.getChildren("/a", { watch })),
    assert.rejects(zk.exists("/a", { watch })),
    assert.rejects(zk.addWatch("/a", "persistent", watch)),
  ];
  await connection.answer("getData", { error: -101 });
  await connection.answer("getChildren2", { error: -101 });
  await connection.answer("exists", { error: -102 });
  await connection.answer("addWatch", { error: -102 });
  await Promise.all(failing);
  connection.close();
  const again = await server.establish();
  await reached(zk, "connected");
  const next = zk.sync("/");
  assert.equal((await again.answer("sync")).operation, "sync", "and not setWatches");
  await next;
});

Deno.test("a watcher that is registered twice is notified once", async () => {
  await using opened = await serverAndSession();
  const { zk, connection } = opened;
  const received: WatchEvent[] = [];
  const watch = (event: WatchEvent) => received.push(event);
  const replies = [zk.getData("/a", { watch }), zk.exists("/a", { watch })];
  await connection.answer("getData");
  await connection.answer("exists");
  await Promise.all(replies);
  const next = zk.getData("/a");
  const request = await connection.request();
  await connection.send(eventFrame(2, "/a"), replyFrame(request));
  await next;
  assert.deepEqual(received, [{ kind: "deleted", path: "/a" }]);
});

Deno.test("events contain paths relative to the chroot", async () => {
  await using opened = await serverAndSession({ chroot: "/app" });
  const { zk, connection } = opened;
  const received: WatchEvent[] = [];
  const replies = [
    zk.getChildren("/", { watch: (event) => received.push(event) }),
    zk.getData("/a/b", { watch: (event) => received.push(event) }),
  ];
  const requests = await connection.requests(2);
  assert.deepEqual(requests.map(({ body }) => body.path), ["/app", "/app/a/b"]);
  await connection.send(
    ...requests.map((request) => replyFrame(request)),
    eventFrame(4, "/app"),
    eventFrame(3, "/app/a/b"),
  );
  await Promise.all(replies);
  const next = zk.sync("/");
  await connection.answer("sync");
  await next;
  assert.deepEqual(received, [
    { kind: "childrenChanged", path: "/" },
    { kind: "dataChanged", path: "/a/b" },
  ]);
});

Deno.test("removeWatches() notifies the watchers and removes them", async () => {
  await using opened = await serverAndSession({ chroot: "/app" });
  const { zk, connection } = opened;
  const received: [string, WatchEvent][] = [];
  const replies = [
    zk.getData("/a", { watch: (event) => received.push(["data", event]) }),
    zk.getChildren("/a", { watch: (event) => received.push(["child", event]) }),
    zk.addWatch("/a", "persistent", (event) => received.push(["persistent", event])),
  ];
  await connection.answer("getData");
  await connection.answer("getChildren2");
  await connection.answer("addWatch");
  await Promise.all(replies);

  const removal = zk.removeWatches("/a", "data");
  const request = await connection.answer("removeWatches");
  assert.deepEqual(request.body, { path: "/app/a", type: 2 });
  await removal;
  const removed = { kind: "removed", path: "/a" };
  assert.deepEqual(received.splice(0), [["data", removed]]);

  const rest = zk.removeWatches("/a", "any");
  await connection.answer("removeWatches");
  await rest;
  assert.deepEqual(received, [["child", removed], ["persistent", removed]]);
});

Deno.test("a failed removeWatches() keeps the watches", async () => {
  await using opened = await serverAndSession();
  const { zk, connection } = opened;
  const received: WatchEvent[] = [];
  const reply = zk.getData("/a", { watch: (event) => received.push(event) });
  await connection.answer("getData");
  await reply;
  const removal = zk.removeWatches("/a", "children");
  await connection.answer("removeWatches", { error: -121 });
  await assert.rejects(removal);
  assert.deepEqual(received, []);
  await zk.close();
  assert.equal(received.length, 1);
});
