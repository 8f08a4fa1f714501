import assert from "node:assert/strict";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import { CommandMemory, readGroupMemory } from "../../../../src/master/metrics/command_memory.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";
import { until } from "../../../support/until.ts";
import { readProcess } from "../../../../src/os/processes.ts";
import { runInBackground } from "../../../support/background.ts";

function running(pid: number): CommandState {
  return { kind: "running", pid, startedAt: "", isReady: true, restarts: 0, lastEnd: undefined };
}

Deno.test("readGroupMemory() adds up the processes of one group", async () => {
  const { pid, status } = new Deno.Command("sleep", { args: ["60"], detached: true }).spawn();
  const alone = await until(() => readGroupMemory(pid), Boolean);
  Deno.kill(pid);
  await status;
  assert.ok(alone! < 10 * 2 ** 20, `${alone}`);
  assert.equal(readGroupMemory(pid), undefined);
  assert.ok(readGroupMemory(readProcess(Deno.pid)!.group)! > 10 * 2 ** 20);
});

Deno.test("CommandMemory returns the last measurement of the current command", async () => {
  const command = new LatestValue<CommandState>({ kind: "idle" });
  const measured: number[] = [];
  const memory = new CommandMemory((pid) => {
    measured.push(pid);
    return pid * 1000;
  });
  await using _ = runInBackground((signal) => memory.follow(command, signal, 1));
  assert.equal(memory.of(command.value), undefined);
  command.set(running(5));
  await until(() => memory.of(command.value), (bytes) => bytes === 5000, { intervalMs: 1 });
  assert.equal(memory.of(running(6)), undefined);
  assert.equal(memory.of({ kind: "stopping", pid: 5 }), undefined);
  assert.ok(measured.every((pid) => pid === 5));
});
