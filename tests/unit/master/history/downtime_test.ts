import assert from "node:assert/strict";
import { MAX_OUTAGES, REPEAT_MS } from "../../../../src/election/history.ts";
import { Downtime, LASTING_STOP_MS } from "../../../../src/master/history/downtime.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";

const PAST = { restarts: 0, lastEnd: { cause: "not-started", error: "", isGone: true } } as const;
const READY: CommandState = { kind: "running", pid: 1, startedAt: "", isReady: true, ...PAST };
const FAILED: CommandState = { kind: "waiting", pauseMs: 1, ...PAST };
const STOPPED: CommandState = { kind: "idle" };

function published() {
  let now = 1_000_000;
  const downtime = new Downtime(() => now);
  return {
    downtime,
    spend(ms: number, state: CommandState): void {
      downtime.observe(state, []);
      now += ms;
    },
    listed: () => downtime.outages.map(({ cause, count, downMs }) => [cause, count, downMs]),
  };
}

Deno.test("Downtime excludes the time before the publication", () => {
  const { downtime } = published();
  downtime.observe(undefined, [{ cause: "host check failed", since: -Infinity }]);
  assert.deepEqual([downtime.ms, downtime.servedMs, downtime.isDown], [0, 0, true]);
});

Deno.test("Downtime lists a stop when it lasts or ends, and tells a cancelled move from a restart", () => {
  const { downtime, spend, listed } = published();
  downtime.stopsForMove();
  spend(10, STOPPED);
  assert.deepEqual(listed(), []);
  spend(500, READY);
  spend(20, STOPPED);
  spend(500, READY);
  spend(LASTING_STOP_MS, STOPPED);
  assert.deepEqual(listed(), [
    ["command stopped", 1, null],
    ["command stopped", 1, 20],
    ["move cancelled", 1, 10],
  ]);
  assert.equal(downtime.servedMs, 1000);
});

Deno.test("Downtime counts repeated failures in one entry, and loses none beyond its limit", () => {
  const { downtime, spend, listed } = published();
  const fail = (times: number, upMs: number): void => {
    for (let round = 0; round < times; round++) {
      spend(10, FAILED);
      spend(upMs, READY);
    }
  };
  fail(1000, 2000);
  assert.deepEqual(listed(), [["command failed", 1000, 10_000]]);
  fail(30, REPEAT_MS);
  spend(10, FAILED);
  assert.equal(downtime.outages.length, MAX_OUTAGES);
  assert.equal(downtime.outages.reduce((sum, { count }) => sum + count, 0), 1031);
});

Deno.test("Downtime dates a stop for the lease from the renewal that preceded it", () => {
  const lastEnd = { cause: "deadline", code: 0, signal: null, leftovers: 0, isGone: true } as const;
  /** The command ends after the last of these intervals, and the deadline moves only after the others. */
  const backdatedMs = (intervals: number[], end: CommandState = { ...FAILED, lastEnd }): number => {
    let now = 0;
    const downtime = new Downtime(() => now);
    for (const ms of intervals) {
      downtime.renewed(now + 3000);
      now += ms;
    }
    downtime.renewed(now - intervals.at(-1)! + 3000);
    downtime.observe(end, []);
    return downtime.ms!;
  };
  const regular = Array<number>(100).fill(150);
  assert.equal(backdatedMs([...regular, 2600]), 2600);
  assert.equal(backdatedMs([...regular, 2400, 150, 2600]), 2600, "a tolerated stall before");
  assert.equal(backdatedMs([...regular, 2600, 150, 50]), 2800, "renewals during the stop");
  assert.equal(backdatedMs([2500, ...regular, 2000]), 2000, "a longer stall long ago");
  assert.equal(backdatedMs([...regular, 2400], FAILED), 0, "a crash");
});
