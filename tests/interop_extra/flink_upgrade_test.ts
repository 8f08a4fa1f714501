import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { buildEndingJob, installEndingJob } from "./flink_ending_job.ts";

const JAR = "/opt/flink/lib/ending-job.jar";
const SLOW = { ...LIMITS, intervalMs: 3000 };

Deno.test("an application on three hosts keeps its state", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  const { shared, hosts } = cluster;
  const file = `${shared}/runs`;
  await installEndingJob(cluster);
  await cluster.configure(QUICK_JVMS);
  // With one more field, it cannot read the job graph of the first version.
  const second = await buildEndingJob(
    cluster,
    "second",
    (source) =>
      source.replace("String path;", "String path; long added;").replace('"ending"', '"second"'),
  );
  await cluster.masterd(
    `start-cluster --wait=300 --application -- --job-classname EndingJob ${file}`,
  );

  const status = async () => JSON.parse(await cluster.masterd("status --json || true"));
  const firstRecords = () =>
    [...Deno.readTextFileSync(file).matchAll(/ (\d+)\n/g)].map(([, first]) => Number(first));
  const continues = (name: string, act: () => Promise<unknown>) =>
    test.step(name, async () => {
      await cluster.resumesAfter(act);
      console.log(`runs have started with the records ${firstRecords().join(", ")}`);
    });
  /** Signals the command as soon as it announces a step. */
  const interrupt = async (args: string, step: string, signal: "INT" | "KILL") => {
    const text = await cluster.run(
      `: >/tmp/out; /opt/masterd job upgrade ${args} &>/tmp/out & ` +
        `until grep -q '${step}' /tmp/out || ! kill -0 $!; do sleep 0.05; done; ` +
        `${
          signal === "KILL" ? "sleep 1;" : ""
        } kill -${signal} $!; wait $!; echo "code $?"; cat /tmp/out`,
    );
    assert.match(text, signal === "INT" ? /^code 130[^]*repeat the command/ : /^code 137/);
  };
  const assertJars = async (expected: string) => {
    for (const host of hosts) {
      assert.deepEqual(await Deno.readFile(host.path(JAR)), await Deno.readFile(expected));
    }
  };

  await test.step("a replaced jar is a finding, and prevents restarts", async () => {
    await cluster.settled();
    await cluster.run(`ssh host2 'cp ${second} ${JAR}.new && mv ${JAR}.new ${JAR}'`);
    for (const command of ["rolling-restart --force", "switchover", "start-cluster"]) {
      assert.match(
        await cluster.masterd(command, { code: 1 }),
        /host2 \(lib\/ending-job.jar differs/,
      );
    }
    await until(status, ({ verdict }) => verdict.name === "jars-differ", SLOW);
  });
  await test.step("the old job continues if staging or the savepoint fails", async () => {
    const upgrade = () => cluster.masterd(`job upgrade --jar ${second}`, { code: 1 });
    const before = cluster.pids("taskmanager");
    await cluster.run("ssh host3 'cd /opt/flink && rm -r masterd-jars && touch masterd-jars'");
    assert.match(await upgrade(), /Cannot stage the jar on host host3.*Nothing was changed/);
    await cluster.run(
      `ssh host3 rm /opt/flink/masterd-jars && touch ${shared}/ha/masterd-savepoints`,
    );
    assert.match(await upgrade(), /savepoint has failed, and the old job continues/);
    await Deno.remove(`${shared}/ha/masterd-savepoints`);
    assert.deepEqual(cluster.pids("taskmanager"), before);
  });
  await continues(
    "an upgrade to a new jar is interrupted at each step, and completed on another host",
    async () => {
      const args = `--jar ${second}`;
      await interrupt(args, "^Staging", "INT");
      await interrupt(args, "^Stopping job", "KILL");
      await interrupt(args, "^Installing the new", "INT");
      await interrupt(args, "^Starting the new", "KILL");
      // The advice of the finding job-upgrade-unfinished. Only a login shell has the hosts' JAVA_HOME.
      assert.match(
        await cluster.run(`ssh host2 "bash -lc '/opt/masterd job upgrade --flink /opt/flink'"`),
        /^Continuing[^]*was upgraded/,
      );
      await assertJars(second);
      assert.equal((await status()).jobs[0].name, "second");
    },
  );
  await continues("an upgrade to new arguments", async () => {
    await cluster.masterd(`job upgrade -- --job-classname EndingJob ${file} exponential-delay`);
    assert.equal(cluster.pids("jobmanager", /exponential-delay/).length, 2);
  });
  await continues(
    "an upgrade to a jar whose tasks fail goes back, also if that is interrupted",
    async () => {
      const broken = await buildEndingJob(cluster, "broken", (source) =>
        source.replace(
          "String path;",
          'String path; Object readResolve() { if (Thread.currentThread().getName().startsWith("Source")) throw new IllegalStateException("a bug"); return this; }',
        ));
      const args = `--jar ${broken}`;
      await interrupt(args, "^Installing the previous", "INT");
      await interrupt(args, "^Starting the previous", "INT");
      assert.match(
        await cluster.masterd(`job upgrade ${args}`, { code: 1 }),
        /may repeat[^]*previous job runs again.*a bug/,
      );
      await assertJars(second);
    },
  );
  await continues("a failed application is resumed from its last checkpoint", async () => {
    await Deno.writeTextFile(`${file}.fail`, "");
    const { verdict, application } = await until(
      status,
      (now) => now.application.end?.exception,
      SLOW,
    );
    assert.match(verdict.sentence, /asked to fail.*masterd job resume.*chk-\d+/);
    await Deno.remove(`${file}.fail`);
    assert.match(
      await cluster.masterd("job resume"),
      new RegExp(`from ${application.end.restorePoint.path},`),
    );
  });
  await continues("the state survives an exception of the main method in a failover", async () => {
    await Deno.writeTextFile(`${file}.outage`, "");
    cluster.signalLeader(await status(), "SIGKILL");
    await until(() => !existsSync(`${file}.outage`), Boolean, LIMITS);
    // Flink 2.3 usually cancels the job, and Flink 1.20 keeps it.
    const { application, verdict } = await until(
      status,
      (now) => now.application.end?.exception || now.isWell,
      SLOW,
    );
    console.log(verdict.sentence);
    if (!application.end) return;
    assert.match(verdict.sentence, /the catalog is down/);
    await cluster.masterd("job resume");
  });
  await continues("an upgrade to a main method that fails goes back", async () => {
    const text = await cluster.masterd("job upgrade --timeout 400 -- --job-classname EndingJob", {
      code: 1,
    });
    assert.match(text, /previous job runs again.*ArrayIndexOutOfBounds/);
  });
});

Deno.test("an upgrade does not inherit the permission to drop state", async () => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  await installEndingJob(cluster);
  await cluster.configure(QUICK_JVMS);
  const renamed = await buildEndingJob(
    cluster,
    "renamed",
    (source) => source.replace("50_000)", '50_000).uid("renamed")'),
  );
  const args = `--job-classname EndingJob --allowNonRestoredState ${cluster.shared}/runs`;
  await cluster.masterd(`start-cluster --wait=300 --application -- ${args}`);
  await cluster.resumesAfter(async () =>
    assert.match(
      await cluster.masterd(`job upgrade --jar ${renamed}`, { code: 1 }),
      /previous job runs again.*Cannot map/,
    )
  );
  await cluster.masterd(`job upgrade --jar ${renamed} -- ${args}`);
  assert.match(await Deno.readTextFile(`${cluster.shared}/runs`), /\n\d+ 0\n$/);
});
