import assert from "node:assert/strict";
import { isZkError, type WatchEvent } from "../../../src/zookeeper/mod.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { reached } from "../../support/session_trace.ts";
import { bytes, newRoot, open, shared, sharedServer } from "../../support/zookeeper_clients.ts";

const server = await sharedServer();

/** A client behind a proxy and another without it, both below a chroot. */
async function openBoth() {
  const root = await newRoot(server.address);
  const stack = new AsyncDisposableStack();
  const proxy = stack.use(TcpProxy.start({ target: server.address }));
  const other = stack.use(await open(`${server.address}${root}`));
  const zk = stack.use(await open(`${proxy.address}${root}`, { sessionTimeoutMs: 10_000 }));
  /** Disconnects the client, runs the operation, and lets it reconnect. */
  const meanwhile = async (act: () => Promise<unknown>) => {
    await proxy.setMode("refuse");
    proxy.cutConnections();
    await reached(zk, "suspended");
    await act();
    await proxy.setMode("pass");
    await reached(zk, "connected");
  };
  return { zk, other, meanwhile, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

function recorder() {
  const received: WatchEvent[] = [];
  return { received, watch: (event: WatchEvent) => received.push(event) };
}

Deno.test(
  "watches report each kind of change, with paths relative to the chroot",
  shared,
  async () => {
    await using both = await openBoth();
    const { zk, other } = both;
    const { received, watch } = recorder();
    await zk.exists("/a", { watch });
    await zk.getChildren("/", { watch });
    await other.create("/a", bytes("1"));
    await until(() => received.length, (count) => count === 2);
    await zk.getData("/a", { watch });
    await other.setData("/a", bytes("2"));
    await until(() => received.length, (count) => count === 3);
    await zk.getChildren("/a", { watch: (event) => received.push(event) });
    await zk.exists("/a", { watch });
    await other.delete("/a");
    await until(() => received.length, (count) => count === 5);
    assert.deepEqual(received, [
      { kind: "created", path: "/a" },
      { kind: "childrenChanged", path: "/" },
      { kind: "dataChanged", path: "/a" },
      { kind: "deleted", path: "/a" },
      { kind: "deleted", path: "/a" },
    ]);
    await other.create("/a", bytes("3"));
    await zk.sync("/");
    assert.equal(received.length, 5, "each watch is told once");
  },
);

Deno.test("a change is reported before a read returns it", shared, async () => {
  await using both = await openBoth();
  const { zk, other } = both;
  await zk.create("/a", bytes("0"));
  for (let round = 1; round <= 20; round++) {
    const { received, watch } = recorder();
    await zk.getData("/a", { watch });
    const writing = other.setData("/a", bytes(`${round}`));
    while (new TextDecoder().decode((await zk.getData("/a")).data) !== `${round}`);
    assert.equal(received.length, 1);
    await writing;
  }
});

Deno.test(
  "watches are set again after a reconnect, and report what was missed",
  shared,
  async () => {
    await using both = await openBoth();
    const { zk, other, meanwhile } = both;
    for (const path of ["/changed", "/deleted", "/parent", "/same"]) {
      await zk.create(path, bytes("0"));
    }
    const { received, watch } = recorder();
    await zk.getData("/changed", { watch });
    await zk.getData("/deleted", { watch });
    await zk.exists("/created", { watch });
    await zk.getChildren("/parent", { watch });
    await zk.getData("/same", { watch });
    await zk.exists("/absent", { watch });
    await meanwhile(async () => {
      await other.setData("/changed", bytes("1"));
      await other.delete("/deleted");
      await other.create("/created", bytes("1"));
      await other.create("/parent/child", bytes("1"));
      assert.deepEqual(received, []);
    });
    const missed = ["/changed dataChanged", "/created created", "/deleted deleted"];
    const lines = () => received.map(({ path, kind }) => `${path} ${kind}`).sort();
    assert.deepEqual(lines(), [...missed, "/parent childrenChanged"]);
    await other.setData("/same", bytes("1"));
    await other.create("/absent", bytes("1"));
    await until(() => received.length, (count) => count === 6);
    assert.ok(lines().includes("/same dataChanged") && lines().includes("/absent created"));
  },
);

Deno.test("watches that need more than one packet are set again", shared, async () => {
  await using both = await openBoth();
  const { zk, other, meanwhile } = both;
  const paths = Array.from({ length: 300 }, (_, index) => `/${index}-`.padEnd(1000, "€"));
  const { received, watch } = recorder();
  await Promise.all(paths.map((path) => zk.exists(path, { watch })));
  await meanwhile(() => Promise.resolve());
  for (const index of [0, 150, 299]) await other.create(paths[index]!, new Uint8Array());
  await until(() => received.length, (count) => count === 3);
  assert.deepEqual(
    received.map(({ path }) => path).sort(),
    [0, 150, 299].map((i) => paths[i]!).sort(),
  );
});

Deno.test(
  "addWatch() stays after a reconnect, without events for missed changes",
  shared,
  async () => {
    await using both = await openBoth();
    const { zk, other, meanwhile } = both;
    await zk.create("/p", bytes("0"));
    const { received, watch } = recorder();
    await zk.addWatch("/p", "persistent", watch);
    await other.setData("/p", bytes("1"));
    await other.setData("/p", bytes("2"));
    await other.create("/p/child", bytes("1"));
    await until(() => received.length, (count) => count === 3);
    await meanwhile(() => other.setData("/p", bytes("missed")));
    await other.setData("/p", bytes("3"));
    await until(() => received.length, (count) => count === 4);
    assert.deepEqual(received.map(({ kind }) => kind), [
      "dataChanged",
      "dataChanged",
      "childrenChanged",
      "dataChanged",
    ]);
  },
);

Deno.test(
  "addWatch() of a subtree reports every node in it, and no children events",
  shared,
  async () => {
    await using both = await openBoth();
    const { zk, other } = both;
    const { received, watch } = recorder();
    await zk.addWatch("/", "persistentRecursive", watch);
    await other.create("/a", bytes("1"));
    await other.create("/a/b", bytes("1"));
    await other.setData("/a/b", bytes("2"));
    await other.delete("/a/b");
    await until(() => received.length, (count) => count === 4);
    assert.deepEqual(received, [
      { kind: "created", path: "/a" },
      { kind: "created", path: "/a/b" },
      { kind: "dataChanged", path: "/a/b" },
      { kind: "deleted", path: "/a/b" },
    ]);
  },
);

Deno.test("removeWatches() removes watches from the client and the server", shared, async () => {
  await using both = await openBoth();
  const { zk, other, meanwhile } = both;
  await zk.create("/a", bytes("0"));
  const { received, watch } = recorder();
  await zk.getData("/a", { watch });
  await zk.getChildren("/a", { watch });
  assert.equal(await zk.hasWatches("/a", "data"), true);
  await zk.removeWatches("/a", "any");
  assert.equal(received.length, 1, "one watcher is told once");
  assert.deepEqual(received, [{ kind: "removed", path: "/a" }]);
  assert.equal(await zk.hasWatches("/a", "any"), false);
  await meanwhile(() => Promise.resolve());
  assert.equal(await zk.hasWatches("/a", "any"), false, "and is not set again");
  await other.setData("/a", bytes("1"));
  await zk.sync("/a");
  assert.equal(received.length, 1);
  await assert.rejects(
    zk.removeWatches("/a", "any"),
    (error) => isZkError(error, "NoWatcher"),
  );
});
