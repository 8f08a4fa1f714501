import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { endedNow, mergedEnd, newApplication } from "../../../../src/flink/application.ts";
import type { FlinkInstallation } from "../../../../src/flink/installation.ts";
import { optionValues } from "../../../../src/flink/job/arguments.ts";
import { ApplicationHosts, readJarFile } from "../../../../src/flink/job/hosts.ts";
import { replacedJar } from "../../../../src/flink/job/jars.ts";
import { addedSettings, RETENTION } from "../../../../src/flink/settings.ts";
import { localHost } from "../../../../src/hosts/host.ts";
import { sshSettings } from "../../../../src/hosts/ssh.ts";
import { flinkWith } from "../installation.ts";

function hostsOf(flink: FlinkInstallation): ApplicationHosts {
  return new ApplicationHosts(flink, {
    daemons: [{ kind: "jobmanager", host: localHost("localhost"), instance: 8081 }],
    ssh: sshSettings([], {}),
    output: { print() {}, printError() {}, progress() {} },
    signal: new AbortController().signal,
  });
}

Deno.test("jars are staged without effect, installed, and put back", async () => {
  await using flink = await flinkWith([]);
  const hosts = hostsOf(flink);
  for (
    const name of [
      "lib/flink-csv-1.20.5",
      "lib/flink-kafka-3.4",
      "usrlib/my job-1",
      "named",
      "my job-2",
    ]
  ) {
    await flink.write(`${name}.jar`, name);
  }
  const from = await hosts.program(["--jars", `local://${flink.homeDir}/named.jar,s3://a/b.jar`]);
  assert.deepEqual(Object.keys(from.jars), [
    "lib/flink-kafka-3.4.jar",
    "usrlib/my job-1.jar",
    `${flink.homeDir}/named.jar`,
  ]);
  const jar = await readJarFile(`${flink.homeDir}/my job-2.jar`);
  const to = await hosts.program(from.arguments, jar);
  await hosts.stage({ from, to }, jar);
  await hosts.requireJars(from);
  await hosts.install(to, from);
  await assert.rejects(hosts.requireJars(from), /\(usrlib\/my job-1.jar differs\)/);
  await hosts.install(from, to);
  await hosts.requireJars(from);
  await flink.write("my job-2.jar", "truncated");
  await assert.rejects(hosts.stage({ from, to }, jar), /incomplete/);
  await hosts.keepCopies(from);
  assert.equal(readdirSync(`${flink.homeDir}/masterd-jars`).length, 3);
});

Deno.test("a jar that the operator has exchanged is put back from its copy", async () => {
  await using flink = await flinkWith([]);
  const hosts = hostsOf(flink);
  await flink.write("lib/one.jar", "1");
  const from = await hosts.program([]);
  await hosts.keepCopies(from);
  await Deno.remove(`${flink.homeDir}/lib/one.jar`);
  await flink.write("lib/two.jar", "2");
  const to = await hosts.program([]);
  await hosts.stage({ from, to });
  await hosts.install(from, to);
  await hosts.requireJars(from);
});

Deno.test("replacedJar() does not guess among several jars", () => {
  assert.equal(replacedJar("new.jar", { "lib/a.jar": "" }), "lib/a.jar");
  assert.throws(
    () => replacedJar("new.jar", { "lib/a.jar": "", "lib/b.jar": "" }),
    /Give new.jar the name/,
  );
});

Deno.test("optionValues() ends at the arguments of the job", () => {
  assert.deepEqual(
    optionValues(["-Da=b", "-n", "-j", "Job", "-s", "/a", "--own", "-s", "/b"], "fromSavepoint"),
    ["/a"],
  );
});

Deno.test("in local storage, the complete checkpoint or savepoint with the highest number is the newest", async () => {
  await using flink = await flinkWith([
    "state.checkpoints.dir: file://HOME/c",
    "state.savepoints.dir: HOME/s",
  ]);
  const application = newApplication({ arguments: [] });
  const { jobId } = application;
  await flink.write(`c/${jobId}/chk-99/part`);
  for (
    const [name, number] of [[`c/${jobId}/chk-9`, 9], [`s/savepoint-${jobId.slice(0, 6)}-a`, 10], [
      `c/${jobId}/chk-11`,
      11,
    ]] as const
  ) {
    await flink.write(`${name}/_metadata`, "\0".repeat(15) + String.fromCharCode(number));
    assert.deepEqual((await hostsOf(flink).traces(application)).newest, {
      path: `file:${flink.homeDir}/${name}`,
      number,
    });
  }
});

Deno.test("requireState() refuses a local path without metadata", async () => {
  await using flink = await flinkWith([]);
  const [hosts, path] = [hostsOf(flink), `${flink.homeDir}/my state`];
  await assert.rejects(hosts.requireState(path), /my state on host localhost: .*not a savepoint/);
  await flink.write("my state/_metadata");
  for (const url of [`file:${path}`, `${path}/_metadata`, "s3://a/b"]) {
    await hosts.requireState(url);
  }
});

Deno.test("for other storage, the logs show the last checkpoint, or that there was none", async () => {
  await using flink = await flinkWith(["execution.checkpointing.dir: hdfs:///c/"]);
  const application = newApplication({ arguments: [] });
  const { jobId } = application;
  const tracesOf = async (...messages: string[]) => {
    await flink.write(
      "log/flink-supervised-a-standalonejob-0-a.log",
      ...messages.map((text) => `2026-01-02 03:04:05,678 INFO  a.B [] - ${text}`),
    );
    return await hostsOf(flink).traces(application);
  };
  assert.equal((await tracesOf("Completed checkpoint 1 for job 1234")).lastNumber, undefined);
  assert.equal((await tracesOf(jobId)).lastNumber, 0);
  const log = [
    `Reset the checkpoint ID of job ${jobId} to 6.`,
    `Completed checkpoint 7 for job ${jobId} (1 bytes)`,
    `Triggering checkpoint 8 (type=SavepointType{}) @ 1 for job ${jobId}.`,
    `Completed checkpoint 8 for job ${jobId} (1 bytes)`,
  ];
  assert.deepEqual(
    await tracesOf(
      ...log,
      "Application failed unexpectedly:\na.BException: outer\n\tat a\nCaused by: java.io.IOException: down",
      `Job ${jobId} reached terminal state FAILED.\na.FlinkException: Job recovery is not needed.`,
    ),
    {
      newest: { path: `hdfs:///c/${jobId}/chk-7`, number: 7 },
      firstNumber: 6,
      lastNumber: 8,
      hasFinished: false,
      exception: "IOException: down",
    },
  );
  assert.equal(
    (await tracesOf(...log, `Job ${jobId} reached terminal state FINISHED.`)).newest,
    undefined,
  );
});

Deno.test("mergedEnd() keeps what the last leader knows, in either order", () => {
  const standby = { ...endedNow("ended"), restorePoint: { path: "/chk-2", number: 2 } };
  const leader = {
    ...standby,
    outcome: "failed",
    exception: "a bug",
    restorePoint: { path: "/chk-9", number: 9 },
  } as const;
  assert.deepEqual([mergedEnd(standby, leader), mergedEnd(leader, standby)], [leader, leader]);
});

Deno.test("checkpoints are retained unless the operator has set the key", async () => {
  const retention = (flink: FlinkInstallation) =>
    (["application", "session"] as const).flatMap((mode) => addedSettings(flink, mode))
      .filter(({ key }) => key === RETENTION.key).map(({ value }) => value);
  await using flink = await flinkWith([]);
  assert.deepEqual(retention(flink), ["RETAIN_ON_CANCELLATION", "DELETE_ON_CANCELLATION"]);
  await using own = await flinkWith([`${RETENTION.key}: NO_EXTERNALIZED_CHECKPOINTS`]);
  assert.deepEqual(retention(own), []);
});
