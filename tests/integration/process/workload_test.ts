import assert from "node:assert/strict";
import { killWorkload } from "../../../src/supervisor/workload/workload.ts";
import { TestProcess } from "../../support/process.ts";
import { isAlive } from "../../support/process_tree.ts";

function sleeper(environment: Record<string, string>): TestProcess {
  return TestProcess.start("sleep", { args: ["1000"], env: environment });
}

async function started(process: TestProcess): Promise<TestProcess> {
  // Before it becomes `sleep`, it is setpriv with the same environment.
  assert.ok(await isAlive(process.pid));
  return process;
}

Deno.test("killWorkload() kills only processes with the mark of this workload", async () => {
  const id = `kill-${crypto.randomUUID()}`;
  await using first = await started(sleeper({ MASTERD_WORKLOAD_ID: id }));
  await using second = await started(sleeper({ MASTERD_WORKLOAD_ID: id, OTHER: "1" }));
  await using longer = await started(sleeper({ MASTERD_WORKLOAD_ID: `${id}d` }));
  await using shorter = await started(sleeper({ MASTERD_WORKLOAD_ID: id.slice(0, -1) }));
  await using inside = await started(sleeper({ X: `MASTERD_WORKLOAD_ID=${id}` }));
  await using lines = await started(sleeper({ X: `a\nMASTERD_WORKLOAD_ID=${id}\nb` }));
  await using other = await started(sleeper({ XMASTERD_WORKLOAD_ID: id }));
  assert.deepEqual(await killWorkload({ id }), { killed: 2, left: 0 });
  assert.equal((await first.ended).signal, "SIGKILL");
  assert.equal((await second.ended).signal, "SIGKILL");
  for (const stranger of [longer, shorter, inside, lines, other]) {
    assert.ok(await isAlive(stranger.pid));
  }
});

Deno.test("killWorkload() succeeds if the workload is already gone", async () => {
  assert.deepEqual(await killWorkload({ id: crypto.randomUUID() }), { killed: 0, left: 0 });
});

Deno.test("killWorkload() ignores a cgroup that cannot belong to the workload", async () => {
  const directory = await Deno.makeTempDir();
  const id = crypto.randomUUID();
  for (
    const cgroup of [
      directory,
      "",
      "relative",
      `${directory}/masterd-other`,
      `${directory}/masterd-${id}`,
    ]
  ) {
    assert.deepEqual(await killWorkload({ id, cgroup }), { killed: 0, left: 0 });
  }
  assert.deepEqual(await Array.fromAsync(Deno.readDir(directory)), []);
  await Deno.remove(directory);
});

Deno.test("killWorkload() rejects an ID with special characters", async () => {
  for (const id of ["", "-x", "a b", "a\nkill", ".*", "a/b", "$(id)"]) {
    await assert.rejects(killWorkload({ id }), TypeError);
  }
});

Deno.test("killWorkload() rejects when its signal aborts", async () => {
  const reason = new Error("enough");
  await assert.rejects(killWorkload({ id: "a" }, { signal: AbortSignal.abort(reason) }), reason);
});
