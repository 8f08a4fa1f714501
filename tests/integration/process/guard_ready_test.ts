import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { childrenWithArgument } from "../../support/process_tree.ts";
import { TestGuard } from "./test_guard.ts";
import { withoutCgroup } from "../../support/privileges.ts";

const SURROUNDINGS = [["a cgroup", []], ["the mark alone", withoutCgroup]] as const;

/** Returns the process that will become the command. */
async function launcherOf(guard: TestGuard): Promise<number> {
  const [pid] = await until(() => guard.marked(), (pids) => pids.length === 1);
  return pid!;
}

/** Waits until the processes and the cgroup of the command are gone. */
async function untilProcessesAreGone(guard: TestGuard): Promise<void> {
  await until(() => guard.marked(), (pids) => pids.length === 0);
  const { cgroup } = await guard.report("ready");
  if (cgroup === undefined) return;
  await until(() => Deno.stat(cgroup).then(() => true, () => false), (isThere) => !isThere);
}

Deno.test("a guard starts the process for its command in advance, in the cgroup", async () => {
  await using guard = await TestGuard.start();
  const pid = await launcherOf(guard);
  const { cgroup } = await guard.report("ready");
  if (cgroup !== undefined) {
    await until(() => Deno.readTextFile(`${cgroup}/cgroup.procs`), (pids) => pids === `${pid}\n`);
  }
  await guard.run("echo ready=$$; exec sleep 1000");
  assert.deepEqual(await guard.pids("ready"), [pid]);
  assert.equal((await guard.report("started")).pid, pid);
});

Deno.test("the waiting command and the killer each show one short line in the process list", async () => {
  await using guard = await TestGuard.start();
  const lineOf = async (pid: number) =>
    (await Deno.readTextFile(`/proc/${pid}/cmdline`)).replaceAll("\0", " ").trim();
  const launcher = await launcherOf(guard);
  // Until then, it may be one of the programs that confine it.
  const waiting = await until(() => lineOf(launcher), (line) => /^\S*sh /.test(line));
  assert.match(waiting, /^\S*sh (-p )?-c eval "\$masterd_script" masterd-waiting-command$/);
  assert.match(
    await lineOf(await killerOf(guard)),
    /^\S*sh -c eval "\$masterd_script" masterd-killer$/,
  );
});

for (const [name, prefix] of SURROUNDINGS) {
  Deno.test(`no process remains of an idle guard that is killed, by ${name}`, async () => {
    await using guard = await TestGuard.start({ prefix });
    await launcherOf(guard);
    guard.signal("SIGKILL");
    await untilProcessesAreGone(guard);
  });

  Deno.test(`no process remains of an idle guard that exited with its daemon, by ${name}`, async () => {
    await using guard = await TestGuard.start({ prefix });
    await launcherOf(guard);
    await guard.closeInput();
    assert.equal((await guard.ended).code, 0);
    await untilProcessesAreGone(guard);
  });

  Deno.test(`an idle guard exits when its launcher or killer is killed, by ${name}`, async () => {
    for (const find of [launcherOf, killerOf]) {
      await using guard = await TestGuard.start({ prefix });
      await launcherOf(guard);
      Deno.kill(await find(guard), "SIGKILL");
      assert.equal((await guard.ended).code, 0);
      assert.match(await guard.errors, /a helper process has exited/);
      await untilProcessesAreGone(guard);
    }
  });
}

Deno.test("a signal order does not reach the launcher of an idle guard", async () => {
  await using guard = await TestGuard.start();
  const pid = await launcherOf(guard);
  await guard.order({ kind: "signal", signal: "SIGKILL" });
  await guard.run("echo ready=$$");
  assert.deepEqual(await guard.pids("ready"), [pid]);
});

function killerOf(guard: TestGuard): number {
  const [pid] = childrenWithArgument(guard.pid, "masterd-killer");
  return pid!;
}
