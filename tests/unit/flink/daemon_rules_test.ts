import assert from "node:assert/strict";
import { DAEMON_RULES } from "../../../src/flink/daemon_rules.ts";
import { findDamagedResult } from "../../../src/flink/damaged_results.ts";
import { applyRules } from "../../../src/diagnosis/rules/diagnosis.ts";
import { crashCause } from "../../../src/flink/run_output.ts";
import type { FlinkSnapshot } from "../../../src/flink/snapshot.ts";
import type { Blocker } from "../../../src/flink/supervisor_report.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { flinkWith } from "./installation.ts";

const [JOB, OTHER] = ["a".repeat(32), "b".repeat(32)];

/** The sentence and the advice for JobManagers that have failed because of these jobs. */
function diagnosis(blockers: (Blocker | undefined)[], more: Partial<FlinkSnapshot> = {}): string {
  const jobManagers = blockers.map((blocker, index) => ({
    supervisor: { name: `host${index}:8081`, blocker, recoveryFailure: blocker && "EOFException" },
  }));
  const snapshot = {
    election: { kind: "seen" },
    masters: [],
    jobManagers,
    taskManagers: [],
    ...more,
  } as unknown as FlinkSnapshot;
  const { sentence, advice } = applyRules(snapshot, DAEMON_RULES).findings[0]!;
  return `${sentence}\n${advice}`;
}

Deno.test("recovery-failed offers to give up a job only if all JobManagers have failed because of it", () => {
  for (
    const message of [
      `Could not recover job with job id ${JOB}.`,
      `JobMaster for job ${JOB} failed.`,
    ]
  ) {
    const log = `2025-01-02 03:04:05,678 ERROR Some [] - Fatal error\na.FlinkException: ${message}`;
    const blocker = { jobId: crashCause({ log, output: "" })!.jobId! };
    assert.match(
      diagnosis([blocker, blocker]),
      RegExp(`recover job ${JOB}.*\n.*job dismiss ${JOB}`),
    );
    assert.doesNotMatch(diagnosis([blocker, undefined]), /dismiss/);
    assert.doesNotMatch(diagnosis([blocker, { jobId: OTHER }]), /dismiss/);
    assert.doesNotMatch(diagnosis([blocker, blocker], { jobs: [] }), /dismiss/);
    assert.match(diagnosis([blocker], { application: { jobId: JOB } }), /masterd job upgrade`$/);
  }
});

Deno.test("recovery-failed names a damaged result file", async () => {
  const file = `job-result-store/default/${JOB}_DIRTY.json`;
  await using storage = await TestDirectory.create({
    [file]: '{"result":{}}',
    [`job-result-store/default/${OTHER}.json`]: "",
  });
  await using flink = await flinkWith([`high-availability.storageDir: file://${storage.path()}`]);
  const find = () => findDamagedResult(flink, { signal: new AbortController().signal });
  assert.equal(await find(), undefined);
  for (const text of ["", '{"result":']) {
    await storage.write(file, text);
    assert.match(
      diagnosis([await find()]),
      RegExp(`${file} is damaged.*\n.*dismiss ${JOB}.*rm .*${file}`),
    );
  }
});
