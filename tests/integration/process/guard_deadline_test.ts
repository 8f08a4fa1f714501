import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { alive, isAlive } from "../../support/process_tree.ts";
import { TestGuard } from "./test_guard.ts";

/** A command has started by then, also on a busy machine. */
const STARTED_MS = 4000;
const DEAF = "trap 'echo asked' TERM; echo ready=$$; while :; do sleep 0.05; done";

Deno.test("a command that exits shortly before its deadline is reported as stopped by the deadline", async () => {
  await using guard = await TestGuard.start();
  const deadline = await guard.later(STARTED_MS + 60_000);
  await guard.run("trap 'exit 4' TERM; echo ready=$$; while :; do sleep 0.05; done", {
    deadline,
    stopGraceMs: 60_000,
  });
  const { cause, code } = await guard.report("ended");
  assert.deepEqual({ cause, code }, { cause: "deadline", code: 4 });
});

Deno.test("T18 a stop with a grace period longer than the lease ends at the deadline", async () => {
  await using guard = await TestGuard.start();
  await guard.run(DEAF, { deadline: await guard.later(STARTED_MS) });
  await guard.pids("ready");
  await guard.order({ kind: "stop", graceMs: 3_600_000 });
  assert.equal((await guard.report("ended")).cause, "deadline");
});

Deno.test("a command keeps running if its deadline is extended in time", async () => {
  await using guard = await TestGuard.start();
  const first = await guard.later(STARTED_MS);
  await guard.run("echo ready=$$; exec sleep 1000", { deadline: first });
  const [pid] = await guard.pids("ready");
  await guard.order({ kind: "deadline", deadline: first + 3_600_000 });
  await until(() => guard.later(0), (now) => now > first + 100);
  assert.ok(await isAlive(pid!));
  await guard.order({ kind: "deadline", deadline: null });
  await guard.order({ kind: "deadline", deadline: first });
  assert.equal((await guard.report("ended")).cause, "deadline");
});

Deno.test("a command is not started if the lease is too short, and this is not counted as its failure", async () => {
  await using guard = await TestGuard.start();
  await guard.run("echo started", { deadline: await guard.later(1000), stopGraceMs: 2000 });
  const { isPermanent } = await guard.report("not-started");
  assert.equal(isPermanent, false);
  await guard.ended;
  await assert.rejects(Deno.stat(guard.logFile), Deno.errors.NotFound);
});

Deno.test("T5 a guard that was frozen past the deadline kills the command before it reads new orders", async () => {
  await using guard = await TestGuard.start();
  // The command must have started by then, also on a busy machine.
  const leaseMs = 5000;
  const deadline = await guard.later(leaseMs);
  const askedAt = performance.now();
  await guard.run(DEAF, { deadline, stopGraceMs: 100 });
  const pids = await guard.pids("ready");
  guard.signal("SIGSTOP");
  await guard.order({ kind: "deadline", deadline: deadline + 3_600_000 });
  await guard.order({ kind: "stop", graceMs: 3_600_000 });
  await delay(leaseMs + 500 - (performance.now() - askedAt), { signal: testTimeout() });
  assert.deepEqual(await alive(pids), pids);
  guard.signal("SIGCONT");
  const { cause, signal } = await guard.report("ended");
  assert.deepEqual({ cause, signal }, { cause: "deadline", signal: "SIGKILL" });
  assert.ok(guard.reports.every(({ kind }) => kind !== "expiring"));
  assert.doesNotMatch(await Deno.readTextFile(guard.logFile), /asked/);
});

Deno.test("T4 a frozen command is killed after its deadline", async () => {
  await using guard = await TestGuard.start();
  await guard.run("echo ready=$$; kill -STOP $$", { deadline: await guard.later(STARTED_MS) });
  const pids = await guard.pids("ready");
  assert.equal((await guard.report("ended")).cause, "deadline");
  assert.deepEqual(await alive(pids), []);
});
