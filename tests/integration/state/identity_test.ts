import assert from "node:assert/strict";
import { createLogger } from "../../../src/base/log/logger.ts";
import { checkState } from "../../../src/state/check.ts";
import { isStateError } from "../../../src/state/errors.ts";
import { FileStorage } from "../../../src/state/storage/file_storage.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { pieces, textOf } from "../../support/contents.ts";
import { StateMaster } from "./state_master.ts";

const COLLECT = { graceMs: 0, isDryRun: false };

/** A temporary directory of the test. */
class Directory implements AsyncDisposable {
  readonly path = Deno.makeTempDirSync({ prefix: "masterd_state_" });

  storage(name: string): FileStorage {
    const logger = createLogger("storage", { write: () => {} });
    return new FileStorage(`${this.path}/${name}`, { timeoutMs: 10_000, logger });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }
}

async function get({ store: { reader } }: StateMaster, name: string): Promise<string> {
  const signal = testTimeout();
  return await textOf((await reader.get(name, { signal })).content);
}

Deno.test("a master with a different storage directory reports this and changes nothing", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using directory = new Directory();
  const signal = testTimeout();
  await using former = await StateMaster.start(server.address, {
    storage: directory.storage("one"),
    signal,
  });
  await former.store.put("a", pieces("v1"), { signal });
  await former.zk.delete(former.latch, { signal });
  await using other = await StateMaster.start(server.address, {
    storage: directory.storage("two"),
    signal,
  });
  for (
    const acting of [
      () => other.store.recover({ required: ["a"], signal }),
      () => other.store.put("a", pieces("v2"), { signal }),
      () => other.store.collect({ ...COLLECT, signal }),
      () => get(other, "a"),
      () => checkState(other.store.reader, { readContents: true, signal }),
    ]
  ) {
    await assert.rejects(acting(), (error) => {
      assert.ok(isStateError(error, "wrong-storage"), Deno.inspect(error));
      assert.match(error.message, /\/one, but this master is configured with .*\/two/);
      return true;
    });
  }
  await other.zk.delete(other.latch, { signal });
  await using next = await StateMaster.start(server.address, {
    storage: directory.storage("one"),
    signal,
  });
  assert.deepEqual((await next.store.recover({ required: ["a"], signal })).broken, []);
  assert.equal(await get(next, "a"), "v1");
});

Deno.test("a moved storage directory is recognized, and an emptied one is rejected", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using directory = new Directory();
  const signal = testTimeout();
  await using master = await StateMaster.start(server.address, {
    storage: directory.storage("one"),
    signal,
  });
  await master.store.put("a", pieces("v1"), { signal });
  await Deno.rename(`${directory.path}/one`, `${directory.path}/two`);
  await assert.rejects(
    master.store.put("a", pieces("v2"), { signal }),
    (error) => isStateError(error, "wrong-storage") && /mounted on this host/.test(error.message),
  );
  await using moved = await StateMaster.start(server.address, {
    storage: directory.storage("two"),
    signal,
  });
  assert.equal(await get(moved, "a"), "v1");
  await moved.store.put("a", pieces("v2"), { signal });
  assert.equal(await get(moved, "a"), "v2");
});

Deno.test("clusters with the same name in two ZooKeeper ensembles can share a directory", async () => {
  await using servers = new AsyncDisposableStack();
  await using directory = new Directory();
  const signal = testTimeout();
  const masters: StateMaster[] = [];
  for (let count = 0; count < 2; count++) {
    const server = servers.use(await ZooKeeperServer.startQuick());
    const storage = directory.storage("shared");
    masters.push(servers.use(await StateMaster.start(server.address, { storage, signal })));
  }
  const [one, other] = masters as [StateMaster, StateMaster];
  await Promise.all(masters.map(({ store }) => store.put("a", pieces("v1"), { signal })));
  await one.store.put("a", pieces("of one"), { signal });
  await other.store.put("a", pieces("of the other"), { signal });
  for (const { store } of masters) {
    assert.deepEqual((await store.collect({ ...COLLECT, signal })).removed, []);
    const report = await checkState(store.reader, { readContents: true, signal });
    assert.deepEqual(
      { problems: report.problems, orphans: report.orphans },
      { problems: [], orphans: [] },
    );
  }
  await one.store.delete("a", { signal });
  assert.equal(await get(other, "a"), "of the other");
});

Deno.test("clusters with different names in one ZooKeeper can share a directory", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using directory = new Directory();
  const signal = testTimeout();
  await using stack = new AsyncDisposableStack();
  const masters: StateMaster[] = [];
  for (const namespace of ["/flink/one", "/flink/two"]) {
    const options = { storage: directory.storage("shared"), namespace, signal };
    const master = stack.use(await StateMaster.start(server.address, options));
    await master.store.put("a", pieces(namespace), { signal });
    masters.push(master);
  }
  for (const { store } of masters) await store.collect({ ...COLLECT, signal });
  const [one, other] = masters as [StateMaster, StateMaster];
  await one.store.delete("a", { signal });
  assert.equal(await get(other, "a"), "/flink/two");
});

Deno.test("put() fails while the storage directory is missing, and works again once it is back", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using directory = new Directory();
  const signal = testTimeout();
  const storage = directory.storage("one");
  await using master = await StateMaster.start(server.address, { storage, signal });
  await master.store.put("x".repeat(200), pieces("v1"), { signal });
  await Deno.rename(`${directory.path}/one`, `${directory.path}/away`);
  const late = master.store.put("a", pieces("v2"), { signal });
  await assert.rejects(late, (error) => isStateError(error, "wrong-storage"));
  await Deno.remove(`${directory.path}/one`, { recursive: true }).catch(() => {});
  await Deno.rename(`${directory.path}/away`, `${directory.path}/one`);
  await master.store.put("a", pieces("v2"), { signal });
  assert.equal(await get(master, "x".repeat(200)), "v1");
  assert.equal(await get(master, "a"), "v2");
});
