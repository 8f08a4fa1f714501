import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { CoolDown } from "../../../src/supervisor/cool_down.ts";
import {
  type RestartLoopEnd,
  type RestartLoopOptions,
  runWithRestarts,
} from "../../../src/supervisor/restart_loop.ts";
import type { CommandState } from "../../../src/supervisor/command_state.ts";
import { until } from "../../support/until.ts";
import { RawServer } from "../../support/raw_server.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import {
  crashAtStart,
  endCommand,
  FakeRunContext,
  LIMIT,
  obey,
  refuseToStart,
} from "../../support/fakes/guard.ts";
import { supervised } from "./supervised.ts";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import type { HealthOptions } from "../../../src/supervisor/health/health_checks.ts";

type Options = Omit<RestartLoopOptions, "restart" | "health"> & {
  restart: typeof RESTART;
  health: HealthOptions;
};

const RESTART = { initialDelayMs: 1, maxDelayMs: 4, attempts: 3, stableAfterMs: 60_000 };
const HEALTH = {
  readyTimeoutMs: 60_000,
  intervalMs: 1,
  timeoutMs: 5000,
  failures: 3,
};

/** Runs a command with fake guards, and records its states. */
function kept({ restart = RESTART, health, ...options }: Partial<Options> = {}) {
  const own = supervised();
  const stop = new AbortController();
  const states: CommandState[] = [];
  let onState: (state: CommandState) => unknown = () => {};
  const start = () =>
    runWithRestarts(own.supervisor, new FakeRunContext(), {
      restart: () => restart,
      health: new LatestValue(health),
      coolDown: new CoolDown(1000),
      onState: (state) => {
        states.push(state);
        onState(state);
      },
      logger: own.log.logger,
      signal: stop.signal,
      ...options,
    });
  return {
    ...own,
    states,
    stop,
    start,
    kinds: () => states.map(({ kind }) => kind),
    on: (listener: (state: CommandState) => unknown) => void (onState = listener),
    [Symbol.asyncDispose]: () => own[Symbol.asyncDispose](),
  };
}

/** A probe that always fails. */
const NEVER = { kind: "command", argv: ["false"] } as const;
/** A probe that never ends. */
const HANGING = {
  target: { kind: "command", argv: ["sleep", "1000"] },
  timeoutMs: 60_000,
} as const;

function gaveUp(end: RestartLoopEnd): Extract<RestartLoopEnd, { kind: "gave-up" }> {
  assert.equal(end.kind, "gave-up");
  return end as Extract<RestartLoopEnd, { kind: "gave-up" }>;
}

Deno.test("runWithRestarts() stops the command gracefully when its signal aborts", async () => {
  await using own = kept();
  own.on(({ kind }) => kind === "running" && own.stop.abort());
  const end = await own.start();
  assert.equal(end.kind, "stopped");
  assert.equal(end.lastEnd?.cause, "stop");
  assert.deepEqual([...new Set(own.kinds())], ["starting", "running", "stopping", "idle"]);
});

Deno.test("runWithRestarts() starts nothing if its signal is already aborted", async () => {
  await using own = kept();
  own.stop.abort();
  assert.deepEqual(await own.start(), { kind: "stopped", lastEnd: undefined });
  assert.deepEqual(own.kinds(), ["idle"]);
});

Deno.test("runWithRestarts() restarts a command that exited, even with exit code 0", async () => {
  await using own = kept();
  own.on((state) => {
    if (state.kind !== "running" || !state.isReady) return;
    if (state.restarts === 0) endCommand(own.system.guards[0]!, { code: 0 });
    else own.stop.abort();
  });
  await own.start();
  const waiting = own.states.find(({ kind }) => kind === "waiting");
  assert.deepEqual(waiting, {
    kind: "waiting",
    pauseMs: 1,
    restarts: 1,
    lastEnd: { cause: "exit", code: 0, signal: null, leftovers: 0, isGone: true },
  });
});

Deno.test("runWithRestarts() reports the states shown by the HTTP API", async () => {
  await using own = kept({ restart: { ...RESTART, attempts: 1 } });
  own.system.onOrder = crashAtStart;
  await own.start();
  const end = '{"cause":"exit","code":1,"signal":null,"leftovers":0,"isGone":true}';
  assert.equal(JSON.stringify(own.states[0]), '{"kind":"starting","restarts":0}');
  assert.match(
    JSON.stringify(own.states[1]),
    /^\{"kind":"running","pid":42,"startedAt":"[^"]+","isReady":false,"restarts":0\}$/,
  );
  assert.equal(
    JSON.stringify(own.states.at(-1)),
    `{"kind":"cooling-down","coolDownMs":1000,"reason":"crash-loop","lastEnd":${end}}`,
  );
});

Deno.test("runWithRestarts() gives up on a command that repeatedly exits immediately (T28)", async () => {
  await using own = kept();
  own.system.onOrder = crashAtStart;
  const end = gaveUp(await own.start());
  assert.deepEqual([end.reason, end.coolDownMs], ["crash-loop", 1000]);
  const pauses = own.states.flatMap((state) => state.kind === "waiting" ? [state.pauseMs] : []);
  assert.deepEqual(pauses, [1, 2]);
  assert.deepEqual(own.states.at(-1), {
    kind: "cooling-down",
    coolDownMs: 1000,
    reason: "crash-loop",
    lastEnd: { cause: "exit", code: 1, signal: null, leftovers: 0, isGone: true },
  });
  assert.match(await own.log.line(/gave up running the command/), /reason=crash-loop/);
});

Deno.test("runWithRestarts() increases its cool-down each time it gives up, until a run was stable (T28)", async () => {
  const coolDown = new CoolDown(1000);
  const options = { coolDown, restart: { ...RESTART, attempts: 1 } };
  const coolDowns: number[] = [];
  for (const stableAfterMs of [60_000, 60_000, 0, 60_000]) {
    await using own = kept({ ...options, restart: { ...options.restart, stableAfterMs } });
    own.system.onOrder = crashAtStart;
    own.on(({ kind }) => kind === "waiting" && own.stop.abort());
    const end = await own.start();
    if (end.kind === "gave-up") coolDowns.push(end.coolDownMs);
  }
  assert.deepEqual(coolDowns, [1000, 2000, 1000]);
});

Deno.test("runWithRestarts() keeps restarting with growing pauses until another master can lead", async () => {
  const answers = [false, undefined, false, true];
  await using own = kept({
    restart: { ...RESTART, attempts: 2 },
    canAnotherLead: () => Promise.resolve(answers.shift()),
  });
  own.system.onOrder = crashAtStart;
  assert.equal(gaveUp(await own.start()).retryMs, 4);
  const pauses = own.states.filter((state) => state.kind === "waiting");
  assert.deepEqual(pauses.map(({ pauseMs, reason }) => [pauseMs, reason]), [
    [1, undefined],
    [2, "crash-loop"],
    [4, "crash-loop"],
    [4, "crash-loop"],
  ]);
});

Deno.test("runWithRestarts() does not make a master that joins wait for the end of a pause", async () => {
  const answers = [false, true];
  await using own = kept({
    restart: { ...RESTART, attempts: 1, initialDelayMs: 3_600_000, maxDelayMs: 3_600_000 },
    canAnotherLead: () => Promise.resolve(answers.shift()),
  });
  own.system.onOrder = crashAtStart;
  assert.equal(gaveUp(await own.start()).reason, "crash-loop");
});

Deno.test("runWithRestarts() does not count a long wait for readiness as a stable run", async () => {
  const coolDown = new CoolDown(1000);
  const answers = [false, false, true];
  coolDown.giveUp();
  await using own = kept({
    coolDown,
    restart: { ...RESTART, stableAfterMs: 1 },
    health: { ...HEALTH, target: NEVER, readyTimeoutMs: 30 },
    canAnotherLead: () => Promise.resolve(answers.shift()),
  });
  const { retryMs, coolDownMs } = gaveUp(await own.start());
  assert.deepEqual([retryMs, coolDownMs], [4, 2000]);
});

Deno.test("runWithRestarts() gives up immediately on a program that does not exist", async () => {
  await using own = kept();
  own.system.onOrder = refuseToStart;
  const end = gaveUp(await own.start());
  assert.deepEqual([end.reason, end.lastEnd], ["cannot-start", {
    cause: "not-started",
    error: "Cannot run serve: none",
    isGone: true,
  }]);
  await own.log.line(/could not start the command.*Cannot run serve: none/);
});

Deno.test("runWithRestarts() does not count an exit at the deadline as a failure", async () => {
  await using own = kept({ restart: { ...RESTART, attempts: 1 } });
  own.on((state) => {
    if (state.kind !== "running" || !state.isReady) return;
    if (state.restarts < 3) endCommand(own.system.guards.at(-1)!, { cause: "deadline" });
    else own.stop.abort();
  });
  assert.equal((await own.start()).kind, "stopped");
});

Deno.test("runWithRestarts() reports a command as ready only when its probe succeeds", async () => {
  await using directory = await TestDirectory.create();
  const flag = directory.path("ready");
  await using own = kept({
    health: {
      ...HEALTH,
      target: { kind: "command", argv: ["test", "-e", flag] },
      intervalMs: 60_000,
    },
  });
  let isAllowed = false;
  own.on(async (state) => {
    if (state.kind !== "running") return;
    if (state.isReady) {
      assert.ok(isAllowed);
      return own.stop.abort();
    }
    await delay(50, LIMIT);
    isAllowed = true;
    await Deno.writeTextFile(flag, "");
  });
  assert.equal((await own.start()).kind, "stopped");
  assert.ok(own.states.some((state) => state.kind === "running" && state.isReady));
});

Deno.test("runWithRestarts() gives up on a command that is not ready in time, and stops it (T12)", async () => {
  await using own = kept({ health: { ...HEALTH, target: NEVER, readyTimeoutMs: 30 } });
  const end = gaveUp(await own.start());
  assert.deepEqual([end.reason, end.lastEnd.cause], ["not-ready", "stop"]);
  assert.ok(!own.states.some((state) => state.kind === "running" && state.isReady));
  await own.system.guards[0]!.order("stop");
  await own.log.line(/the command was not ready in time/);
});

Deno.test("runWithRestarts() stops an unhealthy command and gives up", async () => {
  const server = RawServer.start(() => Promise.resolve());
  const target = { kind: "tcp", host: "127.0.0.1", port: server.port } as const;
  await using own = kept({ health: { ...HEALTH, target } });
  own.on((state) => {
    if (state.kind === "running" && state.isReady) void server[Symbol.asyncDispose]();
  });
  const end = gaveUp(await own.start());
  assert.deepEqual([end.reason, end.lastEnd.cause], ["unhealthy", "stop"]);
  assert.match(await own.log.line(/health check failed failed=3/), /refused/);
});

Deno.test("runWithRestarts() tolerates occasional probe failures", async () => {
  await using directory = await TestDirectory.create();
  const flag = await directory.write("flag", "");
  // Fails every second time.
  const script = 'if [ -s "$0" ]; then : >"$0"; else echo asked >"$0"; exit 1; fi';
  await using own = kept({
    health: {
      ...HEALTH,
      failures: 2,
      target: { kind: "command", argv: ["sh", "-c", script, flag] },
    },
  });
  const running = own.start();
  const failures = () => own.log.lines.filter((line) => /health check failed/.test(line));
  await until(failures, ({ length }) => length >= 6);
  own.stop.abort();
  assert.equal((await running).kind, "stopped");
});

Deno.test("runWithRestarts() ends immediately when stopped while a probe hangs", async () => {
  await using own = kept({ health: { ...HEALTH, ...HANGING } });
  own.on(({ kind }) => kind === "running" && own.stop.abort());
  assert.equal((await own.start()).kind, "stopped");
});

Deno.test("runWithRestarts() detects that a command exited while its probe hangs (T33)", async () => {
  await using own = kept({
    health: { ...HEALTH, ...HANGING },
    restart: { ...RESTART, attempts: 1 },
  });
  own.on(({ kind }) => kind === "running" && endCommand(own.system.guards[0]!, { code: 9 }));
  assert.equal(gaveUp(await own.start()).reason, "crash-loop");
});

Deno.test("runWithRestarts() ends immediately when stopped during a pause", async () => {
  await using own = kept({ restart: { ...RESTART, initialDelayMs: 60_000, maxDelayMs: 60_000 } });
  own.on(({ kind }) => {
    if (kind === "running") endCommand(own.system.guards[0]!);
    if (kind === "waiting") own.stop.abort();
  });
  assert.equal((await own.start()).kind, "stopped");
});

Deno.test("runWithRestarts() ends immediately when stopped while the command starts", async () => {
  await using own = kept();
  own.system.onOrder = (order, guard) => {
    if (order.kind === "run") own.stop.abort();
    obey(order, guard);
  };
  assert.equal((await own.start()).kind, "stopped");
});

Deno.test("runWithRestarts() never gives up with unlimited attempts", async () => {
  await using own = kept({ restart: { ...RESTART, maxDelayMs: 1, attempts: Infinity } });
  own.system.onOrder = refuseToStart;
  own.on((state) => state.kind === "waiting" && state.restarts === 10 && own.stop.abort());
  assert.equal((await own.start()).kind, "stopped");
});
