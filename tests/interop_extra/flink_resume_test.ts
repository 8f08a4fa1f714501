import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { installEndingJob, installRemoteStorage } from "./flink_ending_job.ts";

Deno.test("an application with remote checkpoints never goes back beyond its last one", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  const { shared, hosts } = cluster;
  const file = `${shared}/runs`;
  const job = `--job-classname EndingJob ${file}`;
  await installEndingJob(cluster);
  await installRemoteStorage(cluster);
  await cluster.configure((text) =>
    text.replace("checkpointing.dir: file:", "checkpointing.dir: remote:")
  );
  await cluster.configure([
    ...QUICK_JVMS,
    "state.changelog.enabled: true",
    "state.changelog.storage: filesystem",
    `state.changelog.dstl.dfs.base-path: file://${shared}/changelog`,
  ]);
  // The first host has ZooKeeper, so the second one must lead when a host is lost.
  const setMasters = (...names: string[]) =>
    cluster.configure(() => `${names.join("\n")}\n`, "masters");
  await setMasters("host2:8082");
  await cluster.masterd(`start-cluster --wait=300 --application -- ${job}`);
  const firstRecords = () =>
    [...Deno.readTextFileSync(file).matchAll(/ (\d+)\n/g)].map(([, first]) => Number(first));

  await test.step("an upgrade that cannot work is refused, and the job continues", async () => {
    await cluster.settled();
    const refuses = async (args: string, cause: RegExp) =>
      assert.match(await cluster.masterd(`job upgrade ${args}`, { code: 1 }), cause);
    await refuses("", /Set state.changelog.enabled to false.*Nothing was changed/);
    await cluster.configure((text) =>
      text.replace("changelog.enabled: true", "changelog.enabled: false")
    );
    await refuses(`-- --job-classname Job ${file}`, /main class Job\. Nothing was changed/);
    await cluster.run("head -c 1000 lib/ending-job.jar >/tmp/ending-job.jar");
    await refuses("--jar /tmp/ending-job.jar", /is incomplete\. Nothing was changed/);
    assert.deepEqual(firstRecords(), [0]);
  });
  await test.step("an upgrade that lacks slots goes back, also to the former settings", async () => {
    const setParallelism = (number: number) =>
      cluster.configure((text) => text.replace(/^( +default:) \d$/m, `$1 ${number}`));
    await setParallelism(2);
    await cluster.settled();
    assert.match(
      // One of its two tasks runs, and must not write to the same file.
      await cluster.masterd(`job upgrade --timeout 120 -- ${job}.other`, {
        code: 1,
      }),
      /previous job runs again.*slots are missing/,
    );
    await until(firstRecords, (records) => records.at(-1)! > 0, LIMITS);
    await setParallelism(1);
  });
  await test.step("it is upgraded, loses its leader's host, fails, and is resumed", async () => {
    await cluster.resumesAfter(() => cluster.masterd(`job upgrade -- ${job} fixed-delay`));
    await setMasters("host1:8081", "host2:8082");
    await cluster.masterd("start-cluster --wait=300");
    const { application, leader } = await cluster.settled();
    assert.match(leader!.address, /:8082$/);
    const upgraded = firstRecords().at(-1)!;
    await hosts[1]!.kill();
    await setMasters("host1:8081");
    // The job fails at its first record, so the next leader completes no checkpoint.
    await Deno.writeTextFile(`${file}.fail`, "");
    await until(
      () => cluster.hosts[0]!.processes(),
      (all) => ![...all.values()].join().includes("masterd"),
      LIMITS,
    );
    await Deno.remove(`${file}.fail`);
    const before = firstRecords();
    const retained = globSync(`${shared}/checkpoints/${application!.jobId}/chk-*/_metadata`).map(
      dirname,
    );

    const text = await cluster.masterd("job resume");
    const [, path] = /from remote:(?:\/\/)?(\S+), .* This state is [\d.]+ s old/.exec(text) ?? [];
    assert.ok(retained.includes(path!), text);
    const after = await until(firstRecords, ({ length }) => length > before.length, LIMITS);
    console.log(`runs have started with the records ${after.join(", ")}`);
    assert.ok(before.at(-1)! > upgraded);
    assert.equal(
      after[before.length],
      before.at(-1),
      "it continues where Flink's own recovery did",
    );
  });
});
