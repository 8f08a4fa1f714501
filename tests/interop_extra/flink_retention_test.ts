import assert from "node:assert/strict";
import { globSync } from "node:fs";
import type { FlinkJob } from "../../src/flink/rest_api.ts";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { buildEndingJob } from "./flink_ending_job.ts";

Deno.test("status shows the checkpoint of a failed session job exactly if Flink has retained it", async () => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  const [jar, file] = [await buildEndingJob(cluster, "job"), `${cluster.shared}/runs`];
  await cluster.configure(QUICK_JVMS);
  await cluster.configure(() => "localhost:8081\n", "masters");
  const warning = /warning: (\S+): is missing, so a job of bin.flink run .* write (\w+)/;
  const [, key, value] = warning.exec(
    await cluster.masterd("start-cluster -D taskmanager.numberOfTaskSlots=3"),
  )!;
  const submit = () => cluster.run(`bin/flink run -d ${jar} ${file}`);
  const [name] = /[\w-]+\.jar/.exec(
    await cluster.run(`curl -sf -F jarfile=@${jar} localhost:8081/jars/upload && echo`),
  )!;
  const ids = [
    await cluster.run(
      `curl -sf -X POST localhost:8081/jars/${name}/run?programArg=${file} && echo`,
    ),
    await submit(),
    await cluster.configure([`${key}: ${value}`]).then(submit),
  ].map((text) => /[0-9a-f]{32}/.exec(text)![0]);
  const allJobs = (accepts: (job: FlinkJob) => unknown) =>
    until<FlinkJob[]>(
      async () => JSON.parse(await cluster.masterd("status --json || true")).jobs,
      (jobs) => jobs.filter(accepts).length === ids.length,
      { ...LIMITS, intervalMs: 3000 },
    );
  await allJobs(({ checkpoint }) => checkpoint);
  await Deno.writeTextFile(`${file}.fail`, "");
  const jobs = await allJobs(({ state, exception }) => state === "FAILED" && exception);
  const shown = ids.map((id) => jobs.find((job) => job.id === id)!.checkpoint);
  assert.deepEqual(shown.map(Boolean), [true, false, true]);
  const stored = await until(
    () => globSync(`${cluster.shared}/checkpoints/*/chk-*/_metadata`),
    ({ length }) => length === 2,
  );
  assert.deepEqual(
    stored.map((path) => `file:${path}`).sort(),
    shown.filter(Boolean).map((path) => `${path}/_metadata`).sort(),
  );
});
