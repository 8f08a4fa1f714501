import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { aborted } from "../../../src/base/async/abortable.ts";
import { encodeJson } from "../../../src/base/json_document.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { parseMainFile } from "../../../src/config/sources.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { OperationLock } from "../../../src/hosts/operation_lock.ts";
import { clusterConf } from "../../support/daemons/masterd_home.ts";
import { freePort } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { open } from "../../support/zookeeper_clients.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

const { signal } = new AbortController();
const REMOTE = encodeJson({
  ...{ command: "upgrade\u001b[2J", user: "ann", host: "other", bootId: "", since: "noon" },
  ...{ pid: 7, startTime: 1 },
});

async function clusterAt(quorum: string) {
  const mainFile = await parseMainFile({
    file: "flink-conf.yaml",
    text: clusterConf(quorum, "10 s"),
  });
  const source = { homeDir: "/", confDir: "/conf", environment: {}, dynamicProperties: [] };
  const { configuration } = await loadConfiguration({ ...source, mainFile });
  const { namespace } = configuration.zookeeper;
  const options = { command: "deploy-cluster", output: { printError() {} }, signal };
  return {
    namespace,
    path: electionLayout(namespace).operation,
    take: () => OperationLock.take(configuration, options),
  };
}

/** Acts as a running operation on another host. */
function keepRenewing(zk: ZooKeeper, path: string): Disposable {
  const timer = setInterval(() => zk.setData(path, REMOTE).catch(() => {}), 200);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

Deno.test("an unreachable ZooKeeper blocks no operation", async () => {
  const { take } = await clusterAt(`127.0.0.1:${freePort()}`);
  await using first = await take();
  await using second = await take();
  await second.confirm();
  assert.deepEqual([first.signal.aborted, second.signal.aborted], [false, false]);
});

Deno.test("OperationLock", async ({ step }) => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  await using zk = await open(server.address);
  const { namespace, path, take } = await clusterAt(server.address);

  await step(
    "creates nothing for a cluster that has never run, and is taken once it has",
    async () => {
      {
        await using _lock = await take();
        assert.equal(await zk.exists(namespace), undefined);
        await zk.createPath(`${namespace}/masterd`);
        await until(() => zk.exists(path), Boolean);
      }
      assert.equal(await zk.exists(path), undefined);
    },
  );

  await step("names a running holder on another host", async () => {
    await zk.create(path, REMOTE, { mode: "ephemeral" });
    using _renewal = keepRenewing(zk, path);
    await assert.rejects(
      take(),
      /running: masterd upgrade\?\[2J of ann on other \(pid 7, since noon\)/,
    );
  });

  await step(
    "replaces a silent holder whose session lives, and stops when it is replaced itself",
    async () => {
      await using lock = await take();
      assert.notEqual((await zk.exists(path))!.ephemeralOwner, zk.credentials.id);
      await zk.multi([{ kind: "delete", path }, { kind: "create", path, data: REMOTE }]);
      using _renewal = keepRenewing(zk, path);
      await aborted(lock.signal);
      assert.match(
        lock.signal.reason.message,
        /^This command stops here, because another operation/,
      );
    },
  );

  await step("replaces a node that is not a lock", async () => {
    await zk.setData(path, encodeJson("garbage"));
    await (await take())[Symbol.asyncDispose]();
    assert.equal(await zk.exists(path), undefined);
  });
});
