import assert from "node:assert/strict";
import {
  type Application,
  endedNow,
  newApplication,
  type Program,
} from "../../../../src/flink/application.ts";
import { chooseMode, describeLeftState } from "../../../../src/flink/application_start.ts";
import { recordProgress } from "../../../../src/flink/job/progress.ts";
import { ApplicationStore } from "../../../../src/flink/job/store.ts";
import type { Traces } from "../../../../src/flink/job/traces.ts";
import { type JobAccess, resumeJob, upgradeJob } from "../../../../src/flink/job/upgrade.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { flinkWith } from "../installation.ts";

const [OLD, NEW, BROKEN] = ["a".repeat(16), "b".repeat(16), "c".repeat(16)];
const { signal } = new AbortController();
const sumOf = (program?: Program) => program!.jars!["lib/job.jar"]!;
const withJar = (sum: string) => ({ jar: { file: "job.jar", sum } });

/** A running application. Its effect with the number `crashAt` takes place, but the command does not learn that. */
async function application(
  { crashAt = 0, version = "1.20.5", settings = [] as string[], args = ["one"] } = {},
) {
  await using flink = await flinkWith(settings, { version });
  const zk = new FakeZooKeeper();
  const store = new ApplicationStore(zk.asZooKeeper, { flink, signal });
  const first = newApplication({ arguments: args, jars: { "lib/job.jar": OLD } });
  await store.replace(undefined, first);
  const world = {
    jar: OLD,
    isRunning: true,
    effects: 0,
    runs: new Map<string, string>(),
    ofFirst: {} as Partial<Traces>,
    ofLater: { originNumber: 5 } as Partial<Traces>,
  };
  const effect = <T>(result?: T) =>
    ++world.effects === crashAt ? Promise.reject(new Error("crash")) : Promise.resolve(result!);
  const nothing = () => effect<void>();
  const access: JobAccess = {
    flink,
    store,
    output: { print() {}, printError() {} },
    hosts: {
      program: (args, jar) =>
        effect({ arguments: [...args], jars: { "lib/job.jar": jar?.sum ?? world.jar } }),
      requireJars: (program) => effect(assert.equal(world.jar, sumOf(program))),
      keepCopies: nothing,
      stage: nothing,
      checkStaged: nothing,
      requireState: (url) => effect(void assert.notEqual(url, "/typo")),
      async install(program) {
        assert.ok(!world.isRunning && (await store.read())!.end);
        await effect(world.jar = sumOf(program));
      },
      traces: ({ id }) =>
        effect({ stored: [], logged: [], ...id === first.id ? world.ofFirst : world.ofLater }),
    },
    control: {
      isRunning: () => effect(world.isRunning),
      requireReady: nothing,
      hasChangelog: () => effect(false),
      cleanedUp: nothing,
      cancel: () => effect(void (world.isRunning = false)),
      async stopWithSavepoint(running: Application) {
        world.ofFirst = {
          stored: [{ path: "/savepoint", number: 5 }],
          stopNumber: 5,
          hasFinished: true,
        };
        await store.update(running, { end: endedNow("finished") });
        return await effect({ location: "/savepoint" });
      },
      stopDaemons: () => effect(void (world.isRunning = false)),
      async startDaemons() {
        const { jobId, arguments: args } = (await store.read())!;
        // Flink stores the savepoint like a checkpoint.
        await zk.createPath(`/flink/default/jobs/${jobId}/checkpoints/0005`);
        world.runs.set(jobId, `${world.jar} ${args!.join(" ")}`);
        await effect(world.isRunning = true);
      },
      firstCheckpoint: () => effect(world.jar === BROKEN ? { failure: "a bug" } : {}),
    },
  };
  const start = (given?: string[]) =>
    chooseMode(given, {
      ...access,
      snapshot: { candidates: 0, jobManagers: [] },
      stopDaemons: nothing,
      checkMasters: nothing,
      print() {},
    });
  return { ...access, flink, zk, first, world, start, runs: () => [...world.runs.values()] };
}

for (const sum of [NEW, BROKEN]) {
  Deno.test(`upgradeJob() to a ${sum === NEW ? "good" : "broken"} jar continues after a crash at any point`, async () => {
    for (let crashAt = 1, hasCrashed = true; hasCrashed; crashAt++) {
      const cluster = await application({ crashAt });
      const upgrade = () =>
        upgradeJob({ ...withJar(sum), arguments: ["two"] }, cluster).catch((error) => error);
      let error = await upgrade();
      hasCrashed = cluster.world.effects >= crashAt;
      if ((await cluster.store.read())!.upgrade) assert.equal(error.exitCode, 75);
      if (hasCrashed) error = await upgrade();
      assert.deepEqual(cluster.runs(), [
        `${sum} --fromSavepoint /savepoint two`,
        ...sum === NEW ? [] : [`${OLD} --fromSavepoint /savepoint one`],
      ]);
      if (sum === NEW) assert.ifError(error);
      else assert.match(`${error.exitCode} ${error.message}`, /^1 .*a bug/);
      assert.equal((await cluster.store.read())!.upgrade, undefined);
    }
  });
}

Deno.test("upgradeJob() starts one job although replies of ZooKeeper are lost", async () => {
  const cluster = await application();
  cluster.zk.faults.push(
    { operation: "multi", kind: "lost-after" },
    { operation: "setData", kind: "lost-after" },
  );
  await upgradeJob(withJar(NEW), cluster);
  assert.equal(cluster.runs().length, 1);
});

Deno.test("upgradeJob() leaves the old job alone if the savepoint fails", async () => {
  const cluster = await application();
  const before = await cluster.store.read();
  cluster.control.stopWithSavepoint = () => Promise.resolve({ failure: "disk full" });
  await assert.rejects(upgradeJob(withJar(NEW), cluster), { exitCode: 1, message: /disk full/ });
  assert.deepEqual(await cluster.store.read(), before);
});

Deno.test("upgradeJob() does not go back behind a checkpoint that completes during the stop", async () => {
  const cluster = await application();
  const { stopDaemons } = cluster.control;
  cluster.control.stopDaemons = async () => {
    await cluster.zk.createPath(
      `/flink/default/jobs/${(await cluster.store.read())!.jobId}/checkpoints/6`,
    );
    await stopDaemons();
  };
  await assert.rejects(upgradeJob(withJar(BROKEN), cluster), {
    exitCode: 75,
    message: /after a checkpoint/,
  });
  assert.equal(cluster.world.jar, BROKEN);
  assert.ok(cluster.world.isRunning);
});

Deno.test("after an unclear outcome, only the operator goes back", async () => {
  const cluster = await application();
  cluster.world.ofLater = {};
  await assert.rejects(upgradeJob(withJar(BROKEN), cluster), { exitCode: 75 });
  assert.ok(cluster.world.isRunning);
  await assert.rejects(
    upgradeJob(withJar(NEW), cluster),
    /another jar or other arguments is unfinished/,
  );
  await assert.rejects(upgradeJob({ from: "/other" }, cluster), /without --from/);
  cluster.world.isRunning = false;
  await assert.rejects(resumeJob({}, cluster), /newest known state is \/savepoint/);
  await resumeJob({ from: "/savepoint" }, cluster);
  assert.equal(cluster.runs().at(-1), `${OLD} --fromSavepoint /savepoint one`);
});

Deno.test("resumeJob() needs an ended job and its last state", async () => {
  const cluster = await application();
  await assert.rejects(resumeJob({}, cluster), /has not ended/);
  await cluster.zk.delete("/flink/default/masterd-arguments");
  await assert.rejects(resumeJob({}, cluster), /Found no savepoint/);
  cluster.world.ofFirst = {
    stored: [{ path: "/old", number: 2 }],
    stopNumber: 7,
    hasFinished: true,
  };
  await assert.rejects(resumeJob({}, cluster), /savepoint-\w{6}-\* in \S+masterd-savepoints/);
  cluster.world.ofFirst = {
    stored: [{ path: "/chk-7", number: 7, timeMs: Date.now() - 21.5 * 86_400_000 }],
  };
  const lines: string[] = [];
  cluster.output.print = (line) => void lines.push(line);
  await resumeJob({}, cluster);
  assert.match(lines[0]!, /chk-7.*21 days old/);
  assert.deepEqual(cluster.runs(), [`${OLD} --fromSavepoint /chk-7 one`]);
});

Deno.test("the recorded checkpoint outlives a mistyped --from, and the logs of the last leader", async () => {
  const cluster = await application();
  await cluster.store.update(cluster.first, {
    origin: "/old",
    end: { ...endedNow("failed"), restorePoint: { path: "/chk-7", number: 7, isFinal: true } },
  });
  for (const act of [resumeJob, upgradeJob]) await assert.rejects(act({ from: "/typo" }, cluster));
  await resumeJob({}, cluster);
  assert.deepEqual(cluster.runs(), [`${OLD} --fromSavepoint /chk-7 one`]);
});

Deno.test("the last state stays known after remote paths that the job could not read", async () => {
  for (const act of [resumeJob, upgradeJob]) {
    const cluster = await application();
    await cluster.store.update(cluster.first, {
      end: {
        ...endedNow("failed"),
        restorePoint: { path: "s3://b/chk-7", number: 7, isFinal: true },
      },
    });
    cluster.world.ofLater = { finalNumber: 0 };
    cluster.control.startDaemons = () => Promise.resolve();
    cluster.control.firstCheckpoint = async (started) => {
      await cluster.store.update(started, { end: endedNow("failed") });
      return { failure: "not found" };
    };
    for (const from of ["s3://typo/1", "s3://typo/2"]) {
      await assert.rejects(act({ from }, cluster), /not found\)\.?$/);
      await assert.rejects(resumeJob({}, cluster), /s3:..typo.*s3:..b.chk-7.*Nothing was changed/);
      assert.match(describeLeftState((await cluster.store.read())!)!, /chk-7/);
    }
  }
});

Deno.test("a resume repeats a named state that was read, or that replaced only a guess", async () => {
  for (const isFinal of [true, false]) {
    const cluster = await application();
    await cluster.store.update(cluster.first, {
      end: { ...endedNow("failed"), restorePoint: { path: "/chk-7", number: 7, isFinal } },
    });
    await resumeJob({ from: "/named" }, cluster);
    const started = (await cluster.store.read())!;
    await cluster.store.forgetJob(started);
    await cluster.store.update(started, { end: endedNow("failed") });
    cluster.world.ofLater = { finalNumber: 0, originNumber: isFinal ? 5 : undefined };
    await resumeJob({}, cluster);
    assert.equal(cluster.runs()[1], `${OLD} --fromSavepoint /named one`);
  }
});

Deno.test("giving up an upgrade does not rewind the job to the state of its --from", async () => {
  const cluster = await application();
  await cluster.store.update(cluster.first, {
    end: { ...endedNow("failed"), restorePoint: { path: "/chk-7", number: 7, isFinal: true } },
  });
  const control = { ...cluster.control, stopDaemons: () => Promise.reject(new Error("crash")) };
  await assert.rejects(upgradeJob({ from: "/older" }, { ...cluster, control }), /crash/);
  await assert.rejects(resumeJob({}, cluster), /older.*chk-7/);
  await resumeJob({ from: "/chk-7" }, cluster);
  assert.equal((await cluster.store.read())!.skippedState, undefined);
});

Deno.test("giving up an upgrade keeps the new version only if its job has state", async () => {
  const checkpoint = { path: "/chk-9", number: 9 };
  for (
    const [from, recorded, jar] of [
      ["file:///savepoint/", checkpoint, OLD],
      ["file:/savepoint/_metadata", checkpoint, OLD],
      ["/older", undefined, OLD],
      ["/JOB/chk-9", undefined, NEW],
      ["/copy", checkpoint, NEW],
    ] as const
  ) {
    const cluster = await application();
    const control = { ...cluster.control, startDaemons: () => Promise.reject(new Error("crash")) };
    await assert.rejects(upgradeJob(withJar(NEW), { ...cluster, control }), /crash/);
    await assert.rejects(resumeJob({}, cluster), /\/savepoint, .*if the job has never run/);
    const started = (await cluster.store.read())!;
    await cluster.store.update(started, { progress: { wasSubmitted: true, checkpoint: recorded } });
    await resumeJob({ from: from.replace("JOB", started.jobId) }, cluster);
    assert.equal(cluster.world.jar, jar, from);
  }
});

Deno.test("upgradeJob() refuses what cannot start before it stops the job", async () => {
  const cluster = await application();
  await cluster.store.update(cluster.first, {
    program: { ...cluster.first.program, arguments: ["-j", "Job"] },
  });
  const before = await cluster.store.read();
  const refuses = (args: string[], message: RegExp) =>
    assert.rejects(upgradeJob({ arguments: args }, cluster), { exitCode: 1, message });
  await refuses(["--input", "a"], /Begin them with --job-classname Job/);
  await refuses(["--job-classname"], /needs a value/);
  await refuses(["--jars", "/typo.jar"], /typo.jar, which the masters do not have/);
  await refuses(
    ["-Dstate.backend.changelog.enabled=TRUE", "-j", "Job"],
    /changelog.enabled to false/,
  );
  cluster.control.hasChangelog = () => Promise.resolve(true);
  await refuses(["-j", "Job"], /could not go back/);
  assert.deepEqual(await cluster.store.read(), before);
});

Deno.test("with the state changelog, neither an upgrade nor a resume starts a job", async () => {
  const cluster = await application({ settings: ["state.changelog.enabled: true"] });
  await assert.rejects(upgradeJob({}, cluster), /changelog.*Nothing was changed/);
  await cluster.store.update(cluster.first, { end: endedNow("failed") });
  await assert.rejects(resumeJob({ from: "/chk-7" }, cluster), /changelog.*Nothing was changed/);
  assert.deepEqual(cluster.runs(), []);
});

Deno.test("upgradeJob() tells a changelog of the job's code from one that was configured", async () => {
  const cluster = await application({ settings: ["state.changelog.enabled: false"] });
  cluster.control.hasChangelog = () => Promise.resolve(true);
  await assert.rejects(upgradeJob({}, cluster), /could not go back/);
  await cluster.store.update(cluster.first, { settings: { "state.changelog.enabled": "true" } });
  await assert.rejects(upgradeJob(withJar(BROKEN), cluster), /previous job runs again/);
  assert.equal(cluster.runs().at(-1), `${OLD} --fromSavepoint /savepoint one`);
});

Deno.test("a rollback gives the previous job its former settings", async () => {
  const cluster = await application({ settings: ["parallelism.default: 2", "pipeline.name: b"] });
  await cluster.store.update(cluster.first, { settings: { "pipeline.name": "a" } });
  for (let round = 0; round < 2; round++) {
    await assert.rejects(upgradeJob(withJar(BROKEN), cluster), /previous job runs again/);
    const { arguments: args, program } = (await cluster.store.read())!;
    assert.deepEqual(args!.slice(0, 2).sort(), ["-Dparallelism.default=1", "-Dpipeline.name=a"]);
    assert.deepEqual(program!.arguments, ["one"]);
  }
});

Deno.test("resumeJob() can be repeated after it has ended a job that was never submitted", async () => {
  const cluster = await application();
  cluster.world.isRunning = false;
  await cluster.store.update(cluster.first, { origin: "/old", progress: { wasSubmitted: false } });
  const control = { ...cluster.control, stopDaemons: () => Promise.reject(new Error("crash")) };
  await assert.rejects(resumeJob({}, { ...cluster, control }), /crash/);
  await resumeJob({}, cluster);
  assert.deepEqual(cluster.runs(), [`${OLD} --fromSavepoint /old one`]);
});

Deno.test("recordProgress() writes only news, and never goes back", async () => {
  const { zk: { asZooKeeper: zk }, store, first } = await application();
  const poll = async (number: number) => {
    const askLeader = () => Promise.resolve({ checkpoint: { path: `/chk-${number}`, number } });
    await recordProgress(zk, { namespace: "/flink/default", askLeader, signal });
    const { wasSubmitted, checkpoint } = (await store.read())!.progress!;
    const { version } = (await zk.exists("/flink/default.masterd-application", { signal }))!;
    return [version, wasSubmitted, checkpoint?.number];
  };
  assert.deepEqual(await poll(1), [1, false, undefined]);
  await zk.createPath(`/flink/default/jobs/${first.jobId}/checkpoints`, { signal });
  for (const number of [7, 7, 6]) assert.deepEqual(await poll(number), [2, true, 7]);
  await store.forgetJob(first);
  assert.deepEqual(await poll(8), [3, true, 8]);
});

Deno.test("one command at a time changes an application", async () => {
  const { zk, flink, store, start } = await application();
  await new ApplicationStore(new FakeZooKeeper(zk.ensemble, 2n).asZooKeeper, { flink, signal })
    .lock({ timeoutMs: 0 });
  await assert.rejects(store.lock({ timeoutMs: 0 }), /Another masterd job/);
  await assert.rejects(start(), /Another masterd job/);
});

Deno.test("a start refuses new arguments for a stored job, also with its ID", async () => {
  const { zk, first: { jobId }, start } = await application();
  await zk.createPath(`/flink/default/jobgraphs/${jobId}`);
  await assert.rejects(start(["--job-id", jobId, "two"]), /ignore the new arguments/);
  await start(["--job-id", jobId, "one"]);
});

Deno.test("a start names the jobs that another major version has stored", async () => {
  for (const [version, node] of [["2.3.0", "jobgraphs"], ["1.20.5", "execution-plans"]]) {
    const { zk, start } = await application({ version });
    await zk.createPath(`/flink/default/${node}/1234`);
    await assert.rejects(start(), /1234.*savepoint/);
  }
});

Deno.test("a new job that restores another state is rolled back, unless it has a checkpoint", async () => {
  for (const finalNumber of [5, 6]) {
    const cluster = await application();
    cluster.world.ofLater = { originNumber: 5, finalNumber };
    cluster.control.firstCheckpoint = () =>
      Promise.resolve(cluster.world.jar === NEW ? { mismatch: "/other" } : {});
    await assert.rejects(upgradeJob(withJar(NEW), cluster), {
      exitCode: finalNumber === 5 ? 1 : 75,
      message: /\/other instead of \/savepoint/,
    });
    if (finalNumber === 6) {
      assert.ok(!cluster.world.isRunning);
      await assert.rejects(resumeJob({}, cluster), /Choose a state with --from/);
      await resumeJob({ from: "/savepoint" }, cluster);
    }
    assert.deepEqual(cluster.runs().slice(1), [`${OLD} --fromSavepoint /savepoint one`]);
  }
});

Deno.test("a repeated resume verifies the job that an interrupted one has started", async () => {
  const cluster = await application();
  await cluster.store.update(cluster.first, { end: endedNow("failed") });
  cluster.control.firstCheckpoint = () => Promise.reject(new Error("crash"));
  await assert.rejects(resumeJob({ from: "/chk-7" }, cluster), /crash/);
  cluster.control.firstCheckpoint = () => Promise.resolve({ mismatch: "/other" });
  await assert.rejects(resumeJob({}, cluster), {
    exitCode: 75,
    message: /cancelled.*--from \/chk-7/,
  });
  await assert.rejects(upgradeJob({}, cluster), /Choose a state with --from/);
});

Deno.test("an upgrade may drop state only if its own arguments allow that", async () => {
  for (
    const permission of [
      ["-n"],
      ["--allowNonRestoredState"],
      ["-Dexecution.state-recovery.ignore-unclaimed-state=true"],
      ["-D", "execution.savepoint.ignore-unclaimed-state=true"],
    ]
  ) {
    // The last word belongs to the job.
    const args = ["-j", "Job", ...permission, "one", "-n"];
    const cluster = await application({ args });
    await upgradeJob(withJar(NEW), cluster);
    await cluster.zk.createPath(`/flink/default/jobgraphs/${(await cluster.store.read())!.jobId}`);
    await cluster.start(args);
    await upgradeJob({ arguments: args }, cluster);
    await upgradeJob({}, cluster);
    assert.deepEqual(cluster.runs(), [
      `${NEW} --fromSavepoint /savepoint -j Job one -n`,
      `${NEW} --fromSavepoint /savepoint ${args.join(" ")}`,
      `${NEW} --fromSavepoint /savepoint -j Job one -n`,
    ]);
  }
});

for (const [state, kept] of [["/first", "-n "], ["/other", ""]]) {
  Deno.test(`a rollback or a resume from ${kept ? "the same state keeps" : "another state loses"} the permission to drop state`, async () => {
    const ended = async () => {
      const cluster = await application({ args: ["-s", "/first", "-n", "one"] });
      await cluster.store.update(cluster.first, { end: endedNow("failed") });
      return cluster;
    };
    const resumed = await ended();
    await resumeJob({ from: state }, resumed);
    const reverted = await ended();
    await assert.rejects(upgradeJob({ ...withJar(BROKEN), from: state }, reverted), /runs again/);
    const givenUp = await ended();
    const control = { ...givenUp.control, startDaemons: () => Promise.reject(new Error("crash")) };
    await assert.rejects(upgradeJob({ ...withJar(NEW), from: state }, { ...givenUp, control }));
    await resumeJob({ from: state }, givenUp);
    for (const { runs } of [resumed, reverted, givenUp]) {
      assert.equal(runs().at(-1), `${OLD} --fromSavepoint ${state} -s /first ${kept}one`);
    }
  });
}
