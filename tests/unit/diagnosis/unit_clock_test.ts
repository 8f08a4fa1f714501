import assert from "node:assert/strict";
import { TimeLimit } from "../../../src/base/async/time_limit.ts";
import { UnitClock } from "../../../src/diagnosis/unit_clock.ts";
import { reports } from "../../support/examples/snapshots.ts";
import { until } from "../../support/until.ts";

for (
  const [event, next] of [["the master is gone", undefined], ["the start is repeated", 10]] as const
) {
  Deno.test(`a timeout rests while a unit starts, and runs when ${event}`, async () => {
    let forMs: number | undefined = 5000;
    let reads = 0;
    await using clock = new UnitClock(() => {
      reads++;
      if (forMs === undefined) return Promise.reject(new Error("refused"));
      return Promise.resolve([
        reports({ status: { unitStep: { unit: "db.service", kind: "starting", forMs: forMs++ } } })
          .status,
      ]);
    }, { intervalMs: 5 });
    await until(() => reads > 1, Boolean);
    using limit = new TimeLimit({ ms: 10, now: clock.now });
    const before = reads;
    await until(() => reads > before + 30, Boolean);
    assert.equal(limit.signal.aborted, false);
    forMs = next;
    await until(() => limit.signal.aborted, Boolean);
  });
}
