import assert from "node:assert/strict";
import { CommandStartError } from "../../../src/supervisor/command_state.ts";
import { until } from "../../support/until.ts";
import {
  CLOCK_AHEAD_MS,
  endCommand,
  FakeRunContext,
  LIMIT,
  obey,
  refuseToStart,
} from "../../support/fakes/guard.ts";
import { supervised } from "./supervised.ts";

const SLOW_TO_STOP = { argv: ["serve"], stopGraceMs: 60_000, logMaxBytes: 1000 } as const;

Deno.test("Supervisor starts a guard in advance", async () => {
  await using own = supervised();
  const guard = await own.system.guard(0);
  await guard.asked(3);
  assert.ok(guard.orders.every(({ kind }) => kind === "clock"));
});

Deno.test("start() sends the guard the command and its deadline", async () => {
  await using own = supervised();
  const deadline = performance.now() + 60_000;
  const running = await own.supervisor.start(new FakeRunContext(deadline), LIMIT);
  assert.equal(running.pid, 42);
  const order = await own.system.guards[0]!.order("run");
  assert.deepEqual(
    { ...order, deadline: null },
    {
      kind: "run",
      command: ["serve", "--now"],
      environment: { MASTERD_EPOCH: "7" },
      deadline: null,
      stopGraceMs: 0,
      logFile: "/log/command.out",
      logMaxBytes: 1000,
      reportsUntracked: true,
      logKept: 3,
    },
  );
  assert.ok(order.deadline! <= deadline + CLOCK_AHEAD_MS);
  assert.ok(order.deadline! > performance.now() + CLOCK_AHEAD_MS);
});

Deno.test("start() forwards each new deadline until the command exits", async () => {
  await using own = supervised();
  const term = new FakeRunContext(performance.now() + 60_000);
  const running = await own.supervisor.start(term, LIMIT);
  term.renew(Infinity);
  const guard = own.system.guards[0]!;
  assert.deepEqual(await guard.order("deadline"), { kind: "deadline", deadline: null });
  endCommand(guard);
  await running.ended;
  await own.system.guard(1);
  assert.equal(term.listeners.size, 0);
});

Deno.test("start() starts nothing once the deadline has passed", async () => {
  await using own = supervised();
  await assert.rejects(own.supervisor.start(new FakeRunContext(performance.now()), LIMIT), {
    name: "CommandStartError",
    message: "Cannot start the command: its deadline has passed",
    problem: "deadline",
    isPermanent: false,
  });
  assert.ok(own.system.guards[0]!.orders.every(({ kind }) => kind === "clock"));
});

Deno.test("start() rejects with the guard's reason why a command cannot start", async () => {
  await using own = supervised();
  own.system.onOrder = refuseToStart;
  const error = await own.supervisor.start(new FakeRunContext(), LIMIT).catch((error) => error);
  assert.ok(error instanceof CommandStartError);
  assert.equal(error.message, "Cannot run serve: none");
  assert.deepEqual([error.problem, error.isPermanent, error.isGone], ["command", true, true]);
  own.system.onOrder = obey;
  await own.supervisor.start(new FakeRunContext(), LIMIT);
});

Deno.test("start() reports a refusal during the last grace period as the end of the lease", async () => {
  await using own = supervised({ command: SLOW_TO_STOP });
  const term = new FakeRunContext(performance.now() + 70_000);
  own.system.onOrder = (order, guard) => {
    if (order.kind !== "run") return;
    own.system.skippedMs = 20_000;
    // A later extension of the lease does not turn the refusal into a failure of the command.
    term.renew(Infinity);
    guard.report({
      kind: "not-started",
      isLate: true,
      error: "The lease ends",
      isPermanent: false,
    });
    guard.end();
  };
  await assert.rejects(own.supervisor.start(term, LIMIT), { problem: "deadline" });
});

Deno.test("start() waits for a lease that is long enough to stop the command", async () => {
  await using own = supervised({ command: SLOW_TO_STOP });
  const term = new FakeRunContext(performance.now() + 30_000);
  const starting = own.supervisor.start(term, LIMIT);
  await until(() => term.listeners.size, (size) => size > 0);
  const longer = performance.now() + 50_000;
  term.renew(longer);
  await until(() => term.listeners.size, (size) => size > 0);
  assert.ok(own.system.guards[0]!.orders.every(({ kind }) => kind === "clock"));
  const longest = performance.now() + 90_000;
  term.renew(longest);
  await starting;
  const { deadline } = await own.system.guards[0]!.order("run");
  assert.ok(deadline! > longer + CLOCK_AHEAD_MS);
});

Deno.test("start() stops waiting for the lease when its signal aborts or leadership ends", async () => {
  await using own = supervised({ command: SLOW_TO_STOP });
  const stop = new AbortController();
  const term = new FakeRunContext(performance.now() + 30_000);
  const starting = own.supervisor.start(term, stop);
  await until(() => term.listeners.size, (size) => size > 0);
  stop.abort(new Error("enough"));
  await assert.rejects(starting, { message: "enough" });
  assert.equal(term.listeners.size, 0);
  const ending = new FakeRunContext(performance.now() + 20);
  await assert.rejects(own.supervisor.start(ending, LIMIT), { problem: "deadline" });
  await own.supervisor.start(new FakeRunContext(), LIMIT);
});

Deno.test("start() starts nothing while processes of the previous command remain", async () => {
  const received: unknown[] = [];
  await using own = supervised({ onWorkload: (workload) => void received.push(workload) });
  const first = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.onKillWorkload = () => Promise.resolve({ killed: 0, left: 1 });
  own.system.guards[0]!.end();
  await first.ended;
  const error = await own.supervisor.start(new FakeRunContext(), LIMIT).catch((error) => error);
  assert.ok(error instanceof CommandStartError);
  assert.deepEqual([error.problem, error.isPermanent, error.isGone], ["guard", false, false]);
  // The workload must remain recorded for a process that finds this daemon dead.
  assert.deepEqual(received.at(-1), { id: first.workloadId, cgroup: "/cgroup" });
  own.system.onKillWorkload = () => Promise.resolve({ killed: 1, left: 0 });
  await own.supervisor.start(new FakeRunContext(), LIMIT);
  const runs = own.system.guards.flatMap(({ orders }) =>
    orders.filter(({ kind }) => kind === "run")
  );
  assert.equal(runs.length, 2);
});

Deno.test("signal() reaches a command that is starting", async () => {
  await using own = supervised();
  own.system.onOrder = (order) => {
    if (order.kind === "run") own.supervisor.signal("SIGHUP");
  };
  const starting = own.supervisor.start(new FakeRunContext(), LIMIT);
  const guard = await own.system.guard(0);
  await guard.order("run");
  await guard.asked(6);
  assert.ok(guard.orders.every(({ kind }) => kind !== "signal"));
  own.system.onOrder = obey;
  guard.report({ kind: "started", pid: 42 });
  await starting;
  assert.equal((await guard.order("signal")).signal, "SIGHUP");
});

Deno.test("start() stops a command immediately if its signal aborts during the start", async () => {
  await using own = supervised();
  const stop = new AbortController();
  own.system.onOrder = (order, guard) => {
    if (order.kind === "run") stop.abort(new Error("enough"));
    if (order.kind === "stop") endCommand(guard, { cause: "stop" });
  };
  await assert.rejects(own.supervisor.start(new FakeRunContext(), stop), { message: "enough" });
  assert.equal((await own.system.guards[0]!.order("stop")).graceMs, 0);
});

Deno.test("start() waits until the previous command is dead", async () => {
  await using own = supervised();
  const first = await own.supervisor.start(new FakeRunContext(), LIMIT);
  let isFirstGone = false;
  const second = own.supervisor.start(new FakeRunContext(), LIMIT).then((running) => {
    assert.ok(isFirstGone);
    return running;
  });
  const end = first.ended.then(() => void (isFirstGone = true));
  await first.stop();
  await Promise.all([second, end]);
  assert.equal(own.system.guards.length, 2);
});

Deno.test("start() replaces an idle guard that was frozen meanwhile", async () => {
  await using own = supervised();
  const guard = await own.system.guard(0);
  await guard.asked(3);
  guard.isFrozen.set(true);
  own.system.limits.answerMs = 50;
  await own.supervisor.start(new FakeRunContext(), LIMIT);
  assert.deepEqual(own.system.events, ["guard 0 killed"]);
});

Deno.test("start() reports why no guard becomes ready", async () => {
  await using own = supervised();
  own.system.limits.readyMs = 50;
  own.system.onSpawn = (guard) => guard.end();
  const error = await own.supervisor.start(new FakeRunContext(), LIMIT).catch((error) => error);
  assert.match(error.message, /no guard process was ready within 50 ms/);
  assert.match(String(error.cause), /guard process/);
  assert.equal(error.problem, "guard");
});

Deno.test("a guard gets more time to start after each one that was too slow", async () => {
  await using own = supervised();
  const first = await own.system.guard(0);
  await first.asked(3);
  own.system.limits.readyMs = 5;
  own.system.onSpawn = (guard) => guard.isFrozen.set(true);
  first.end();
  await own.log.line(/took longer than 40 ms/);
});

Deno.test("Supervisor replaces a guard that is killed while it waits", async () => {
  await using own = supervised();
  const guard = await own.system.guard(0);
  guard.end();
  await own.log.line(/no guard process is ready/);
  await own.supervisor.start(new FakeRunContext(), LIMIT);
  assert.deepEqual(own.system.guards[1]!.orders.at(-1)?.kind, "run");
});

Deno.test("Supervisor reports the workload to kill before it starts, with its cgroup, and when it is gone", async () => {
  const received: unknown[] = [];
  await using own = supervised({ onWorkload: (workload) => void received.push(workload) });
  own.system.onOrder = (order, guard) => {
    if (order.kind === "run") assert.equal(received.length, 1);
    obey(order, guard);
  };
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  const id = running.workloadId;
  assert.deepEqual(received, [{ id, cgroup: "/cgroup" }]);
  await running.stop();
  await own.system.guard(1);
  assert.deepEqual(received.at(-1), undefined);
});

Deno.test("start() starts nothing if the workload cannot be recorded", async () => {
  await using own = supervised({
    onWorkload: () => {
      throw new Error("disk full");
    },
  });
  await assert.rejects(own.supervisor.start(new FakeRunContext(), LIMIT), { message: "disk full" });
  assert.ok(own.system.guards[0]!.orders.every(({ kind }) => kind === "clock"));
});

Deno.test("Supervisor stops its command when it is closed, and starts no new one", async () => {
  const own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  await own[Symbol.asyncDispose]();
  assert.equal((await running.ended).cause, "stop");
  await assert.rejects(
    own.supervisor.start(new FakeRunContext(), LIMIT),
    /The supervisor was closed/,
  );
});

/** Reports the end of a stopped command, but does not exit, like a guard that is still writing the log. */
const linger: typeof obey = (order, guard) => {
  if (order.kind !== "stop") return obey(order, guard);
  guard.report({ kind: "ended", code: 0, signal: null, cause: "stop", leftovers: 0 });
};

for (const when of ["before", "by"]) {
  Deno.test(`a guard may write the last output of a command that was stopped ${when} the close`, async () => {
    const own = supervised();
    own.system.onOrder = linger;
    const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
    if (when === "before") await running.stop();
    const closed = own[Symbol.asyncDispose]();
    await running.ended;
    // A close that kills guards needs no timer for that.
    await new Promise((resolve) => setTimeout(resolve));
    own.system.guards[0]!.end();
    await closed;
    assert.ok(!own.system.events.includes("guard 0 killed"));
  });
}

Deno.test("after a stop, the next guard starts late, unless a start is imminent", async () => {
  await using own = supervised();
  const { guards } = own.system;
  for (const isImminent of [true, false]) {
    const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
    const count = guards.length;
    await running.stop();
    await own.supervisor.untilSettled();
    if (isImminent) own.supervisor.prepare();
    await new Promise((resolve) => setTimeout(resolve));
    assert.equal(guards.length, count + Number(isImminent));
    await until(() => guards.length, (length) => length > count);
  }
});

Deno.test("closing kills a guard that does not exit after its command", async () => {
  const own = supervised();
  own.system.onOrder = linger;
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.limits.answerMs = 200;
  await running.stop();
  await own[Symbol.asyncDispose]();
  assert.ok(own.system.events.includes("guard 0 killed"));
});

for (const act of ["run", "activate"] as const) {
  Deno.test(`the order "${act}" waits until its after-stop hook is recorded, and is not sent if that fails`, async () => {
    const cleanup = { argv: ["umount"] as [string], timeoutMs: 1000 };
    const disk = Promise.withResolvers<void>();
    const recorded: unknown[] = [];
    await using own = supervised({
      command: { argv: ["serve"], stopGraceMs: 0, logMaxBytes: 1000, cleanup },
      onWorkload(workload) {
        recorded.push(workload?.afterStop);
        if (workload?.afterStop) return disk.promise;
      },
    });
    const { supervisor, system } = own;
    if (act === "activate") {
      await supervisor.start(Object.assign(new FakeRunContext(), { isStandby: true }), LIMIT);
    }
    const acting = supervisor[act === "run" ? "start" : "activate"](new FakeRunContext(), LIMIT);
    await until(() => recorded.at(-1), Boolean);
    disk.reject(new Error("the disk does not respond"));
    await assert.rejects(acting, /does not respond/);
    assert.ok(system.guards[0]!.orders.every(({ kind }) => kind !== act));
    assert.equal(recorded.at(-1), undefined);
  });
}

for (const [stopTimeoutMs, graceMs] of [[90_000, 1000], [250, 250]] as const) {
  Deno.test(`a short grace period and a stop-timeout of ${stopTimeoutMs} ms give ${graceMs} ms after failed checks`, async () => {
    await using own = supervised({ command: { ...SLOW_TO_STOP, stopGraceMs: 250, stopTimeoutMs } });
    const running = await own.supervisor.start(new FakeRunContext(Infinity), LIMIT);
    const [guard, stopped] = [own.system.guards[0]!, running.stop()];
    assert.equal((await guard.order("stop")).graceMs, graceMs);
    await stopped;
  });
}
