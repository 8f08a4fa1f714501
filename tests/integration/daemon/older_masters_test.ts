import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { encodeRegistration } from "../../../src/election/registration.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const STUB = "/flink/test/masterd/masters/stub";

async function registerStub(zk: ZooKeeper, version: string): Promise<void> {
  const data = encodeRegistration({ participant: "localhost:1", version });
  await zk.create(STUB, data, { mode: "ephemeral" });
}

Deno.test("a master that is too old keeps a starting one out of the election, but stops no leader", async () => {
  await using cluster = await twoMasters();
  const { masters: [a, b], zk } = cluster;
  for (const master of [a, b]) await master.configure("masterd.jobmanager.command: sleep 600");
  a.start();
  const { pid } = (await a.becomes("leader")).command!;
  await registerStub(zk, "0.8.0");

  b.start();
  await b.says(/not joining the election.*localhost:1/);
  assert.match((await b.status()).fitness!.reason!, /localhost:1 is older than 0\.9\.0/);
  await until(
    async () => await (await fetch(`http://127.0.0.1:${a.port}/api/v1/cluster`)).text(),
    (text) => /"name":"version-too-old","severity":"critical"/.test(text),
  );
  const { code, text } = await a.home.run("rolling-restart", "--force");
  assert.equal(code, 1, text);
  assert.match(text, /localhost:1 is older than 0\.9\.0, and cannot run beside/);
  assert.equal((await zk.getChildren("/flink/test/leader/latch")).children.length, 1);

  await zk.delete(STUB);
  await cluster.bothQueued(0);
  assert.equal((await a.becomes("leader")).command!.pid, pid);
});

fullTest(
  "a master that has joined before one that is too old joins again after its term",
  async () => {
    await using cluster = await twoMasters();
    const { masters: [a, b], zk } = cluster;
    for (const master of [a, b]) await master.configure("masterd.jobmanager.command: sleep 600");
    a.start();
    await a.becomes("leader");
    b.start();
    await cluster.bothQueued(0);
    await registerStub(zk, "0.8.0");
    const { code, text } = await a.home.run("switchover");
    assert.equal(code, 0, text);
    await b.becomes("leader");
    await cluster.bothQueued(0);
  },
);
