import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, OPEN_ACL } from "#zookeeper";
import { encodeJson } from "../../src/base/json_document.ts";
import { register } from "../../src/election/registration.ts";
import { readFailedJobs } from "../../src/flink/failed_jobs.ts";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { readReports } from "../../src/flink/supervisor_report.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { fullStep } from "../support/full_run.ts";

const NAMESPACE = "/flink/default";

Deno.test("nothing in a Flink cluster stays broken unnoticed", async (test) => {
  await using server = await ZooKeeperServer.start({
    kind: "embedded",
    maxSessionTimeoutMs: 600_000,
  });
  await using zk = await connect(server.address, {
    sessionTimeoutMs: 600_000,
    signal: testTimeout(),
  });
  await using flink = await fakeFlink(server.address, { jobManagers: 2 });
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  const read = (name: string) => Deno.readTextFileSync(`${flink.home}/${name}`);
  const remove = (name: string) => Deno.remove(`${flink.home}/${name}`);
  const status = async (): Promise<FlinkSnapshot> =>
    JSON.parse(await flink.masterd("status --json --wait 120"));
  const taskManager = async () =>
    (await readReports(zk, NAMESPACE, { signal: testTimeout() })).find(({ kind }) =>
      kind === "taskmanager"
    );
  const notified = (event: RegExp) => until(() => read("notified"), (text) => event.test(text));
  await flink.keepState();
  await flink.write("notified");
  await flink.write("conf/workers", "localhost");
  await flink.write("bin/notify", "#!/bin/sh", `cat >>'${flink.home}/notified'`);
  await flink.write("conf/config.yaml", read("conf/config.yaml"), "masterd.notify: notify");
  await flink.masterd("flink-daemon start taskmanager -D masterd.flink.unresponsive-timeout=1s");
  await flink.masterd("start-cluster");

  await test.step("a dropped TaskManager is replaced, but not while no leader answers", async () => {
    const { pid, resourceId } = (await taskManager())!;
    await until(
      () => flink.masterd("logs"),
      (text) => text.includes("the TaskManager has registered"),
      { intervalMs: 1000 },
    );
    await flink.write("deny");
    await remove(`registered/${resourceId}`);
    await sleep(3000);
    assert.equal((await taskManager())!.pid, pid);
    await remove("deny");
    const after = await until(taskManager, (now) => now!.restarts > 0);
    assert.match(after!.lastExit!, /^killed after 1 s without a registration/);
  });
  await test.step("a failed job is announced, and outlasts its leader until it is dismissed", async () => {
    const leader = (await status()).jobManagers.find(({ role }) => role === "leader")!;
    await flink.write(`failed-${leader.port}`);
    await notified(/"event":"verdict".*The service is degraded.*given up job broken/);
    await until(
      () => readFailedJobs(zk, NAMESPACE, { signal: testTimeout() }),
      ({ length }) => length > 0,
    );
    Deno.kill(leader.supervisor!.pid!, "SIGKILL");
    await notified(new RegExp(`"event":"leader".*"previousLeader":"${leader.name}"`));
    const { jobs, failedJobs } = await status();
    assert.deepEqual([jobs!.length, failedJobs!.map(({ name }) => name)], [1, ["broken"]]);
    assert.match(await flink.masterd("job dismiss other", 1), /No failed job/);
    await flink.masterd("job dismiss broken");
    assert.deepEqual((await status()).failedJobs, []);
    // The application of the later steps may use the same port.
    await remove(`failed-${leader.port}`);
  });
  await fullStep(
    test,
    "a report from before a reboot does not outlast the stop of its daemon",
    async () => {
      const reports = await readReports(zk, NAMESPACE, { signal: testTimeout() });
      const report = reports.find(({ kind }) => kind === "jobmanager")!;
      const stranger = {
        ...report,
        origin: { directories: "other", host: "other", masters: ["other:8081"] },
      };
      const pathOf = (name: string): string => `${NAMESPACE}/masterd-supervisors/${name}`;
      await flink.masterd("stop-cluster");
      // The session of this test stands for those that have not yet expired.
      for (const [name, value] of Object.entries({ ...reports, stranger })) {
        const node = { path: pathOf(name), data: encodeJson(value), acl: OPEN_ACL };
        await register(zk, node, testTimeout());
      }
      assert.match(await flink.masterd("start-cluster", 75), /belongs to another cluster/);
      // This fails if the daemon with the same name has removed it.
      await zk.delete(pathOf("stranger"), { signal: testTimeout() });
      await status();
      await flink.masterd("stop-cluster");
      assert.deepEqual(await readReports(zk, NAMESPACE, { signal: testTimeout() }), []);
      await flink.masterd("start-cluster");
    },
  );
  await test.step("stop-cluster finds a daemon that conf no longer lists", async () => {
    const { pid } = (await taskManager())!;
    await flink.write("conf/workers");
    assert.match(await flink.masterd("stop-cluster"), /Also stopping localhost-0/);
    assert.ok(!existsSync(`/proc/${pid}`));
  });
  await fullStep(
    test,
    "the end of an application is announced before its supervisors exit",
    async () => {
      await flink.write("conf/masters", `localhost:${flink.ports[0]}`);
      await flink.masterd("start-cluster --application");
      await flink.write("exit.new", "163");
      await Deno.rename(`${flink.home}/exit.new`, `${flink.home}/exit`);
      await notified(/"severity":"critical".*"finding":"application-ended"/);
      await until(
        () => readReports(zk, NAMESPACE, { signal: testTimeout() }),
        ({ length }) => length === 0,
      );
    },
  );
  await fullStep(test, "start-cluster keeps the failed application for job resume", async () => {
    assert.match(await flink.masterd("start-cluster", 1), /failed for good.*masterd job resume/);
    await flink.write("notified");
    assert.match(await flink.masterd("job resume"), /from \S.*\/chk-1/);
  });
  await fullStep(test, "a slow upgrade that goes well sends no warning", async () => {
    await notified(/"severity":"ok"/);
    await flink.write("notified");
    await flink.write("slow-savepoint");
    await Promise.all([
      flink.masterd("job upgrade"),
      notified(/service is down/).then(() => remove("slow-savepoint")),
    ]);
    await notified(/"severity":"ok"/);
    assert.doesNotMatch(read("notified"), /"severity":"(warning|critical)"|has ended/);
  });
  await fullStep(test, "an upgrade that leaves the job stopped is critical", async () => {
    await flink.write("silent-savepoint");
    await flink.masterd("job upgrade --timeout 3", 75);
    await notified(/"severity":"critical".*service is down/);
    assert.match(await flink.masterd("doctor", 1), /^The service is down.*\ncritical: /);
    await flink.write("exit.new", "0");
    await Deno.rename(`${flink.home}/exit.new`, `${flink.home}/exit`);
    await notified(/"severity":"critical".*"finding":"job-upgrade-unfinished"/);
  });
});
