import assert from "node:assert/strict";
import { success } from "../support/hosts/namespaces.ts";
import { until } from "../support/until.ts";
import { required } from "./crashes.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { installEndingJob } from "./flink_ending_job.ts";

Deno.test("an application moves to the next major version of Flink only through a savepoint", async () => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  await installEndingJob(cluster);
  await cluster.configure(QUICK_JVMS);
  await cluster.configure(() => "localhost:8081\n", "masters");
  const install = (variable: string) =>
    success([
      "sh",
      "-c",
      'cd "$0" && rm -r bin lib/flink-* lib/log4j-* && cp -r "$1/bin" . && cp -rs "$1/lib" .',
      cluster.hosts[0]!.path("/opt/flink"),
      required(variable),
    ]);
  await cluster.masterd(
    `start-cluster --application -- --job-classname EndingJob ${cluster.shared}/runs`,
  );
  const { id } = (await cluster.settled()).jobs![0]!;
  await install("MASTERD_NEXT_FLINK_HOME");
  for (const command of ["start-cluster", "rolling-restart --force", "job upgrade", "doctor"]) {
    assert.match(
      await cluster.masterd(command, { code: 1 }),
      new RegExp(`${id}[^]*--savepointPath`),
    );
  }
  // The advice of the finding jobs-of-other-version.
  await install("MASTERD_FLINK_HOME");
  await cluster.resumesAfter(async () => {
    const text = await cluster.run(
      `bin/flink stop --savepointPath ${cluster.shared}/elsewhere ${id}`,
    );
    await until(() => cluster.pids("taskmanager"), ({ length }) => length === 0, LIMITS);
    await install("MASTERD_NEXT_FLINK_HOME");
    assert.match(await cluster.masterd("job resume", { code: 1 }), /name it with --from/);
    await cluster.masterd(`job resume --from ${/Path: (\S+)/.exec(text)![1]}`);
  });
});
