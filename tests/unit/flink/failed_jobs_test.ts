import assert from "node:assert/strict";
import { currentFailures, decodeFailedJobs, openFailures } from "../../../src/flink/failed_jobs.ts";
import type { FlinkJob } from "../../../src/flink/rest_api.ts";

/** The node as the first release with this record writes it. Never change it. */
const NODE =
  '{"format":1,"jobs":[{"id":"1","name":"count","startMs":5,"exception":"IOException: broken","checkpoint":"file:/c/chk-7","isDismissed":false}]}';
const failedJobs = decodeFailedJobs(new TextEncoder().encode(NODE));

function job(id: string, state: string, startMs: number): FlinkJob {
  return { id, name: "count", state, startMs } as FlinkJob;
}

Deno.test("a stored record of failed jobs is read completely", () => {
  assert.deepEqual(failedJobs, JSON.parse(NODE).jobs);
  assert.deepEqual(decodeFailedJobs(new Uint8Array(3)), []);
});

Deno.test("a recorded failure lasts until a job of its name runs", () => {
  for (const jobs of [undefined, [], [job("0", "FINISHED", 1)], [job("1", "FAILED", 5)]]) {
    assert.deepEqual(openFailures({ jobs, failedJobs }), failedJobs);
  }
  for (const next of [job("2", "RUNNING", 1), job("2", "FINISHED", 9), job("1", "RUNNING", 9)]) {
    assert.deepEqual(openFailures({ jobs: [next], failedJobs }), []);
  }
});

Deno.test("a dismissal covers one failure, and is kept while Flink lists it", () => {
  const dismissed = { failedJobs: [{ ...failedJobs[0]!, isDismissed: true }] };
  assert.deepEqual(openFailures({ ...dismissed, jobs: [job("1", "FAILED", 5)] }), []);
  assert.equal(openFailures({ ...dismissed, jobs: [job("1", "FAILED", 9)] }).length, 1);
  assert.deepEqual(currentFailures({ ...dismissed, jobs: [] }), []);
});
