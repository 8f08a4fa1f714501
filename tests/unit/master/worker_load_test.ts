import assert from "node:assert/strict";
import { WorkerLoad } from "../../../src/master/worker_load.ts";

function setUp() {
  const clock = { ms: 0, busyMs: 0 };
  const load = new WorkerLoad({
    heartbeatIntervalMs: 10_000,
    now: () => clock.ms,
    busyMs: () => clock.busyMs,
  });
  load.review(0);
  const pass = ({ ms = 10_000, busyMs = 0, calls = 0 }) => {
    clock.ms += ms;
    clock.busyMs += busyMs;
    for (let call = 0; call < calls; call++) load.countCall();
    load.review(10_000);
  };
  return { load, pass };
}

Deno.test("listeningMs() leaves out the time in which the leader was behind or did not run", () => {
  const { load, pass } = setUp();
  pass({ busyMs: 7000 });
  assert.equal(load.listeningMs(), 10_000);
  pass({ busyMs: 9900 });
  pass({ ms: 60_000 });
  assert.equal(load.listeningMs(), 10_000);
  pass({});
  assert.equal(load.listeningMs(), 20_000);
});

Deno.test("review() advises an interval that halves the load, while workers keep the leader behind", () => {
  const { load, pass } = setUp();
  pass({ busyMs: 10_000, calls: 4000 });
  assert.equal(load.advisedIntervalMs, 50_000);
  pass({ busyMs: 7000, calls: 10_000 });
  assert.equal(load.advisedIntervalMs, undefined);
  pass({ busyMs: 10_000, calls: 3 });
  assert.equal(load.advisedIntervalMs, undefined, "other clients keep the port busy");
});
