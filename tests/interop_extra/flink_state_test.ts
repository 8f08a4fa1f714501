/** Whatever happens to an upgrade or a resume, a transactional sink commits each record exactly once. */

import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { success } from "../support/hosts/namespaces.ts";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";
import { compile, installRemoteStorage } from "./flink_ending_job.ts";

const RECIPES = `${import.meta.dirname}/../../examples/flink`;
const SLOW = { ...LIMITS, intervalMs: 2000 };

async function committingJob(test: Deno.TestContext, scheme: string) {
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(await FlinkCluster.prepare({ hosts: 1 }));
  const { shared } = cluster;
  await cluster.run(`mkdir ${shared}/{open,committed,job}`);
  await compile(`${import.meta.dirname}/java/CommittingJob.java`, `${shared}/job`);
  await cluster.run(`jar cf lib/job.jar -C ${shared}/job .`);
  await installRemoteStorage(cluster);
  await cluster.configure((text) =>
    text.replace("checkpointing.dir: file:", `checkpointing.dir: ${scheme}:`)
  );
  await cluster.configure([
    ...QUICK_JVMS,
    `execution.checkpointing.savepoint-dir: ${scheme}://${shared}/savepoints`,
    // By default, Flink waits five minutes for somebody to read the result of a savepoint.
    "rest.async.store-duration: 25 s",
  ]);
  await cluster.configure(() => "localhost:8081\n", "masters");
  const args = `-- --job-classname CommittingJob ${shared}`;
  await cluster.masterd(`start-cluster --wait=300 --application ${args}`);

  const status = async () => JSON.parse(await cluster.masterd("status --json || true"));
  const committed = () =>
    globSync(`${shared}/committed/*`).flatMap((path) =>
      Deno.readTextFileSync(path).match(/\d+/g) ?? []
    ).map(Number).sort((one, other) => one - other);
  const checkpoint = async () => {
    const url = `localhost:8081/jobs/${(await status()).application.jobId}/checkpoints`;
    const curl = async (words: string) =>
      JSON.parse(await cluster.run(`curl -sf ${words} && echo`));
    const before = committed().length;
    const trigger = async () => {
      const { "request-id": id } = await curl(`-H Content-Type:application/json -d {} ${url}`);
      await until(() => curl(`${url}/${id}`), ({ status }) => status.id === "COMPLETED", LIMITS);
    };
    await until(trigger, () => committed().length > before, SLOW);
  };
  await checkpoint();
  return Object.assign(stack.move(), {
    cluster,
    args,
    touch: (name: string) => Deno.writeTextFile(`${shared}/${name}`, ""),
    remove: (name: string) => Deno.remove(`${shared}/${name}`),
    blocked: () => until(() => existsSync(`${shared}/blocked`), Boolean, LIMITS),
    ended: () => until(status, ({ application }) => application.end, SLOW),
    /** After each step, a job runs, and no record is missing or repeated. */
    step: async (name: string, act: () => Promise<unknown>) =>
      assert.ok(
        await test.step(name, async () => {
          await act();
          await checkpoint();
          const records = committed();
          assert.deepEqual(records, [...records.keys()]);
          console.log(`${records.length} records are committed exactly once`);
        }),
      ),
  });
}

Deno.test("a job starts from the right state", async (test) => {
  await using job = await committingJob(test, "file");
  const { cluster, step } = job;
  await success(["cp", "-r", RECIPES, `${cluster.shared}/recipes`]);
  const timer = (name: string, code = 0) =>
    cluster.run(
      `PATH=/opt:$PATH LIMIT=2 STATE_DIRECTORY=${cluster.shared}/recipes ${cluster.shared}/recipes/${name}.sh`,
      { code },
    );
  let savepoint = "";
  const failAfterSavepoint = async () => {
    assert.equal((await timer("resume")).trim(), "");
    savepoint = (await timer("savepoint")).trim();
    assert.match(savepoint, /savepoint-/);
    await job.touch("fail");
    await job.ended();
    await job.remove("fail");
  };
  const resumeByTimer = async () => {
    await failAfterSavepoint();
    assert.match(await timer("resume"), /from \S+chk-\d+/);
  };
  await step("the timer resumes from the checkpoint before a savepoint", resumeByTimer);
  await step("an upgrade", () => cluster.masterd("job upgrade"));
  await step("the timer resumes a second time", resumeByTimer);
  await step("the timer has a limit", async () => {
    await failAfterSavepoint();
    assert.match(await timer("resume", 1), /resumed 2 times/);
    await cluster.masterd("job resume");
  });
  await step("a job that names another state is rolled back", async () => {
    const text = await cluster.masterd(`job upgrade ${job.args} ${savepoint}`, { code: 1 });
    assert.match(text, new RegExp(`restored ${savepoint} instead of [^]*previous job runs again`));
  });
});

for (const scheme of ["remote", "file"]) {
  Deno.test(`a job runs however its stop ends, with ${scheme} storage`, async (test) => {
    await using job = await committingJob(test, scheme);
    const { cluster, step } = job;
    const upgrade = async (fault: string, code: number, expected: RegExp) => {
      await job.touch(fault);
      assert.match(await cluster.masterd("job upgrade", { code }), expected);
    };
    const inBackground = async (options: string, act: (pid: string) => Promise<unknown>) => {
      await job.touch("block");
      const pid = await cluster.run(
        `{ /opt/masterd job upgrade ${options} &>/tmp/out & echo $!; }`,
      );
      await job.blocked();
      await act(pid.trim());
      await job.remove("blocked");
    };
    const printed = (expected: RegExp) =>
      until(() => cluster.run("cat /tmp/out"), (text) => expected.test(text), SLOW);

    await step("the savepoint cannot begin", async () => {
      await upgrade("savepoints", 1, /old job continues/);
      await job.remove("savepoints");
    });
    await step(
      "it fails, and the job restarts",
      () => upgrade("fail-snapshot", 1, /old job continues/),
    );
    await job.touch("no-restarts");
    await step("a task fails after it", () => upgrade("fail-commit", 0, /from \S+savepoint-/));
    await step(
      "it fails, and no restart is left",
      () => upgrade("fail-snapshot", 0, /from \S+chk-\d+/),
    );
    await step("it takes longer than the timeout", async () => {
      await inBackground("--timeout 55", () => printed(/still working[^]*still working/));
      await printed(/was upgraded/);
    });
    await step("nobody reads its result", async () => {
      await inBackground("", async (pid) => {
        await cluster.run(`kill -INT ${pid}`);
        await printed(/may still stop.*masterd job upgrade/);
      });
      await job.ended();
      assert.match(await cluster.masterd("job upgrade"), /from \S+savepoint-/);
    });
    await step("the leader dies", async () => {
      await inBackground("", async () => {
        Deno.kill(cluster.pids("jobmanager")[0]!, "SIGKILL");
        await until(() => cluster.pids("jobmanager"), ({ length }) => length === 0);
      });
      await printed(/was upgraded|old job continues/);
    });
    await step("ZooKeeper loses its data, and doctor's command continues the job", async () => {
      await cluster.run(
        "bin/zookeeper.sh stop && rm -r /home/zookeeper/version-2 && bin/zookeeper.sh start 1",
      );
      await until(
        () => [...cluster.hosts[0]!.processes().values()].join(),
        (all) => !all.includes("/opt/masterd"),
        SLOW,
      );
      const { verdict } = await job.ended();
      assert.equal(verdict.severity, "critical");
      await cluster.masterd(/`masterd (job resume.*?)`/.exec(verdict.advice)![1]!);
    });
  });
}
