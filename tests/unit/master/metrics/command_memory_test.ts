import assert from "node:assert/strict";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import {
  CommandMemory,
  readGroupMemory,
  sumOfGroup,
} from "../../../../src/master/metrics/command_memory.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";
import { until } from "../../../support/until.ts";

function running(pid: number): CommandState {
  return { kind: "running", pid, startedAt: "", isReady: true, restarts: 0, lastEnd: undefined };
}

function stat(pid: number, name: string, group: number, pages: number): string {
  return `${pid} (${name}) S 1 ${group} ${"0 ".repeat(18)}${pages} 0`;
}

Deno.test("sumOfGroup() adds up the processes of one process group, whatever their names", () => {
  const processes = [
    stat(7, "a", 7, 10),
    stat(8, "b) S 1 9 (c", 7, 5),
    stat(9, "other", 9, 99),
    "77",
    "",
  ];
  assert.equal(sumOfGroup(["4096", ...processes].join("\n"), 7), 15 * 4096);
  assert.equal(sumOfGroup(["4096", ...processes].join("\n"), 1), undefined);
  assert.equal(sumOfGroup(["", ...processes].join("\n"), 7), 0);
  assert.equal(sumOfGroup("", 7), undefined);
});

Deno.test("readGroupMemory() measures the process group of this test", async () => {
  const { stdout } = await new Deno.Command("sh", {
    args: ["-c", 'set -- $(cat "/proc/$PPID/stat"); echo "$5"'],
  }).output();
  const bytes = await readGroupMemory(Number(new TextDecoder().decode(stdout)));
  assert.ok(bytes !== undefined && bytes > 10 * 2 ** 20, `${bytes}`);
});

Deno.test("CommandMemory returns the last measurement of the current command", async () => {
  const command = new LatestValue<CommandState>({ kind: "idle" });
  const measured: number[] = [];
  const memory = new CommandMemory((pid) => {
    measured.push(pid);
    return Promise.resolve(pid * 1000);
  });
  const stop = new AbortController();
  const following = memory.follow(command, stop.signal, 1).catch(() => {});
  assert.equal(memory.of(command.value), undefined);
  command.set(running(5));
  await until(() => memory.of(command.value), (bytes) => bytes === 5000, { intervalMs: 1 });
  assert.equal(memory.of(running(6)), undefined);
  assert.equal(memory.of({ kind: "stopping", pid: 5 }), undefined);
  stop.abort();
  await following;
  assert.ok(measured.every((pid) => pid === 5));
});
