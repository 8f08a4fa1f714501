import assert from "node:assert/strict";
import { SessionRecorder } from "../../../../src/supervisor/release/session_recorder.ts";
import { SessionFile } from "../../../../src/supervisor/release/session_file.ts";
import { decodeRecord } from "../../../../src/supervisor/release/session_record.ts";
import { recordedLog } from "../../../support/recorded_log.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const CREDENTIALS = { id: 0x1234n, password: new Uint8Array(16).fill(7) };
const OTHER = { id: 0x5678n, password: new Uint8Array(16).fill(8) };

async function openRecorder() {
  const directory = await TestDirectory.create();
  const path = directory.path("session");
  const file = await SessionFile.open(path);
  const log = recordedLog();
  return {
    recorder: new SessionRecorder(file, { path, quorum: "localhost:2181", logger: log.logger }),
    log,
    file,
    record: () => decodeRecord(Deno.readFileSync(path)),
    async [Symbol.asyncDispose]() {
      await file[Symbol.asyncDispose]().catch(() => {});
      await directory[Symbol.asyncDispose]();
    },
  };
}

Deno.test("SessionRecorder records the newest session and its command", async () => {
  await using opened = await openRecorder();
  const { recorder, record } = opened;
  assert.equal(record(), undefined);
  await recorder.sessionOpened(CREDENTIALS);
  assert.deepEqual(record(), {
    quorum: "localhost:2181",
    sessions: [CREDENTIALS],
    workloads: [],
    lock: record()?.lock,
  });
  await recorder.workloadChanged({ id: "one", cgroup: "/sys/fs/cgroup/one" });
  assert.deepEqual(record()?.workloads, [{ id: "one", cgroup: "/sys/fs/cgroup/one" }]);
  await recorder.sessionOpened(OTHER);
  assert.equal(record()?.sessions[0]?.id, OTHER.id);
  assert.deepEqual(record()?.workloads, [{ id: "one", cgroup: "/sys/fs/cgroup/one" }]);
  await recorder.workloadChanged(undefined);
  assert.deepEqual(record()?.workloads, []);
});

Deno.test("SessionRecorder records a command that started before the session", async () => {
  await using opened = await openRecorder();
  await opened.recorder.workloadChanged({ id: "one" });
  assert.deepEqual([opened.record()?.sessions, opened.record()?.workloads.length], [[], 1]);
  await opened.recorder.sessionOpened(CREDENTIALS);
  assert.deepEqual(opened.record()?.workloads.map(({ id }) => id), ["one"]);
});

Deno.test("SessionRecorder prevents the start of a command that it cannot record", async () => {
  await using opened = await openRecorder();
  await opened.recorder.sessionOpened(CREDENTIALS);
  await opened.file[Symbol.asyncDispose]();
  await assert.rejects(opened.recorder.workloadChanged({ id: "one" }));
  await opened.recorder.sessionOpened(OTHER);
  await opened.log.line(/cannot write the session file/);
});

Deno.test("SessionRecorder does not stop a running command if a later write fails", async () => {
  await using opened = await openRecorder();
  const { recorder, log } = opened;
  await recorder.sessionOpened(CREDENTIALS);
  await recorder.workloadChanged({ id: "one" });
  await opened.file[Symbol.asyncDispose]();
  await recorder.workloadChanged({ id: "one", cgroup: "/sys/fs/cgroup/one" });
  await log.line(/cannot write the session file/);
  await recorder.workloadChanged(undefined);
  assert.equal(log.lines.filter((line) => /cannot write the session file/.test(line)).length, 2);
  await assert.rejects(recorder.workloadChanged({ id: "two" }));
});

Deno.test("SessionRecorder names a hook that is still due beside the next command", async () => {
  await using opened = await openRecorder();
  await opened.recorder.sessionOpened(CREDENTIALS);
  await opened.recorder.workloadChanged({ id: "next" }, { id: "kept" });
  assert.deepEqual(opened.record()?.workloads.map(({ id }) => id), ["next", "kept"]);
});
