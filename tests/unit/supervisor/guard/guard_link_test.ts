import assert from "node:assert/strict";
import { type CommandReport, GuardLink } from "../../../../src/supervisor/guard/guard_link.ts";
import { CLOCK_AHEAD_MS, FakeSystem, LIMIT } from "../../../support/fakes/guard.ts";
import { aborted } from "../../../../src/base/async/abortable.ts";

const { signal } = LIMIT;

function openLink(options: { now?: () => number } = {}) {
  const system = new FakeSystem();
  const guard = system.spawn();
  const link = new GuardLink(guard, options);
  return {
    system,
    guard,
    link,
    async [Symbol.asyncDispose]() {
      guard.end();
      await link.exited;
    },
  };
}

Deno.test("GuardLink converts a deadline to the guard's clock, never too late", async () => {
  await using open = openLink();
  await open.link.requestClock({ limitMs: 5000, signal });
  const now = performance.now();
  const guardTime = open.link.toGuardTime(now)!;
  assert.ok(guardTime <= now + CLOCK_AHEAD_MS);
  assert.ok(guardTime > now + CLOCK_AHEAD_MS - 5000);
});

Deno.test("GuardLink uses the most accurate of several answers", async () => {
  // The longer a response takes, the slower the guard's clock seems.
  let lateMs = 0;
  await using open = openLink({ now: () => performance.now() + lateMs });
  for (lateMs of [50_000, 0, 90_000]) await open.link.requestClock({ limitMs: 5000, signal });
  assert.ok(open.link.toGuardTime(0)! > CLOCK_AHEAD_MS - 50_000);
});

Deno.test("GuardLink sends null for no deadline, and 0 for one long past", async () => {
  await using open = openLink();
  await open.link.requestClock({ limitMs: 5000, signal });
  assert.equal(open.link.toGuardTime(Infinity), null);
  assert.equal(open.link.toGuardTime(-Infinity), 0);
  assert.equal(open.link.toGuardTime(NaN), 0);
});

Deno.test("GuardLink does not wait forever for an answer (T19)", async () => {
  await using open = openLink();
  open.guard.isFrozen.set(true);
  await assert.rejects(open.link.requestClock({ limitMs: 1, signal }), { name: "TimeoutError" });
  const stop = new AbortController();
  const asked = open.link.requestClock({ limitMs: 60_000, signal: stop.signal });
  stop.abort(new Error("enough"));
  await assert.rejects(asked, { message: "enough" });
});

Deno.test("GuardLink reports the guard's exit after all its messages", async () => {
  await using open = openLink();
  const reports: CommandReport[] = [];
  open.link.listen((report) => {
    assert.equal(open.link.gone.aborted, false);
    reports.push(report);
  });
  open.guard.report({ kind: "started", pid: 7 });
  open.guard.end();
  await aborted(open.link.gone);
  assert.deepEqual(reports, [{ kind: "started", pid: 7 }]);
  await assert.rejects(
    open.link.requestClock({ limitMs: 5000, signal }),
    /The guard process ended/,
  );
  open.link.send({ kind: "stop", graceMs: 0 });
});

Deno.test("GuardLink does not wait for a pipe that another process keeps open", async () => {
  await using open = openLink();
  open.guard.end({ closesPipe: false });
  await aborted(open.link.gone);
});

for (const line of ["no JSON\n", '{"kind":"started","pid":"seven"}\n', '{"kind":"sung"}\n']) {
  Deno.test(`GuardLink kills a guard that sends ${line.trim()}`, async () => {
    await using open = openLink();
    open.guard.write(line);
    await aborted(open.link.gone);
    assert.match(String(open.link.gone.reason), /The guard process sent an invalid report/);
    await open.link.exited;
    assert.deepEqual(open.system.events, ["guard 0 killed"]);
  });
}
