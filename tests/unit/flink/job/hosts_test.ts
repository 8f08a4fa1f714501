import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { endedNow, mergedEnd } from "../../../../src/flink/application.ts";
import type { FlinkInstallation } from "../../../../src/flink/installation.ts";
import { optionValues } from "../../../../src/flink/job/arguments.ts";
import { readJarFile } from "../../../../src/flink/job/hosts.ts";
import { replacedJar } from "../../../../src/flink/job/jars.ts";
import { addedSettings, RETENTION } from "../../../../src/flink/settings.ts";
import { flinkWith, hostsOf } from "../installation.ts";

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
  const copies = () => readdirSync(`${flink.homeDir}/masterd-jars`).length;
  await hosts.keepCopies(from);
  await hosts.keepCopies(from, to);
  assert.equal(copies(), 4);
  await hosts.keepCopies(from, { arguments: [], jars: { "lib/later.jar": "0".repeat(16) } });
  assert.equal(copies(), 3);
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

Deno.test("requireState() refuses a local path without metadata", async () => {
  await using flink = await flinkWith([]);
  const [hosts, path] = [hostsOf(flink), `${flink.homeDir}/my state`];
  await assert.rejects(hosts.requireState(path), /my state on host localhost: .*not a savepoint/);
  await flink.write("my state/_metadata");
  for (const url of [`file:${path}`, `${path}/_metadata`, "s3://a/b"]) {
    await hosts.requireState(url);
  }
});

Deno.test("checkStaged() refuses a damaged jar, and one without the main class", async () => {
  await using flink = await flinkWith([]);
  const hosts = hostsOf(flink);
  const archive = (name: string) => `PK\x03\x04\0${name}.class PK\x05\x06`;
  await flink.write("lib/job.jar", archive("a/Job"));
  const check = async (content: string, name: string, previous = "a.Job") => {
    await flink.write("job.jar", content);
    const jar = await readJarFile(`${flink.homeDir}/job.jar`);
    const change = {
      from: await hosts.program(["-j", previous]),
      to: await hosts.program(["-j", name], jar),
    };
    await hosts.stage(change, jar);
    await hosts.checkStaged(change);
  };
  await check(archive("b/Job$Main"), "b.Job$Main");
  await assert.rejects(check("<html>Not found", "a.Job"), /lib\/job.jar is not a jar/);
  await assert.rejects(check(archive("b/Job"), "a.Job"), /main class a.Job/);
  await assert.rejects(check(archive("b/Job"), "Job"), /main class Job/);
  await check(archive("b/Library"), "elsewhere.Job", "elsewhere.Job");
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
