import assert from "node:assert/strict";
import { JOB_RULES } from "../../../src/flink/job_rules.ts";
import { RestApi } from "../../../src/flink/rest_api.ts";
import type { FlinkSnapshot } from "../../../src/flink/snapshot.ts";
import { flinkWith } from "./installation.ts";

const NOW_MS = 1_000_000;

interface Answers {
  states?: string[];
  /** Newest first. */
  checkpoints?: string[];
  checkpointMs?: number;
  failuresMs?: number[];
  intervalMs?: number;
  /** The type of a job of which one task waits. */
  waiting?: string;
}

/** The sentences about the jobs of a REST API, by finding. All jobs have one name. */
async function findingsFor(
  { states = ["RUNNING"], checkpoints = [], checkpointMs, failuresMs = [], waiting, intervalMs }:
    Answers,
): Promise<Record<string, string>> {
  const answers = (maxExceptions: number): Record<string, unknown> => ({
    overview: {
      jobs: states.map((state, start) => (
        {
          "jid": `${start}`,
          "name": "count",
          state,
          "start-time": start,
          "duration": NOW_MS - start,
          "tasks": { running: 1, total: waiting ? 2 : 1 },
        }
      )),
    },
    checkpoints: {
      latest: {
        completed: checkpointMs &&
          { trigger_timestamp: checkpointMs, latest_ack_timestamp: checkpointMs },
      },
      history: checkpoints.map((status) => ({ status, failure_message: "Expired" })),
    },
    config: { interval: intervalMs },
    plan: { plan: { type: waiting } },
    exceptions: {
      exceptionHistory: {
        entries: failuresMs.slice(0, maxExceptions).map((timestamp) => (
          {
            timestamp,
            stacktrace: "a.JobException: gave up\nCaused by: java.io.IOException: broken",
          }
        )),
      },
    },
  });
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ url }) => {
      const { pathname, searchParams } = new URL(url);
      return Response.json(
        answers(Number(searchParams.get("maxExceptions")))[pathname.split("/").at(-1)!],
      );
    },
  );
  await using flink = await flinkWith([]);
  const api = new RestApi(
    { host: "127.0.0.1", port: server.addr.port },
    { flink, signal: new AbortController().signal },
  );
  const jobs = await Promise.all(
    (await api.jobs()).map(async (job) => ({ ...job, ...await api.health(job) })),
  );
  const findings = JOB_RULES.flatMap((rule) =>
    rule.check({ jobs } as Partial<FlinkSnapshot> as FlinkSnapshot) ?? []
  );
  return Object.fromEntries(findings.map(({ name, sentence }) => [name, sentence]));
}

Deno.test("a failed job is a finding until a job of its name is submitted", async () => {
  const findings = await findingsFor({ states: ["FINISHED", "FAILED"], failuresMs: [1] });
  assert.match(findings["jobs-failed"]!, /count \(IOException: broken\)/);
  assert.deepEqual(await findingsFor({ states: ["FAILED", "RUNNING"] }), {});
});

Deno.test("three failed checkpoints in a row are a finding", async () => {
  const findings = await findingsFor({
    checkpoints: ["IN_PROGRESS", "FAILED", "FAILED", "FAILED"],
  });
  assert.match(findings["checkpoints-failing"]!, /count \(Expired\)/);
  assert.deepEqual(
    await findingsFor({ checkpoints: ["FAILED", "FAILED", "COMPLETED", "FAILED"] }),
    {},
  );
});

Deno.test("three restarts at once are a finding until a checkpoint or five minutes follow", async () => {
  const failuresMs = [NOW_MS - 1, NOW_MS - 2, NOW_MS - 4];
  assert.match((await findingsFor({ failuresMs }))["jobs-restarting"]!, /IOException: broken/);
  assert.deepEqual(await findingsFor({ failuresMs, checkpointMs: NOW_MS - 3 }), {});
  assert.deepEqual(await findingsFor({ failuresMs: [3, 2, 1] }), {});
});

Deno.test("recurring restarts are a finding despite checkpoints, until the next one is overdue", async () => {
  const after = async (...secondsAgo: number[]) =>
    (await findingsFor({
      failuresMs: secondsAgo.map((seconds) => NOW_MS - 1000 * seconds),
      checkpointMs: NOW_MS - 1,
    }))["jobs-restarting"];
  assert.match((await after(10, 30, 50))!, /count \(IOException: broken\)/);
  assert.ok(await after(1, 4, 7, 10, 13));
  assert.ok(await after(290, 291, 292, 590, 591, 592, 890));
  assert.ok(await after(700, 1420, 2140));
  assert.equal(await after(1500, 2220, 2940), undefined);
  assert.equal(await after(70, 90, 110), undefined);
  assert.equal(await after(10, 11, 12, 13, 300), undefined);
});

Deno.test("a waiting task is a finding, except in a batch job", async () => {
  assert.match((await findingsFor({ waiting: "STREAMING" }))["jobs-not-running"]!, /1 of 2 tasks/);
  assert.deepEqual(await findingsFor({ waiting: "BATCH" }), {});
});

Deno.test("a checkpoint that is much older than its interval is a finding", async () => {
  const checkpointMs = NOW_MS - 40_000;
  assert.match(
    (await findingsFor({ checkpointMs, intervalMs: 1000 }))["checkpoints-stale"]!,
    /count \(none for 40/,
  );
  assert.ok((await findingsFor({ intervalMs: 1000 }))["checkpoints-stale"]);
  for (const intervalMs of [20_000, 2 ** 63, undefined]) {
    assert.deepEqual(await findingsFor({ checkpointMs, intervalMs }), {});
  }
});

Deno.test("a freeze is a finding only if a job has restarted then, and only for ten minutes", () => {
  const interruption = { what: "frozen", fromMs: 100, toMs: 200 };
  const findingFor = (changedMs: number, durationMs: number) =>
    JOB_RULES.find(({ name }) => name === "jobs-interrupted")!.check({
      jobManagers: [{ name: "a:1", supervisor: { interruption } }],
      jobs: [{ name: "count", state: "RUNNING", startMs: 0, changedMs, durationMs }],
    } as unknown as FlinkSnapshot);
  assert.match(findingFor(300, 400)!.sentence, /job count after JobManager a:1 was frozen/);
  assert.equal(findingFor(50, 400), undefined);
  assert.equal(findingFor(300, NOW_MS), undefined);
});
