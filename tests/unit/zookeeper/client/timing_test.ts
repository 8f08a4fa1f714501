import assert from "node:assert/strict";
import {
  connectionTimeouts,
  connectTimeoutFor,
  reconnectPauseMs,
} from "../../../../src/zookeeper/client/timing.ts";

const TIMINGS: [sessionMs: number, readTimeoutMs: number, pingAfterMs: number][] = [
  [10_000, 6666, 2333],
  [4000, 2666, 1000],
  [6000, 4000, 1000],
  [6003, 4002, 1001],
  [3000, 2000, 1000],
  [1000, 666, 333],
  [30_000, 20_000, 9000],
  [40_000, 26_666, 10_000],
  [120_000, 80_000, 10_000],
];
for (const [sessionMs, readTimeoutMs, pingAfterMs] of TIMINGS) {
  Deno.test(`connectionTimeouts(${sessionMs}) matches the Java client`, () => {
    assert.deepEqual(connectionTimeouts(sessionMs), { readTimeoutMs, pingAfterMs });
  });
}

Deno.test("connectionTimeouts() leaves time for the answer to a ping before the read timeout", () => {
  for (let sessionMs = 100; sessionMs <= 60_000; sessionMs += 100) {
    const { readTimeoutMs, pingAfterMs } = connectionTimeouts(sessionMs);
    assert.ok(pingAfterMs <= readTimeoutMs / 2 && pingAfterMs > 0, `${sessionMs}`);
    assert.ok(readTimeoutMs < sessionMs, `${sessionMs}`);
  }
});

Deno.test("connectTimeoutFor() allows an attempt on each server within the session timeout", () => {
  assert.equal(connectTimeoutFor(10_000, 5), 2000);
  assert.equal(connectTimeoutFor(10_000, 7), 1428);
  assert.equal(connectTimeoutFor(2, 5), 1);
});

Deno.test("connectTimeoutFor() allows several attempts on few servers", () => {
  assert.deepEqual([1, 2, 3, 4].map((count) => connectTimeoutFor(10_000, count)), [
    2500,
    2500,
    2500,
    2500,
  ]);
});

const LONG = { sessionTimeoutMs: 60_000, random: () => 1 };

Deno.test("reconnectPauseMs() is 0 until each server was tried once", () => {
  assert.deepEqual([0, 1, 2].map((attempts) => reconnectPauseMs(attempts, 3, LONG)), [0, 0, 0]);
});

Deno.test("reconnectPauseMs() doubles with each round up to its limit, with random jitter", () => {
  const longest = [1, 2, 3, 4, 5, 6].map((round) => reconnectPauseMs(round, 1, LONG));
  assert.deepEqual(longest, [40, 80, 160, 320, 500, 500]);
  assert.equal(reconnectPauseMs(2, 1, { ...LONG, random: () => 0 }), 40);
});

Deno.test("reconnectPauseMs() stays short compared to the session timeout", () => {
  const longest = (sessionTimeoutMs: number) =>
    [1, 2, 3, 4].map((round) => reconnectPauseMs(round, 1, { ...LONG, sessionTimeoutMs }));
  assert.deepEqual(longest(2000), [40, 80, 100, 100]);
  assert.deepEqual(longest(10_000), [40, 80, 160, 320]);
  assert.deepEqual(longest(100), [20, 20, 20, 20], "it does not spin");
});
