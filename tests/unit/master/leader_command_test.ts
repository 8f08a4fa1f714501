import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import type { LeaderSettings } from "../../../src/config/sections/leader_command.ts";
import {
  LeaderCommand,
  type LeaderCommandOptions,
  type StartOptions,
} from "../../../src/master/leader_command.ts";
import { isCommandReady } from "../../../src/master/policy/defects.ts";
import type { CommandState } from "../../../src/supervisor/command_state.ts";
import type { GuardOrder } from "../../../src/supervisor/guard/guard_protocol.ts";
import {
  CLOCK_AHEAD_MS,
  crashAtStart,
  endCommand,
  type FakeGuard,
  FakeSystem,
  LIMIT,
} from "../../support/fakes/guard.ts";
import { FakeLeadership, FakeServices } from "../../support/fakes/services.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const ADDRESS = { host: "localhost", webuiPort: 8081, rpcPort: 6123 };
const HOUR_MS = 3_600_000;
const SLOW_ANSWER_MS = 300;

/** A LeaderCommand with fake guards. */
function leaderCommand(
  options: Partial<LeaderCommandOptions> = {},
  settings: Partial<LeaderSettings> = {},
) {
  const system = new FakeSystem();
  const log = recordedLog();
  const command = new LeaderCommand({
    command: {
      kind: "command",
      argv: ["lead"],
      standby: "cold",
      reloadSignal: "SIGHUP",
      stopGraceMs: 0,
      logMaxBytes: 1000,
      restart: { initialDelayMs: 1, maxDelayMs: 1, attempts: 2, stableAfterMs: 60_000 },
      readyTimeoutMs: 1000,
      health: { intervalMs: 1000, timeoutMs: 1000, failures: 1 },
      coolDownMs: 1000,
      ...settings,
    },
    confDir: "/conf",
    tickTimeMs: 2000,
    guard: ["guard"],
    logFile: "/log/command.log",
    logKept: 1,
    logger: log.logger,
    system,
    ...options,
  });
  const leadership = new FakeLeadership(new FakeServices(), 1n);
  const stop = new AbortController();
  return {
    system,
    log,
    command,
    leadership,
    stop,
    start: (term: Partial<StartOptions> = {}) =>
      command.start(leadership, {
        address: ADDRESS,
        signal: stop.signal,
        sessionTimeoutMs: undefined,
        ...term,
      }),
    [Symbol.asyncDispose]: () => command[Symbol.asyncDispose](),
  };
}

Deno.test("LeaderCommand stops its command and becomes idle when the leader stops early", async () => {
  await using own = leaderCommand();
  const started = own.start();
  assert.ok(await started.ready);
  assert.equal(own.command.state.value.kind, "running");
  await started[Symbol.asyncDispose]();
  await own.system.guards[0]!.order("stop");
  assert.deepEqual(own.command.state.value, { kind: "idle" });
});

Deno.test("LeaderCommand shows its last failure until the cool-down ends", async () => {
  await using own = leaderCommand();
  own.system.onOrder = crashAtStart;
  const started = own.start();
  await own.command.state.until((state) => "reason" in state, own.stop);
  await started[Symbol.asyncDispose]();
  own.command.showCoolDown(1000);
  assert.equal(
    JSON.stringify(own.command.state.value),
    '{"kind":"cooling-down","coolDownMs":1000,"reason":"crash-loop",' +
      '"lastEnd":{"cause":"exit","code":1,"signal":null,"leftovers":0,"isGone":true}}',
  );
  assert.equal(own.command.status.kind, "cooling-down");
  own.command.endCoolDown();
  assert.equal(own.command.state.value.kind, "idle");
});

Deno.test("LeaderCommand reports an error that prevents its start", async () => {
  const error = new Error("cannot record the command");
  await using own = leaderCommand({
    onWorkload: (workload) => {
      if (workload !== undefined) throw error;
    },
  });
  await using started = own.start();
  await assert.rejects(started.ready, error);
  await assert.rejects(started.end, error);
});

Deno.test("LeaderCommand keeps leadership while its command may be running, but no longer than its lease", async () => {
  await using own = leaderCommand();
  const { system, leadership, stop, log } = own;
  const leaseMs = 3_600_000;
  leadership.renew(system.now() + leaseMs);
  system.onKillWorkload = () => Promise.resolve({ killed: 0, left: 1 });
  system.onOrder = leaveProcess;
  const started = own.start();
  await started.ready;
  stop.abort();
  assert.deepEqual(await started.end, {});
  const stopping = started[Symbol.asyncDispose]();
  await log.line(/keeping leadership because the command may be alive/);
  // The daemon is running, so that the lease is still extended.
  leadership.renew(Infinity);
  assert.doesNotMatch(log.lines.join(""), /releasing leadership/);
  system.skippedMs = leaseMs;
  await stopping;
  await log.line(/releasing leadership although the command may be alive/);
});

Deno.test("LeaderCommand keeps leadership until every process of its command is killed", async () => {
  await using own = leaderCommand();
  const { system, stop, log } = own;
  let isGone = false;
  system.onKillWorkload = () => Promise.resolve({ killed: 0, left: isGone ? 0 : 1 });
  system.onOrder = leaveProcess;
  const started = own.start();
  await started.ready;
  stop.abort();
  const stopping = started[Symbol.asyncDispose]().then(() => assert.ok(isGone));
  await log.line(/keeping leadership because the command may be alive/);
  isGone = true;
  await stopping;
});

Deno.test("LeaderCommand has its command killed early enough for the cleanup", async () => {
  await using own = leaderCommand({}, { cleanup: { argv: ["true"], timeoutMs: HOUR_MS } });
  own.leadership.renew(own.system.now() + 3 * HOUR_MS);
  await using started = own.start();
  await started.ready;
  assert.equal(hoursUntil(await own.system.guards[0]!.order("run")), 2);
});

Deno.test("LeaderCommand gives its guard the shorter lease of a watchdog", async () => {
  await using own = leaderCommand();
  const lease = new FakeLeadership(new FakeServices(), 1n);
  own.leadership.renew(own.system.now() + 3 * HOUR_MS);
  lease.renew(own.system.now() + HOUR_MS);
  await using started = own.start({ lease });
  await started.ready;
  assert.equal(hoursUntil(await own.system.guards[0]!.order("run")), 1);
});

Deno.test("LeaderCommand tells its guard of a loss of leadership during a planned stop", async () => {
  await using own = leaderCommand({}, { stopTimeoutMs: HOUR_MS });
  const { system, leadership, stop } = own;
  system.onOrder = (order, guard) => {
    if (order.kind === "run") guard.report({ kind: "started", pid: 42 });
  };
  leadership.renew(system.now() + 3 * HOUR_MS);
  await using started = own.start();
  await started.ready;
  const guard = system.guards[0]!;
  using cleanup = new DisposableStack();
  cleanup.defer(() => endCommand(guard, { cause: "stop" }));
  stop.abort();
  await guard.order("stop");
  // A loss is no renewal, so only the signal announces this deadline.
  const deadline = system.now() + HOUR_MS;
  leadership.deadline = () => deadline;
  leadership.lose("the latch node was deleted");
  await until(
    () => guard.orders.findLast((order) => order.kind === "deadline"),
    (order) => order !== undefined && hoursUntil(order) === 1,
  );
});

Deno.test("LeaderCommand starts nothing until its replica is promoted", async () => {
  let problem: string | undefined = "the record cannot be written";
  await using own = leaderCommand({
    replica: {
      promote: () => problem ? Promise.reject(new Error(problem)) : Promise.resolve(),
      requireMounts: () => Promise.resolve(),
    },
  });
  await using started = own.start();
  await own.command.state.until(({ kind }) => kind === "waiting" || kind === "running", own.stop);
  const orders = own.system.guards.flatMap(({ orders }) => orders);
  assert.deepEqual(orders.filter(({ kind }) => kind === "run"), []);
  problem = undefined;
  assert.ok(await started.ready);
});

Deno.test("LeaderCommand does not take a slow server that already has the port for its command", async () => {
  const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
  await using oldCopy = Deno.serve(options, async () => {
    await delay(SLOW_ANSWER_MS, LIMIT);
    return new Response("ready");
  });
  await using own = leaderCommand(
    {},
    {
      ready: { kind: "http", url: `http://127.0.0.1:${oldCopy.addr.port}/` },
      // The state shows the error of the check after half of this.
      readyTimeoutMs: 8 * SLOW_ANSWER_MS,
      health: { intervalMs: HOUR_MS, timeoutMs: HOUR_MS, failures: 1 },
    },
  );
  await using _ = own.start();
  const isRefused = (state: CommandState) =>
    "checkError" in state && /had it before the command started/.test(state.checkError!);
  const state = await own.command.state.until(
    (state) => isCommandReady(state) || isRefused(state),
    { signal: testTimeout() },
  );
  assert.ok(!isCommandReady(state), "the other server has passed the check");
});

/** Rounded, so that the time which a test takes does not matter. */
function hoursUntil({ deadline }: { deadline?: number | null }): number {
  return Math.round(((deadline ?? Infinity) - CLOCK_AHEAD_MS - performance.now()) / HOUR_MS);
}

/** A guard whose command leaves a process that cannot be killed. */
function leaveProcess(order: GuardOrder, guard: FakeGuard): void {
  if (order.kind === "run") guard.report({ kind: "started", pid: 42 });
  if (order.kind === "stop") endCommand(guard, { cause: "stop", leftovers: 1 });
}
