import assert from "node:assert/strict";
import { until } from "../support/until.ts";
import { ENDLESS_RESTARTS, FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";

Deno.test("nothing stays broken unnoticed", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  const events = `${cluster.shared}/events`;
  await cluster.configure([
    ...QUICK_JVMS,
    ...ENDLESS_RESTARTS,
    `masterd.notify: tee -a ${events}`,
    // Checkpoints must become stale before they fail, and before Flink drops a hung TaskManager.
    "pekko.ask.timeout: 70 s",
    "heartbeat.timeout: 70000",
    "masterd.flink.unresponsive-timeout: 20 s",
  ]);
  const notified = (event: RegExp) =>
    until(() => Deno.readTextFileSync(events), (text) => event.test(text), LIMITS);
  await cluster.masterd("notify --test");
  await cluster.masterd("start-cluster --wait=600");

  await test.step("a failed job outlasts its leader, until it is dismissed", async () => {
    await cluster.submit({ options: "-Drestart-strategy.type=none", runsFile: "/missing/runs" });
    await notified(/"finding":"jobs-failed"/);
    await cluster.masterd("switchover");
    await notified(/"event":"leader".*"previousLeader":"host/);
    assert.match(
      await cluster.masterd("doctor", { code: 1 }),
      /given up job counting \(FileNotFoundException/,
    );
    await cluster.masterd("job dismiss counting");
    await cluster.masterd("doctor");
  });
  await test.step("a hung TaskManager makes the checkpoints stale, and is replaced", async () => {
    await cluster.submit();
    const ms = await cluster.resumesAfter(async () => {
      Deno.kill(cluster.pids("taskmanager")[0]!, "SIGSTOP");
      await notified(/"finding":"checkpoints-stale"/);
      assert.match(await cluster.masterd("switchover", { code: 1 }), /has had no checkpoint for/);
    });
    console.log(`the job ran again ${ms} ms after its TaskManager had stopped`);
    assert.match(await cluster.masterd("status --wait 300"), /without a registration/);
  });
  await test.step("stop-cluster finds the hosts that conf no longer lists", async () => {
    await cluster.configure(() => "host1:8081\n", "masters");
    await cluster.configure(() => "host1\n", "workers");
    await cluster.masterd("stop-cluster");
    assert.deepEqual([...cluster.pids("jobmanager"), ...cluster.pids("taskmanager")], []);
  });
});
