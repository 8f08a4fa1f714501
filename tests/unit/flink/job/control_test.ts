import assert from "node:assert/strict";
import { newApplication } from "../../../../src/flink/application.ts";
import { JobControl } from "../../../../src/flink/job/control.ts";
import { isMismatch } from "../../../../src/flink/job/origin.ts";
import type { FlinkOperations } from "../../../../src/flink/operations.ts";
import type { FlinkJob } from "../../../../src/flink/rest_api.ts";
import type { FlinkCollector, FlinkSnapshot } from "../../../../src/flink/snapshot.ts";

const APPLICATION = newApplication({ arguments: [] });

function job(state: string, tasks: Partial<FlinkJob["tasks"]> = {}, isStreaming = true): FlinkJob {
  const common = { id: APPLICATION.jobId, name: "a", startMs: 0, durationMs: 0, changedMs: 0 };
  return { ...common, state, isStreaming, tasks: { running: 0, finished: 0, total: 2, ...tasks } };
}

/** The failure of a new job that has no checkpoint when the timeout ends. */
async function atTimeout(jobs: FlinkJob[] | undefined): Promise<string> {
  const snapshot: FlinkSnapshot = {
    clusterId: "/default",
    mode: "zookeeper",
    election: { kind: "seen" },
    masters: [],
    servers: [],
    candidates: 1,
    jobManagers: [],
    workerHosts: [],
    taskManagers: [{ name: "a", state: "registered", slots: 1 }],
    jobs,
  };
  const cluster = {
    collect: () => Promise.resolve(snapshot),
    restApi: () => ({
      restored: () => Promise.resolve(),
      ensureCheckpoint: () => Promise.resolve(false),
    }),
  };
  const control = new JobControl({
    cluster: cluster as unknown as FlinkCollector,
    operations: {} as FlinkOperations,
    timeoutMs: 0,
    output: { print() {}, printError() {}, progress() {} },
    signal: new AbortController().signal,
  });
  return (await control.firstCheckpoint(APPLICATION, { givesUp: true })).failure!;
}

Deno.test("firstCheckpoint() gives up a job that does not get to run, and names the cause", async () => {
  for (const waiting of [job("RUNNING"), job("RUNNING", { running: 1 }), job("CREATED")]) {
    assert.match(await atTimeout([waiting]), /slots are missing.*have 1 slot/);
  }
  assert.match(await atTimeout([]), /main method/);
  assert.match(await atTimeout([{ ...job("RESTARTING"), exception: "a bug" }]), /a bug/);
});

Deno.test("firstCheckpoint() leaves a job alone that restores, runs, or cannot be seen", async () => {
  for (const restoring of [job("INITIALIZING"), job("RUNNING", { initializing: 1, running: 1 })]) {
    await assert.rejects(atTimeout([restoring]), { exitCode: 75, message: /still restoring/ });
  }
  for (
    const jobs of [
      [job("RUNNING", { running: 2 })],
      [job("RUNNING", { running: 1 }, false)],
      undefined,
    ]
  ) {
    await assert.rejects(atTimeout(jobs), { exitCode: 75, message: /has no checkpoint/ });
  }
});

Deno.test("only another state than the origin or a checkpoint of the job is a mismatch", () => {
  for (
    const [origin, path, isSavepoint, expected] of [
      ["/a b/s", "file:/a%20b/s/", true, false],
      ["file:///a//x/../s/_metadata", "file:/a/s", true, false],
      ["hdfs:///s", "hdfs://node:8020/s", true, false],
      ["s3a://b/s", "s3://b/s", true, false],
      ["/s", `/c/${APPLICATION.jobId}/chk-9`, false, false],
      ["/s", "/c/chk-9", false, false],
      ["/s", "/other", true, true],
      ["s3://b/s", "s3://c/s", true, true],
      ["/s", `/c/${"0".repeat(32)}/chk-9`, false, true],
    ] as const
  ) assert.equal(isMismatch({ ...APPLICATION, origin }, { path, isSavepoint }), expected, path);
});
