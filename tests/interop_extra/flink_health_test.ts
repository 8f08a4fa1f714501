import assert from "node:assert/strict";
import type { Finding } from "../../src/diagnosis/rules/finding.ts";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { samples } from "../support/prometheus_text.ts";
import { until } from "../support/until.ts";
import { ENDLESS_RESTARTS, FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";

const STATUS_PORTS = ["host1:9081", "host2:9081"];

Deno.test("status, doctor and the status port give the same findings", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  await cluster.configure([...QUICK_JVMS, ...ENDLESS_RESTARTS, "masterd.flink.status-port: 9081"]);
  const get = (address: string, path: string, options = "-f") =>
    cluster.run(`curl -sS ${options} http://${address}${path}`);
  const codes = (path: string) =>
    Promise.all(
      STATUS_PORTS.map(async (address) =>
        Number(await get(address, path, "-o /dev/null -w '%{http_code}\\n'"))
      ),
    );
  const views = async () => {
    const named = (json: string) =>
      JSON.parse(json).findings.map(({ name, severity }: Finding) => `${name} ${severity}`)
        .sort() as string[];
    const [status, doctor, page, ...metrics] = await Promise.all([
      cluster.masterd("status --json || true"),
      cluster.masterd("doctor --json 2>/dev/null || true"),
      get(STATUS_PORTS[0]!, "/api/v1/status"),
      ...STATUS_PORTS.map((address) => get(address, "/metrics")),
    ]);
    const measured = metrics.map((text) =>
      [...samples(text).keys()].flatMap((key) =>
        /^masterd_finding\{name="(.*)",severity="(.*)"/.exec(key)?.slice(1).join(" ") ?? []
      ).sort()
    );
    return {
      names: [...[status, doctor, page].map(named), ...measured],
      findings: JSON.parse(doctor).findings as Finding[],
    };
  };
  /** Waits until all views have the same findings, among them this one. */
  const allReport = async (name: string, sentence: RegExp) => {
    const isIt = (finding: Finding) => finding.name === name && sentence.test(finding.sentence);
    const { findings } = await until(
      views,
      ({ names, findings }) => findings.some(isIt) && new Set(names.map(String)).size === 1,
      LIMITS,
    );
    console.log(`${name}: ${findings.find(isIt)!.sentence}`);
    if (name !== "well") await cluster.masterd("doctor", { code: 1 });
    return findings;
  };
  const isWell = () => allReport("well", /healthy/);
  /** During the first run of a JobManager, the advice about the firewall is correct. */
  const allJobManagersExited = () =>
    until(
      async (): Promise<FlinkSnapshot> =>
        JSON.parse(await cluster.masterd("status --json || true")),
      ({ jobManagers }) => jobManagers.every(({ supervisor }) => supervisor?.lastExit),
      LIMITS,
    );
  const cancel = (job: string) => cluster.run(`bin/flink cancel ${job}`);
  /** Returns the function that reverts the change. */
  const replace = async (old: string, text: string) => {
    await cluster.configure((file) => file.replace(old, text));
    return () => cluster.configure((file) => file.replace(text, old));
  };
  const sharedStorage = `file://${cluster.shared}/ha`;

  const crashes = [
    [
      "jobmanagers",
      "too little memory",
      "size: 1600m",
      "size: 16m",
      /IllegalConfigurationException: .*[Mm]emory/,
    ],
    [
      "jobmanagers",
      "HDFS without Hadoop",
      sharedStorage,
      "hdfs://host1/ha",
      /Hadoop is not in the classpath/,
    ],
    [
      "taskmanagers",
      "a bad JVM option",
      "opts.taskmanager:",
      "opts.taskmanager: -XX:+UseG1GC",
      /Multiple garbage collectors/,
    ],
  ] as const;
  for (const [kind, title, old, wrong, cause] of crashes) {
    await test.step(`${title} ends start-cluster with the cause`, async () => {
      const revert = await replace(old, wrong);
      const startMs = performance.now();
      const text = await cluster.masterd("start-cluster --wait=600", { code: 75 });
      console.log(`start-cluster failed after ${Math.round(performance.now() - startMs)} ms`);
      assert.match(text, cause);
      if (kind === "jobmanagers") await allJobManagersExited();
      const findings = await allReport(`${kind}-crashing`, cause);
      if (kind === "jobmanagers") assert.doesNotMatch(JSON.stringify(findings), /firewall/);
      await revert();
      if (kind === "jobmanagers") await cluster.masterd("stop-cluster");
    });
  }
  await test.step("after the fix, a start makes the cluster healthy", async () => {
    await cluster.masterd("start-cluster");
    await isWell();
    assert.deepEqual(await codes("/live"), [200, 200]);
    assert.deepEqual(await codes("/ready"), [200, 200]);
    const leads = (await cluster.masterd("leader")).includes("host1") ? [200, 503] : [503, 200];
    assert.deepEqual(await codes("/leader"), leads);
  });
  await test.step("a job that has failed", async () => {
    await cluster.submit({ options: "-Drestart-strategy.type=none", runsFile: "/missing/runs" });
    await allReport("jobs-failed", /counting \(FileNotFoundException: \/missing\/runs/);
  });
  await test.step("a job that keeps restarting", async () => {
    const job = await cluster.submit({ runsFile: "/missing/runs" });
    await allReport("jobs-restarting", /FileNotFoundException/);
    await cancel(job);
  });
  await test.step("a job without a slot", async () => {
    const job = await cluster.submit({ options: "-p 2" });
    await allReport("jobs-not-running", /1 of 2 tasks/);
    await cancel(job);
  });
  await test.step("checkpoints that keep failing", async () => {
    const job = await cluster.submit({
      options: "-Dexecution.checkpointing.tolerable-failed-checkpoints=100000",
    });
    await isWell();
    const directory = `${cluster.shared}/checkpoints/${job}`;
    await cluster.run(
      `until rm -rf ${directory} && touch ${directory} && [[ -f ${directory} ]]; do :; done`,
    );
    await allReport("checkpoints-failing", /job counting \(.+\)/);
    await Deno.remove(directory);
    await isWell();
    await cancel(job);
  });
  await test.step("a frozen standby", async () => {
    const port = (await cluster.masterd("leader")).includes("8081") ? 8082 : 8081;
    const [pid] = cluster.pids("jobmanager", new RegExp(`bind-port=${port}`));
    Deno.kill(pid!, "SIGSTOP");
    await allReport("jobmanagers-unreachable", new RegExp(`:${port}`));
    Deno.kill(pid!, "SIGCONT");
    await isWell();
  });
  await test.step("the supervisors report again after Flink has deleted its nodes", async () => {
    const before = cluster.pids("jobmanager");
    await cluster.run(`curl -fsS -X DELETE "$(/opt/masterd leader)/cluster"`);
    await until(
      () => cluster.pids("jobmanager"),
      (pids) => before.some((pid) => !pids.includes(pid)),
      LIMITS,
    );
    const { jobManagers, taskManagers } = JSON.parse(
      await cluster.masterd("status --json --wait 300"),
    );
    for (const { supervisor } of [...jobManagers, ...taskManagers]) assert.ok(supervisor.pid);
  });
  await test.step("a host without its TaskManager", async () => {
    await cluster.run(
      "ssh host3 /opt/masterd flink-daemon stop-all taskmanager --flink /opt/flink",
    );
    await allReport("taskmanagers-missing", /lists 1 TaskManager, but the cluster has 0/);
    await cluster.masterd("stop-cluster");
  });
  await test.step("a local storageDir, before and after the standby crashes on it", async () => {
    await replace(sharedStorage, "file:///home/ha");
    assert.match(await cluster.masterd("start-cluster --wait=600", { code: 75 }), /do not share/);
    await cluster.submit();
    await allReport(
      "storage-not-shared",
      /host1:8081 and host2:8082 do not share high-availability.storageDir/,
    );
    assert.deepEqual(await codes("/ready"), await codes("/leader"));
    cluster.signalLeader(
      JSON.parse(await cluster.masterd("status --json", { code: 1 })),
      "SIGKILL",
    );
    await allReport("recovery-failed", /FileNotFoundException: \/home\/ha/);
  });
  await test.step("no ZooKeeper", async () => {
    await cluster.run("bin/zookeeper.sh stop");
    await until(
      views,
      ({ names }) => names.every((list) => list.includes("no-quorum critical")),
      LIMITS,
    );
    assert.deepEqual(await codes("/leader"), [503, 503]);
    assert.deepEqual(await codes("/live"), [200, 200]);
  });
});
