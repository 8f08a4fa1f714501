import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { endCommand, FakeRunContext, LIMIT, obey } from "../../support/fakes/guard.ts";
import { supervised } from "./supervised.ts";

const KILLED_BY_DAEMON = ["guard 0 killed", "workload killed /cgroup"];

Deno.test("ended resolves with the exit status of the command", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  endCommand(own.system.guards[0]!, { code: 3 });
  assert.deepEqual(await running.ended, {
    cause: "exit",
    code: 3,
    signal: null,
    leftovers: 0,
    isGone: true,
  });
  assert.deepEqual(await running.stop(), await running.ended);
  assert.match(await own.log.line(/command ended/), /cause=exit code=3 leftovers=0 isGone=true/);
});

Deno.test("signal() is forwarded to the guard", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  running.signal("SIGHUP");
  assert.deepEqual(await own.system.guards[0]!.order("signal"), {
    kind: "signal",
    signal: "SIGHUP",
  });
});

Deno.test("stop() sends the guard the latest deadline, then the grace period (T18)", async () => {
  await using own = supervised();
  const term = new FakeRunContext(performance.now() + 60_000);
  const running = await own.supervisor.start(term, LIMIT);
  await running.stop(30_000);
  const kinds = own.system.guards[0]!.orders.map(({ kind }) => kind);
  assert.deepEqual(kinds.filter((kind) => kind !== "clock"), ["run", "deadline", "stop"]);
  assert.equal((await own.system.guards[0]!.order("stop")).graceMs, 30_000);
});

Deno.test("stop() resolves only when the guard reports that all processes are dead (T17)", async () => {
  await using own = supervised();
  own.system.onOrder = (order, guard) => {
    if (order.kind !== "stop") obey(order, guard);
  };
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  let isDead = false;
  const stopped = running.stop(60_000).then(() => assert.ok(isDead));
  await own.system.guards[0]!.order("stop");
  isDead = true;
  endCommand(own.system.guards[0]!, { cause: "stop" });
  await stopped;
});

Deno.test("a command whose guard dies is killed by the daemon before it is reported as ended", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.onKillWorkload = () => Promise.resolve({ killed: 3, left: 0 });
  own.system.guards[0]!.end();
  const end = await running.ended;
  assert.deepEqual([end.cause, end.leftovers, end.isGone], ["guard-died", 0, true]);
  assert.deepEqual(own.system.events.slice(0, 1), ["workload killed /cgroup"]);
  await own.supervisor.start(new FakeRunContext(), LIMIT);
});

Deno.test("stop() works even if the guard is frozen: the daemon kills workload and guard", async () => {
  await using own = supervised();
  own.system.limits.checkIntervalMs = 3_600_000;
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  await own.system.guards[0]!.asked(5);
  own.system.limits.answerMs = 20;
  own.system.guards[0]!.isFrozen.set(true);
  const { cause } = await running.stop(1);
  assert.equal(cause, "guard-frozen");
  assert.deepEqual(own.system.events, ["workload killed /cgroup", ...KILLED_BY_DAEMON]);
});

Deno.test("stop() with a long grace period respects the deadline even if the guard is frozen (T18)", async () => {
  await using own = supervised();
  own.system.limits.checkIntervalMs = 3_600_000;
  const term = new FakeRunContext(performance.now() + 60_000);
  const running = await own.supervisor.start(term, LIMIT);
  await own.system.guards[0]!.asked(5);
  own.system.guards[0]!.isFrozen.set(true);
  own.system.limits.answerMs = 20;
  term.renew(performance.now());
  assert.equal((await running.stop(3_600_000)).cause, "guard-frozen");
});

Deno.test("a frozen guard is detected without a stop", async () => {
  await using own = supervised();
  own.system.limits.answerMs = 50;
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.guards[0]!.isFrozen.set(true);
  assert.equal((await running.ended).cause, "guard-frozen");
  assert.deepEqual(own.system.events.slice(0, 2), KILLED_BY_DAEMON);
});

Deno.test("one missed answer does not kill the guard, since this process may have been frozen (T5)", async () => {
  await using own = supervised();
  own.system.limits.answerMs = 50;
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  const guard = own.system.guards[0]!;
  guard.answersQuestions = false;
  const asked = guard.orders.length;
  await guard.asked(asked);
  guard.answersQuestions = true;
  await guard.asked(asked + 3);
  endCommand(guard);
  assert.equal((await running.ended).cause, "exit");
});

Deno.test("ended reports a process that cannot be killed", async () => {
  const received: unknown[] = [];
  await using own = supervised({ onWorkload: (workload) => void received.push(workload) });
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.onKillWorkload = () => Promise.resolve({ killed: 0, left: 1 });
  own.system.guards[0]!.end();
  assert.equal((await running.ended).isGone, false);
  await own.system.guard(1);
  assert.deepEqual(received.at(-1), { id: running.workloadId, cgroup: "/cgroup" });
  assert.equal(own.supervisor.protection?.unfinished, "1 processes of the command survive SIGKILL");
});

Deno.test("ended reports that the guard could not kill all processes, and lets it continue", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  const guard = own.system.guards[0]!;
  own.system.limits.answerMs = 0;
  guard.report({ kind: "ended", code: 0, signal: null, cause: "exit", leftovers: 2 });
  assert.equal((await running.ended).isGone, false);
  await (await own.system.guard(1)).asked(1);
  // By now the daemon would have killed a guard that had finished.
  await delay(20, LIMIT);
  assert.deepEqual(own.system.events, []);
});

Deno.test("ended reports that the guard could not search for leftover processes", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  const ended = { kind: "ended", code: 0, signal: null, cause: "exit" } as const;
  own.system.guards[0]!.report({ ...ended, leftovers: null });
  assert.equal((await running.ended).isGone, false);
});

Deno.test("ended reports that neither guard nor daemon could search for leftover processes", async () => {
  await using own = supervised();
  const running = await own.supervisor.start(new FakeRunContext(), LIMIT);
  own.system.limits.killWorkloadMs = 1;
  own.system.onKillWorkload = () => new Promise(() => {});
  own.system.guards[0]!.end();
  assert.equal((await running.ended).isGone, false);
  await own.log.line(/cannot search for processes of the command.*longer than 1 ms/);
});

Deno.test("start() rejects when the guard dies instead of starting the command, after its workload was killed", async () => {
  await using own = supervised();
  own.system.onOrder = (order, guard) => {
    if (order.kind === "run") guard.end();
  };
  await assert.rejects(own.supervisor.start(new FakeRunContext(), LIMIT), {
    name: "CommandStartError",
    problem: "guard",
    isGone: true,
  });
  assert.ok(own.system.events.includes("workload killed /cgroup"));
});
