import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { type RestartLoopOptions, runWithRestarts } from "../../../src/supervisor/restart_loop.ts";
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
import { type Restarted, runUntilFailing } from "../../support/restarts.ts";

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
    runUntilFailing(own.supervisor, new FakeRunContext(), {
      restart: () => restart,
      health: new LatestValue(health),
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

function failing(end: Restarted): Restarted {
  assert.equal(end.kind, "failing");
  return end;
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
    JSON.stringify(own.states.at(-2)),
    `{"kind":"waiting","pauseMs":1,"restarts":1,"lastEnd":${end},"reason":"crash-loop"}`,
  );
});

/** The first pauses, and the failure that is reported with each. */
async function pausesOf({ restart = RESTART, health }: Partial<Options>): Promise<unknown[]> {
  await using own = supervised();
  if (health === undefined) own.system.onOrder = crashAtStart;
  const stop = new AbortController();
  const pauses: unknown[] = [];
  await runWithRestarts(own.supervisor, new FakeRunContext(), {
    restart: () => restart,
    health: new LatestValue(health),
    onState(state) {
      if (state.kind === "waiting" && pauses.push([state.pauseMs, state.reason]) === 4) {
        stop.abort();
      }
    },
    logger: own.log.logger,
    signal: stop.signal,
  });
  return pauses;
}

Deno.test("runWithRestarts() reports a command that repeatedly exits immediately, and keeps restarting it (T28)", async () => {
  assert.deepEqual(await pausesOf({}), [
    [1, undefined],
    [2, undefined],
    [4, "crash-loop"],
    [4, "crash-loop"],
  ]);
});

Deno.test("runWithRestarts() does not count a long wait for readiness as a stable run", async () => {
  const pauses = await pausesOf({
    restart: { ...RESTART, stableAfterMs: 1 },
    health: { ...HEALTH, target: NEVER, readyTimeoutMs: 30 },
  });
  assert.deepEqual(pauses, [1, 2, 4, 4].map((ms) => [ms, "not-ready"]));
});

Deno.test("runWithRestarts() immediately reports a program that does not exist", async () => {
  await using own = kept();
  own.system.onOrder = refuseToStart;
  const end = failing(await own.start());
  assert.deepEqual(
    [end.reason, end.lastEnd],
    ["cannot-start", {
      cause: "not-started",
      error: "Cannot run serve: none",
      isGone: true,
    }],
  );
  await own.log.line(/could not start the command.*Cannot run serve: none/);
});

Deno.test("runWithRestarts() counts a stop at the deadline as a failure", async () => {
  await using own = kept({ restart: { ...RESTART, attempts: 1 } });
  own.on((state) => {
    if (state.kind !== "running" || !state.isReady) return;
    endCommand(own.system.guards.at(-1)!, { cause: "deadline" });
  });
  assert.equal((await own.start()).kind, "failing");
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

Deno.test("runWithRestarts() reports a command that is not ready in time, and stops it (T12)", async () => {
  await using own = kept({ health: { ...HEALTH, target: NEVER, readyTimeoutMs: 30 } });
  const end = failing(await own.start());
  assert.deepEqual([end.reason, end.lastEnd?.cause], ["not-ready", "stop"]);
  assert.ok(!own.states.some((state) => state.kind === "running" && state.isReady));
  await own.system.guards[0]!.order("stop");
  await own.log.line(/the command was not ready in time/);
});

Deno.test("runWithRestarts() stops an unhealthy command and reports it", async () => {
  const server = RawServer.start(() => Promise.resolve());
  const target = { kind: "tcp", host: "127.0.0.1", port: server.port } as const;
  await using own = kept({ health: { ...HEALTH, target } });
  own.on((state) => {
    if (state.kind === "running" && state.isReady) void server[Symbol.asyncDispose]();
  });
  const end = failing(await own.start());
  assert.deepEqual([end.reason, end.lastEnd?.cause], ["unhealthy", "stop"]);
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
  assert.equal(failing(await own.start()).reason, "crash-loop");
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

Deno.test("runWithRestarts() reports no failure with unlimited attempts", async () => {
  await using own = kept({ restart: { ...RESTART, maxDelayMs: 1, attempts: Infinity } });
  own.system.onOrder = refuseToStart;
  own.on((state) => state.kind === "waiting" && state.restarts === 10 && own.stop.abort());
  assert.equal((await own.start()).kind, "stopped");
});
