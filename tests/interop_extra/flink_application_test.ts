import assert from "node:assert/strict";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { installEndingJob } from "./flink_ending_job.ts";

Deno.test("masterd runs an application on three hosts", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  await installEndingJob(cluster);
  await cluster.configure(QUICK_JVMS);
  const file = `${cluster.shared}/runs`;
  const job = `--job-classname EndingJob ${file}`;
  const runs = () => Deno.readTextFileSync(file);
  const allPids = () => [...cluster.pids("jobmanager"), ...cluster.pids("taskmanager")];
  const supervisors = () =>
    cluster.hosts.flatMap((host) => [...host.processes()])
      .filter(([, words]) => /^\/opt\/masterd \w+manager /.test(words)).map(([pid]) => pid);
  const start = async () => {
    await cluster.run(`rm -f ${file}.* && : >${file}`);
    await cluster.masterd(`start-cluster --application -- ${job}`);
    const status = await cluster.settled();
    assert.match(runs(), /^\d+ 0\n$/);
    return status;
  };
  const ends = async (finding: RegExp, cause: () => Promise<unknown>) => {
    const before = runs();
    await cause();
    await until(() => [...supervisors(), ...allPids()], ({ length }) => length === 0, LIMITS);
    assert.match(await cluster.masterd("doctor", { code: 1 }), finding);
    assert.equal(runs(), before);
  };

  await test.step("one that Flink's scripts have started is left alone, and can be taken over", async () => {
    // Only a login shell has the JAVA_HOME of a Java that Flink supports.
    await cluster.run(
      `: >${file}; bin/standalone-job.sh start -D rest.port=8081 ${job} && ssh host3 bash -l /opt/flink/bin/taskmanager.sh start`,
    );
    await until(
      () => cluster.run(`ls ${cluster.shared}/checkpoints/*/chk-[2-9]*/_metadata`),
      Boolean,
      LIMITS,
    );
    const before = allPids();
    assert.match(
      await cluster.masterd("rolling-restart --force", { code: 1 }),
      /Nothing was changed/,
    );
    assert.match(
      await cluster.masterd("start-cluster", { code: 1 }),
      /Run masterd stop-cluster first/,
    );
    assert.deepEqual(cluster.pids("jobmanager").filter((pid) => before.includes(pid)).length, 1);
    await cluster.masterd("stop-cluster");
    assert.deepEqual(allPids(), []);
    const [, id] = /unfinished job (\w+)/.exec(
      await cluster.masterd(`start-cluster --application -- ${job}`, { code: 1 }),
    )!;
    await cluster.masterd(`start-cluster --application -- --job-id ${id} ${job}`);
    assert.equal((await cluster.settled()).jobs!.length, 1);
    await until(runs, (text) => /^\d+ [1-9]/m.test(text), LIMITS);
  });
  await test.step("stop-cluster keeps the TaskManagers if it cannot stop the leader", async () => {
    const { leader } = await cluster.settled();
    if (!leader!.address.includes("host2")) await cluster.masterd("switchover");
    await cluster.run("ssh host2 'mv /opt/masterd /opt/masterd.new && cp /bin/false /opt/masterd'");
    assert.match(await cluster.masterd("stop-cluster", { code: 1 }), /host2:8082 may still run/);
    assert.equal(cluster.pids("taskmanager").length, 1);
    await cluster.run("ssh host2 mv /opt/masterd.new /opt/masterd");
    await cluster.masterd("start-cluster");
  });
  await test.step("a cancelled job ends the cluster", async () => {
    const { jobs } = await cluster.settled();
    // The client may not get the answer of a JobManager that exits.
    await ends(
      /^The service has been down .*\ncritical: .* was cancelled at/,
      () => cluster.run(`timeout 60 bin/flink cancel ${jobs![0]!.id} || true`),
    );
  });
  await test.step("the job survives three kills of the leader", async () => {
    await start();
    for (let kill = 1; kill <= 3; kill++) {
      const timeMs = await cluster.resumesAfter((status) =>
        cluster.signalLeader(status, "SIGKILL")
      );
      console.log(`kill ${kill}: the job resumed after ${timeMs} ms`);
    }
  });
  await test.step("the job survives a rolling restart", async () => {
    await cluster.settled();
    const before = allPids();
    await cluster.resumesAfter(() => cluster.masterd("rolling-restart"));
    assert.equal(allPids().filter((pid) => !before.includes(pid)).length, 3);
  });
  await test.step("a finished job ends the cluster", async () => {
    await ends(
      /^The service has ended.*\nwarning: .* its job finished at/,
      () => Deno.writeTextFile(`${file}.finish`, ""),
    );
  });
  await test.step("a job that has failed for good does not run again, even if no supervisor has seen its end", async () => {
    await start();
    await ends(
      /^The service has been down .*\ncritical: .* its job failed for good at/,
      async () => {
        const frozen = supervisors();
        for (const pid of frozen) Deno.kill(pid, "SIGSTOP");
        await Deno.writeTextFile(`${file}.fail`, "");
        await until(() => cluster.pids("jobmanager").length, (count) => count < 2, LIMITS);
        for (const pid of frozen) Deno.kill(pid, "SIGKILL");
        await until(allPids, ({ length }) => length === 0, LIMITS);
        await Deno.remove(`${file}.fail`);
        assert.doesNotMatch(await cluster.masterd("doctor", { code: 1 }), /has ended/);
        // What the units do after a reboot.
        for (const kind of ["taskmanager", "jobmanager"]) {
          await cluster.masterd(`flink-daemon start ${kind} --host host1 --instance 8081`);
        }
      },
    );
  });
  await test.step("a shutdown through the REST API ends the cluster, and no job is left for the next one", async () => {
    const { leader } = await start();
    await cluster.run(`curl -sf -X DELETE ${leader!.address}/cluster`);
    await until(supervisors, ({ length }) => length === 0, LIMITS);
    const refusal = await cluster.masterd("start-cluster", { code: 1 });
    await cluster.masterd(/job dismiss \w+/.exec(refusal)![0]);
    assert.match(await cluster.masterd("start-cluster"), /service is up .* 0 running jobs/);
  });
});
