import assert from "node:assert/strict";
import { basename } from "node:path";
import { type Application, endedNow, newApplication } from "../../../../src/flink/application.ts";
import { describeLeftState } from "../../../../src/flink/application_start.ts";
import { lastStateOf } from "../../../../src/flink/job/last_state.ts";
import { describeEnd } from "../../../../src/flink/job/local_facts.ts";
import { RETENTION } from "../../../../src/flink/settings.ts";
import { flinkWith, hostsOf } from "../installation.ts";

const STARTED = { ...newApplication({ arguments: [] }, "/savepoint"), end: endedNow("failed") };
const JOB = STARTED.jobId;
const SAVEPOINT = `savepoint-${JOB.slice(0, 6)}-a`;
const FROM_ORIGIN = [
  `Starting job ${JOB} from savepoint /savepoint ()`,
  `Reset the checkpoint ID of job ${JOB} to 6.`,
  `Restoring job ${JOB} from Savepoint 5 @ 0 for ${JOB} located at /savepoint.`,
];
const RESTORED_9 =
  `Restoring job ${JOB} from Checkpoint 9 @ 1767323045000 for ${JOB} located at x.`;
const MAIN_FAILED = [
  "Successfully recovered 0 persisted job graphs.",
  "Application failed unexpectedly:\na.BException: outer\n\tat a\nCaused by: java.io.IOException: down",
];
const ended = (state = "FAILED") => `Job ${JOB} reached terminal state ${state}.`;
const completed = (number: number, type = "CheckpointType{name='Checkpoint'}") => [
  `Triggering checkpoint ${number} (type=${type}) @ 1767323045000 for job ${JOB}.`,
  `Completed checkpoint ${number} for job ${JOB} (1 bytes)`,
];
const STOPPED_8 = completed(8, "SavepointType{name='Suspend Savepoint'}");
const SAVED_8 = completed(8, "SavepointType{name='Savepoint'}");
const seen = (number: number) => ({
  progress: { wasSubmitted: true, checkpoint: { path: `s3://own/chk-${number}`, number } },
});
const UNSUBMITTED = { progress: { wasSubmitted: false } };

interface Situation extends Partial<Application> {
  /** The messages of each run of a JobManager. */
  logs?: string[][];
  /** With these, the storage is local. */
  files?: Record<string, number>;
  configured?: string[];
  pointer?: number;
}

async function flinkAfter({ logs = [], files, configured = [] }: Situation) {
  const flink = await flinkWith([
    `state.checkpoints.dir: ${files ? "file://HOME/my c" : "hdfs:///c/"}`,
    "state.savepoints.dir: HOME/my s",
    ...configured,
  ]);
  for (const [index, messages] of logs.entries()) {
    await flink.write(
      `log/flink-supervised-${index}-standalonejob-0-a.log`,
      ...[`--job-id ${JOB}`, ...messages].map((text) =>
        `2026-01-02 03:04:05,678 INFO  a.B [] - ${text}`
      ),
    );
  }
  await flink.write(`my c/${JOB}/chk-99/incomplete`);
  for (const [name, number] of Object.entries(files ?? {})) {
    const directory = name === SAVEPOINT ? "my s" : `my c/${JOB}`;
    await flink.write(
      `${directory}/${name}/_metadata`,
      "\0".repeat(15) + String.fromCharCode(number),
    );
  }
  return flink;
}

const CASES: [name: string, expected: string, Situation][] = [
  ["the last leader has completed it", "chk-7", {
    logs: [[...FROM_ORIGIN, ...completed(7), ended()]],
  }],
  ["the last leader has only restored it", "chk-9", { logs: [[RESTORED_9, ended()]], ...seen(7) }],
  ["the last leader has only cleaned up", "chk-9", {
    logs: [["Trying to retrieve checkpoint 9.", ended()]],
    ...seen(7),
  }],
  ["only the log of a standby is left", "unknown", { logs: [[]] }],
  ["only the log of the first leader is left", "unknown", { logs: [FROM_ORIGIN] }],
  ["only an earlier leader has logged checkpoints", "unknown", { logs: [completed(7), [ended()]] }],
  ["another leader has continued the job", "unknown", {
    logs: [[...completed(7), ended("SUSPENDED"), ended()]],
  }],
  ["only the lagging record is left", "unknown", seen(7)],
  ["the record contradicts the log", "unknown", { logs: [[...FROM_ORIGIN, ended()]], ...seen(7) }],
  ["0.2.0 has recorded a checkpoint", "unknown", {
    end: { ...STARTED.end, restorePoint: { path: "/chk-7", number: 7 } },
  }],
  ["the log is that of another start", "unknown", {
    logs: [["job-result-store.storage-path=/masterd-results/1/job", RESTORED_9, ended()]],
  }],
  ["checkpoints are not retained", "unknown", {
    logs: [[RESTORED_9, ended()]],
    configured: [`${RETENTION.key}: NO_EXTERNALIZED_CHECKPOINTS`],
  }],
  ["the job has failed before a checkpoint", "origin", { logs: [[...FROM_ORIGIN, ended()]] }],
  ["the origin could not be read", "origin", { logs: [[FROM_ORIGIN[0]!, ended()]] }],
  ["the main method has failed", "origin", { logs: [MAIN_FAILED], ...UNSUBMITTED }],
  ["the main method has failed, and nothing is recorded", "unknown", { logs: [MAIN_FAILED] }],
  ["the job has ended unobserved", "unknown", UNSUBMITTED],
  ["no JobManager could start", "origin", { end: undefined, ...UNSUBMITTED }],
  ["a stopped job points to its origin", "origin", {
    end: undefined,
    pointer: 5,
    progress: { wasSubmitted: true, originNumber: 5 },
  }],
  ["a stopped job points to something", "unknown", { end: undefined, pointer: 5 }],
  ["a stopped job points beyond the record", "chk-9", { end: undefined, pointer: 9, ...seen(7) }],
  ["local storage has checkpoints", "chk-11", {
    files: { "chk-9": 9, [SAVEPOINT]: 10, "chk-11": 11 },
  }],
  ["a savepoint that no log explains has followed them", "unknown", {
    files: { "chk-9": 9, [SAVEPOINT]: 10 },
  }],
  ["a savepoint of the running job has followed it", "chk-7", {
    files: { "chk-7": 7, [SAVEPOINT]: 8 },
    logs: [[...completed(7), ...SAVED_8, ended()]],
  }],
  ["an earlier leader has logged such a savepoint", "chk-7", {
    files: { "chk-7": 7, [SAVEPOINT]: 8 },
    logs: [SAVED_8],
  }],
  ["0.3.0 has recorded such a savepoint", "origin", {
    files: { [SAVEPOINT]: 8 },
    logs: [[...FROM_ORIGIN, ...SAVED_8, ended()]],
    end: { ...STARTED.end, restorePoint: { path: `/${SAVEPOINT}`, number: 8, isFinal: true } },
  }],
  ["a supervisor has seen the stop in remote storage", SAVEPOINT, {
    logs: [[...completed(7), ...STOPPED_8, ended("FINISHED")]],
    progress: { wasSubmitted: true, stop: { path: `s3://b/${SAVEPOINT}`, number: 8 } },
  }],
  ["ZooKeeper was lost during a checkpoint", "unknown", {
    files: { "chk-7": 7, "chk-8": 8 },
    logs: [completed(7)],
    end: { ...STARTED.end, isLost: true },
  }],
  ["several starts can have had the ID", "unknown", {
    id: "1",
    files: { "chk-20": 20, "chk-50": 50 },
  }],
  ["local storage has only a savepoint", "unknown", { files: { [SAVEPOINT]: 8 } }],
  ["local storage lacks a later checkpoint", "unknown", {
    files: { "chk-7": 7 },
    logs: [[RESTORED_9]],
  }],
  ["the job was stopped with it", SAVEPOINT, {
    files: { [SAVEPOINT]: 8 },
    logs: [[...STOPPED_8, ended("FINISHED")]],
  }],
  ["the savepoint of a stop is elsewhere", "finished", {
    logs: [[...completed(7), ...STOPPED_8, ended()]],
  }],
  ["the job has finished", "finished", { logs: [[...completed(7), ended("FINISHED")]] }],
];

for (const [name, expected, situation] of CASES) {
  Deno.test(`the last state is ${expected.replace(SAVEPOINT, "a savepoint")} if ${name}`, async () => {
    await using flink = await flinkAfter(situation);
    const application = { ...STARTED, ...situation };
    const traces = await hostsOf(flink).traces(application);
    const state = lastStateOf(application, { ...traces, pointer: situation.pointer });
    assert.equal(state.kind === "found" ? basename(state.point.path) : state.kind, expected);
  });
}

Deno.test("the end of a job has its cause, and its last checkpoint in the directory that the job has used", async () => {
  await using flink = await flinkAfter({
    logs: [[
      RESTORED_9,
      MAIN_FAILED[1]!,
      `${ended()}\na.FlinkException: Job recovery is not needed.`,
    ]],
  });
  const { signal } = new AbortController();
  assert.deepEqual(await describeEnd({ ...STARTED, ...seen(7) }, { flink, signal }), {
    ...STARTED.end,
    exception: "IOException: down",
    restorePoint: { path: "s3://own/chk-9", number: 9, timeMs: 1767323045000, isFinal: true },
  });
});

Deno.test("describeLeftState() calls only a final state the last one", () => {
  const checkpoint = { path: "/chk-7", number: 7 };
  const application = { ...STARTED, origin: "/old", progress: { wasSubmitted: true, checkpoint } };
  assert.match(describeLeftState(application)!, /is \/chk-7\. Its job may have written a later/);
  const end = { ...endedNow("failed"), restorePoint: { ...checkpoint, isFinal: true } };
  assert.match(describeLeftState({ ...application, end })!, /has left its state in \/chk-7\.$/);
});
