import assert from "node:assert/strict";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { ownFlink } from "../support/flink/own_flink.ts";
import { firstOrAll, fullStep } from "../support/full_run.ts";

Deno.test("a session cluster with the ZooKeeper of its zoo.cfg", async (test) => {
  await using flink = await ownFlink();
  const workers = firstOrAll(1, ["localhost", "localhost"]);
  const daemonCount = flink.ports.length + workers.length;
  await flink.write("conf/workers", ...workers);

  await test.step("start-cluster says how to start ZooKeeper, and that works", async () => {
    assert.match(await flink.masterd("start-cluster", 69), /run masterd start-zookeeper-quorum/);
    await flink.masterd("start-zookeeper-quorum");
    assert.match(await flink.masterd("start-zookeeper-quorum"), /nothing started/);
    assert.match(await flink.masterd("quorum-status --flink ."), /^0 +localhost +standalone/m);
    await flink.masterd("start-cluster");
  });
  await test.step("an application does not join it", async () => {
    assert.match(
      await flink.masterd("start-cluster --application", 1),
      /Another cluster is running/,
    );
  });
  await test.step("no leader sees a TaskManager go during a rolling restart", async () => {
    const pids = ({ jobManagers, taskManagers }: FlinkSnapshot) =>
      [...jobManagers, ...taskManagers].map(({ supervisor }) => supervisor!.pid);
    const before = pids(await flink.status());
    assert.match(
      await flink.masterd("rolling-restart"),
      new RegExp(`Restarted ${daemonCount} of ${daemonCount}`),
    );
    assert.equal(
      pids(await flink.status()).filter((pid) => !before.includes(pid)).length,
      daemonCount,
    );
    assert.deepEqual(new Set(flink.events()), new Set(["session"]));
  });
  await fullStep(test, "a switchover fails if the old leader leads again", async () => {
    const { jobManagers } = await flink.status();
    const standby = jobManagers.find(({ role }) => role === "standby")!;
    await flink.write(`unable-${standby.port}`);
    assert.match(
      await flink.masterd("switchover", 75),
      new RegExp(`${standby.name} did not take over`),
    );
  });
});
