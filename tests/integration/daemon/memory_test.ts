/** The memory of a master: its locked program, and the copies of a large saved file. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { doctorFinds } from "../../support/daemons/doctor.ts";
import { filesCluster } from "../../support/daemons/files_cluster.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const IS_ROOT = Deno.uid() === 0;

function mebibytes(pid: number, field: string): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(status)![1]) / 1024;
}

Deno.test("a master that may not lock its program leads, and doctor has a note", async () => {
  await using cluster = await twoMasters();
  const { masters: [a, b] } = cluster;
  for (const master of [a, b]) await master.configure("masterd.jobmanager.command: sleep 1000");
  a.start([
    "prlimit",
    "--memlock=65536",
    ...IS_ROOT ? ["setpriv", "--bounding-set=-ipc_lock"] : [],
  ]);
  await a.becomes("leader");
  b.start();
  await b.becomes("standby");
  await until(() => a.status(), ({ isUnlocked }) => isUnlocked === true);
  assert.equal(mebibytes(a.process.pid, "VmLck"), 0);
  const { code, verdict } = await doctorFinds(a, "well");
  assert.equal(code, 0);
  assert.match(verdict.advice!, new RegExp(`localhost:${a.port} .*cannot lock masterd in memory`));
  // The other one has the limit of whoever runs this test.
  for (const pid of [b.process.pid, await b.guardPid()]) {
    await until(() => b.status(), ({ isUnlocked }) => isUnlocked ?? mebibytes(pid, "VmLck") > 64);
  }
});

fullTest(
  "a large file is saved to a directory and restored with few copies in memory",
  async () => {
    await using cluster = await filesCluster((
      directory,
    ) => `high-availability.storageDir: ${directory}/storage
masterd.jobmanager.command: sleep 1000
masterd.jobmanager.files: data`);
    const { a, b } = cluster;
    const content = randomBytes(40 * 2 ** 20);
    await a.start("leader");
    await b.start("standby");
    const idleMiB = mebibytes(a.process!.pid, "VmHWM");
    await Deno.writeFile(`${a.home.homeDir}/dump`, content);
    await a.sh("mv dump data");
    await a.until(({ state }) => state?.files?.bytes === content.length);
    const savingMiB = mebibytes(a.process!.pid, "VmHWM") - idleMiB;
    await a.stop();
    await b.until(({ role }) => role === "leader");
    const restoringMiB = mebibytes(b.process!.pid, "VmHWM") - idleMiB;
    assert.ok(content.equals(await Deno.readFile(`${b.home.homeDir}/data`)));
    assert.ok(Math.max(savingMiB, restoringMiB) <= 200, `${savingMiB} and ${restoringMiB} MiB`);
  },
);
