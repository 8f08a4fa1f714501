import assert from "node:assert/strict";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS } from "./flink_cluster.ts";

const hosts = Number(Deno.env.get("MASTERD_TEST_HOSTS") ?? 1);
const CHECKSUMS = "find bin conf -type f | sort | xargs sha256sum";

Deno.test(`masterd operates an unchanged Flink on ${hosts} host(s)`, async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts });
  const files = await cluster.run(CHECKSUMS);
  const reports = (problem: RegExp) =>
    until(() => cluster.masterd("status", { code: 1 }), (text) => problem.test(text), LIMITS);
  const allPids = () => [...cluster.pids("jobmanager"), ...cluster.pids("taskmanager")];

  await cluster.masterd("start-cluster");
  await cluster.submit();
  await test.step("status, doctor, leader and logs describe Flink", async () => {
    const { leader, jobManagers } = await cluster.settled();
    assert.deepEqual(jobManagers.map(({ hasFastFailover }) => hasFastFailover), [true, true]);
    assert.match(
      await cluster.run("cd / && /opt/masterd status --flink /opt/flink"),
      /^counting +RUNNING/m,
    );
    assert.match(
      await cluster.masterd("doctor"),
      /^The service is up .*\nok: .* 1 standby, 1 TaskManager and 1 running job/,
    );
    assert.equal((await cluster.masterd("leader")).trim(), leader!.address);
    const logs = await cluster.masterd("logs");
    assert.match(logs, /standalonesession-808.: .*Completed checkpoint/);
    assert.match(logs, /taskmanager-0-command: \d+$/m);
  });
  await test.step("a frozen JobManager is reported and replaced", async () => {
    const timeMs = await cluster.resumesAfter(async (status) => {
      cluster.signalLeader(status, "SIGSTOP");
      await reports(/No answer from the REST API of JobManager/);
    });
    console.log(`frozen JobManager: the job resumed after ${timeMs} ms`);
    assert.match(
      await cluster.masterd("status --wait 300"),
      /killed after 30 s without an HTTP answer/,
    );
  });
  await test.step("a killed TaskManager is reported and replaced", async () => {
    const timeMs = await cluster.resumesAfter(async () => {
      Deno.kill(cluster.pids("taskmanager")[0]!, "SIGKILL");
      await reports(/no registration of TaskManager .*SIGKILL/);
    });
    console.log(`killed TaskManager: the job resumed after ${timeMs} ms`);
  });
  for (const command of ["switchover", "drill --kill -D masterd.drill.allowed=true"]) {
    await test.step(`${command} moves the leader and keeps the job`, async () => {
      await cluster.resumesAfter(async ({ leader }) => {
        console.log((await cluster.masterd(command)).trim());
        assert.notEqual((await cluster.masterd("leader")).trim(), leader!.address);
      });
    });
  }
  await test.step("a rolling restart replaces all daemons and keeps the job", async () => {
    const before = allPids();
    await cluster.resumesAfter(() => cluster.masterd("rolling-restart"));
    assert.equal(allPids().filter((pid) => !before.includes(pid)).length, 3);
  });
  await test.step("after stop-cluster, Flink's own scripts resume the job", async () => {
    await cluster.resumesAfter(async () => {
      await cluster.masterd("stop-cluster");
      assert.deepEqual(allPids(), []);
      assert.match(await cluster.masterd("doctor", { code: 1 }), /No JobManager is running/);
      await cluster.run("bin/start-cluster.sh");
    });
  });
  await test.step("a Flink that masterd did not start is described, and not started twice", async () => {
    const { jobManagers } = await cluster.settled();
    assert.deepEqual(jobManagers.map(({ hasFastFailover }) => hasFastFailover), [false, false]);
    await cluster.masterd("doctor");
    assert.match(await cluster.masterd("logs"), /standalonesession-\d: .*Completed checkpoint/);
    assert.match(await cluster.masterd("switchover", { code: 1 }), /nothing would restart it/);
    assert.match(
      await cluster.masterd("start-cluster", { code: 1 }),
      /Run masterd stop-cluster first/,
    );
    await cluster.masterd("stop-cluster");
    assert.deepEqual(allPids(), []);
  });
  assert.equal(await cluster.run(CHECKSUMS), files);
});
