import assert from "node:assert/strict";
import { PLAIN } from "../../../../src/base/text/style.ts";
import { historyTable } from "../../../../src/cli/commands/history/history.ts";
import type { OutageCause, PastLeadership } from "../../../../src/election/history.ts";
import { withGapBounds } from "../../../../src/election/history_gaps.ts";
import { led } from "../../../support/examples/past_leaderships.ts";

const at = (seconds: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, seconds)).toISOString();

function downFrom(
  seconds: number,
  cause: OutageCause = "zookeeper unavailable",
): Partial<PastLeadership> {
  return { outages: [{ from: at(seconds), until: null, downMs: null, count: 1, cause }] };
}

/** The rows for one leadership from second 0, and the next one from second 100. */
function rowsOf(former: Partial<PastLeadership>, next: Partial<PastLeadership> = {}): string[] {
  const history = [led("8", { publishedAt: at(100), cause: "expired", ...next }), led("7", former)];
  return historyTable(withGapBounds(history), PLAIN).split("\n").slice(1);
}

Deno.test("history lists an outage that has ended with a failover only as the gap", () => {
  const rows = rowsOf(downFrom(96), { gapMs: 3900 });
  assert.equal(rows.length, 2);
  assert.match(rows[0]!, / - +3900 ms +expired$/);
});

Deno.test("history widens a gap if the former leader reports an earlier start", () => {
  const [row] = rowsOf(downFrom(40, "command failed"), { gapMs: 3900 });
  assert.match(row!, /at most 60000 ms +expired +the gap began with: command failed$/);
});

Deno.test("history bounds a gap that nobody has measured by the last evidence of service", () => {
  const cases: [Partial<PastLeadership>, RegExp][] = [
    [{ lastServedAt: at(90) }, /at most 10000 ms/],
    [{ ending: "stopped", endedAt: at(90), stopMs: 500 }, /at most 10500 ms/],
    [downFrom(80), /at most 20000 ms/],
    [{}, /at most 100000 ms/],
    [{ lastServedAt: at(101) }, / - +- +expired/],
    [{ lastServedAt: "garbage" }, / - +- +expired/],
  ];
  for (const [former, expected] of cases) assert.match(rowsOf(former)[0]!, expected);
  assert.ok(rowsOf({ lastServedAt: at(90) })[1]!.includes(`after ${at(90)}`));
});

Deno.test("history keeps the outages that no gap includes", () => {
  const omitted = { from: at(50), count: 2, servedMs: 0 };
  const rows = rowsOf(downFrom(40), { gapMs: 10, omitted, ...downFrom(110) });
  assert.match(rows[1]!, /outage .* down since then$/);
  assert.match(rows.at(-1)!, /outage .* down for 10000 ms$/);
});

Deno.test("history lists a stop of the program once, however often leadership has moved meanwhile", () => {
  const stop = "command stopped";
  const moved = (epoch: string, seconds: number, rest: Partial<PastLeadership>): PastLeadership =>
    led(epoch, { publishedAt: at(seconds), cause: "switchover", gapMs: 10_000, ...rest });
  const earlier = [moved("8", 50, downFrom(50, stop)), led("7", downFrom(40, stop))];
  const rowsAfter = (newest: PastLeadership): string[] =>
    historyTable(withGapBounds([newest, ...earlier]), PLAIN).split("\n").slice(1)
      .filter((row) => / ms|outage/.test(row));

  const ended = { from: at(60), until: at(90), downMs: 30_000, count: 1, cause: stop } as const;
  const [row, ...others] = rowsAfter(moved("9", 60, { outages: [ended] }));
  assert.match(row!, new RegExp(`outage +${at(40)} +${at(90)} .* down for 50000 ms$`));
  assert.deepEqual(others, []);
  assert.match(
    rowsAfter(moved("9", 60, downFrom(60, stop))).join(),
    /^ +outage .*:40\.000Z .* then$/,
  );
  assert.match(rowsAfter(moved("9", 60, {})).join(), /^[^,]* at most 20000 ms +switchover$/);
  assert.equal(rowsAfter(moved("9", 60, downFrom(70, stop))).length, 2);
});

Deno.test("history warns of a hook unless it has succeeded", () => {
  assert.match(rowsOf({ afterStop: "failed" })[1]!, /warning: its after-stop hook had failed/);
  assert.match(rowsOf({ afterStop: "unconfirmed" })[1]!, /warning: replaced without proof/);
  assert.match(rowsOf({ afterStop: "succeeded" })[1]!, /first$/);
});
