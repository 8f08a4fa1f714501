import assert from "node:assert/strict";
import {
  CLOCK_READ_INTERVAL_MS,
  SessionTracker,
  StallAwareClock,
  type TrackedSession,
} from "../../../../src/zookeeper/server/session_expiry.ts";

const TICK_MS = 2000;

function setUp() {
  const time = { nowMs: 300 };
  const tracker = new SessionTracker<TrackedSession>({
    tickTimeMs: TICK_MS,
    now: () => time.nowMs,
  });
  const add = (id: bigint, timeoutMs = 4000) => {
    const session = { id, timeoutMs, edgeMs: 0 };
    tracker.add(session);
    return session;
  };
  const expireAt = (nowMs: number) => {
    time.nowMs = nowMs;
    return tracker.takeExpired().map(({ id }) => id);
  };
  return { tracker, time, add, expireAt };
}

Deno.test("SessionTracker expires a session at the first tick after its timeout", () => {
  const { add, expireAt, tracker } = setUp();
  add(1n);
  assert.deepEqual(expireAt(5999), []);
  assert.equal(tracker.untilNextEdgeMs(), 1);
  assert.deepEqual(expireAt(6000), [1n]);
  assert.equal(tracker.get(1n), undefined);
  assert.deepEqual(expireAt(20_000), []);
});

Deno.test("SessionTracker never expires a session before its timeout, or more than a tick after it", () => {
  for (let touchedMs = 0; touchedMs < 3 * TICK_MS; touchedMs += 97) {
    const { add, expireAt, time, tracker } = setUp();
    time.nowMs = touchedMs;
    const session = add(1n);
    const lateMs = session.edgeMs - (touchedMs + session.timeoutMs);
    assert.ok(lateMs > 0 && lateMs <= TICK_MS, `${lateMs} ms late`);
    assert.deepEqual(expireAt(touchedMs + session.timeoutMs), []);
    assert.equal(tracker.size, 1);
  }
});

Deno.test("SessionTracker.touch() restarts the timeout, also with a new length", () => {
  const { add, expireAt, time, tracker } = setUp();
  const session = add(1n);
  time.nowMs = 5000;
  tracker.touch(session);
  assert.deepEqual(expireAt(9999), []);
  session.timeoutMs = 20_000;
  tracker.touch(session);
  assert.deepEqual(expireAt(29_999), []);
  assert.deepEqual(expireAt(30_000), [1n]);
});

Deno.test("SessionTracker.remove() removes a session, and a later touch() does not add it again", () => {
  const { add, expireAt, tracker } = setUp();
  const session = add(1n);
  tracker.remove(session);
  tracker.touch(session);
  assert.equal(tracker.size, 0);
  assert.deepEqual(expireAt(100_000), []);
});

Deno.test("SessionTracker.takeExpired() returns the sessions of all past ticks", () => {
  const { add, expireAt, tracker } = setUp();
  for (const id of [1n, 2n, 3n]) add(id, Number(id) * 4000);
  assert.deepEqual(tracker.edges().map(({ sessions }) => sessions.size), [1, 1, 1]);
  assert.deepEqual(expireAt(10_100), [1n, 2n]);
  assert.deepEqual(expireAt(14_100), [3n]);
});

Deno.test("SessionTracker.takeExpired() can return any number of sessions", () => {
  const { tracker, add, expireAt } = setUp();
  const count = 300_000;
  for (let id = 1; id <= count; id++) add(BigInt(id));
  assert.equal(expireAt(6000).length, count);
  assert.equal(tracker.size, 0);
});

Deno.test("StallAwareClock.now() follows the underlying clock while it is read often", () => {
  let monotonicMs = 1000;
  const clock = new StallAwareClock(() => monotonicMs);
  const startMs = clock.now();
  for (let turn = 0; turn < 10; turn++) {
    monotonicMs += CLOCK_READ_INTERVAL_MS;
    clock.now();
  }
  assert.equal(clock.now() - startMs, 10 * CLOCK_READ_INTERVAL_MS);
  assert.equal(clock.stalledMs, 0);
});

Deno.test("StallAwareClock.now() skips a stall, and never runs faster than the underlying clock", () => {
  let monotonicMs = 0;
  const clock = new StallAwareClock(() => monotonicMs);
  monotonicMs += 60_000;
  assert.equal(clock.now(), CLOCK_READ_INTERVAL_MS);
  assert.equal(clock.stalledMs, 60_000 - CLOCK_READ_INTERVAL_MS);
  monotonicMs += 10;
  assert.equal(clock.now(), CLOCK_READ_INTERVAL_MS + 10);
});
