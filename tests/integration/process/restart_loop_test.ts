import assert from "node:assert/strict";
import type { HealthOptions } from "../../../src/supervisor/health/health_checks.ts";
import type { RestartLoopOptions } from "../../../src/supervisor/restart_loop.ts";
import type { CommandState } from "../../../src/supervisor/command_state.ts";
import { FakeRunContext } from "../../support/fakes/guard.ts";
import { alive } from "../../support/process_tree.ts";
import { SupervisedHost } from "./supervised_host.ts";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { runUntilFailing } from "../../support/restarts.ts";

type Options = Omit<RestartLoopOptions, "restart" | "health"> & {
  restart: typeof RESTART;
  health: HealthOptions;
};

const RESTART = { initialDelayMs: 10, maxDelayMs: 40, attempts: 3, stableAfterMs: 60_000 };

/** Healthy as long as the file exists. */
function wellWhile(file: string): HealthOptions {
  return {
    target: { kind: "command", argv: ["test", "-e", file] },
    readyTimeoutMs: 20_000,
    intervalMs: 20,
    timeoutMs: 10_000,
    failures: 3,
  };
}

function keep(
  host: SupervisedHost,
  { restart = RESTART, health, ...options }: Partial<Options> = {},
) {
  const states: CommandState[] = [];
  const end = runUntilFailing(host.supervisor, new FakeRunContext(), {
    restart: () => restart,
    health: new LatestValue(health),
    onState: (state) => void states.push(state),
    logger: host.logger,
    signal: new AbortController().signal,
    ...options,
  });
  return { states, end };
}

Deno.test("runWithRestarts() reports a command that exits immediately, after increasing pauses (T28)", async () => {
  await using host = await SupervisedHost.start({ command: "exit 3" });
  const { states, end } = keep(host);
  assert.deepEqual(await end, {
    kind: "failing",
    reason: "crash-loop",
    lastEnd: { cause: "exit", code: 3, signal: null, leftovers: 0, isGone: true },
  });
  const pauses = states.flatMap((state) => state.kind === "waiting" ? [state.pauseMs] : []);
  assert.deepEqual(pauses, [10, 20, 40]);
  assert.equal(host.workloadIds.size, 3);
});

Deno.test("runWithRestarts() immediately reports a program that does not exist", async () => {
  await using host = await SupervisedHost.start({ command: ["/no/such/program"] });
  const end = await keep(host).end;
  assert.equal(end.kind === "failing" && end.reason, "cannot-start");
  assert.equal(host.workloadIds.size, 1);
  assert.match(host.lines.join(""), /could not start the command.*\/no\/such\/program/);
});

Deno.test("runWithRestarts() reports a command as ready when it is, and as failing when it is unhealthy", async () => {
  await using host = await SupervisedHost.start({
    command: 'echo "self=$$"; sleep 0.2; echo yes >"$1/well"; exec sleep 1000',
  });
  const file = `${host.directory}/well`;
  const { end } = keep(host, {
    health: wellWhile(file),
    onState: (state) => {
      // Fails if the file does not exist yet.
      if (state.kind === "running" && state.isReady) Deno.removeSync(file);
    },
  });
  const [self] = await host.numbers("self");
  const { kind, ...rest } = await end;
  assert.deepEqual(await alive([self!]), []);
  assert.deepEqual([kind, rest.lastEnd?.cause], ["failing", "stop"]);
  assert.equal("reason" in rest && rest.reason, "unhealthy");
});

Deno.test("runWithRestarts() reports a command that is not ready in time, after killing it (T12)", async () => {
  await using host = await SupervisedHost.start({ command: "exec sleep 1000" });
  const health = { ...wellWhile("/no/such/file"), readyTimeoutMs: 100 };
  const { states, end } = keep(host, { health });
  const { kind, ...rest } = await end;
  assert.equal("reason" in rest && rest.reason, "not-ready");
  assert.equal(kind, "failing");
  const running = states.find((state) => state.kind === "running");
  assert.deepEqual(await alive([running!.pid]), []);
  assert.ok(!states.some((state) => state.kind === "running" && state.isReady));
});

Deno.test("runWithRestarts() stops the command before it returns when its signal aborts (T17)", async () => {
  await using host = await SupervisedHost.start({
    command: 'trap "" TERM; echo "self=$$"; while :; do sleep 1000; done',
    stopGraceMs: 200,
  });
  const stop = new AbortController();
  const { states, end } = keep(host, { signal: stop.signal });
  const [self] = await host.numbers("self");
  stop.abort();
  const { kind } = await end;
  assert.deepEqual(await alive([self!]), []);
  assert.equal(kind, "stopped");
  assert.equal(states.at(-1)?.kind, "idle");
});

Deno.test("runWithRestarts() restarts the command when its guard is killed", async () => {
  await using host = await SupervisedHost.start({ command: "exec sleep 1000" });
  const stop = new AbortController();
  const pids: number[] = [];
  const { end } = keep(host, {
    signal: stop.signal,
    onState: (state) => {
      if (state.kind !== "running" || !state.isReady) return;
      pids.push(state.pid);
      if (pids.length === 1) Deno.kill(host.guardPids[0]!, "SIGKILL");
      else stop.abort();
    },
  });
  assert.equal((await end).kind, "stopped");
  assert.equal(pids.length, 2);
  assert.deepEqual(await alive(pids), []);
});
