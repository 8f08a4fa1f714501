import assert from "node:assert/strict";
import { type Defect, RANKS } from "../../../src/election/fitness.ts";
import { Standing } from "../../../src/master/standing.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { until } from "../../support/until.ts";

const HOUR_MS = 3_600_000;
const PRIORITY = 7;
const FAILURE: Defect = {
  level: "down",
  cause: "command",
  reason: "it fails",
  needsCoolDown: true,
};

function master({ coolDownMs = HOUR_MS, usesModule = false } = {}) {
  const defects: Defect[] = [];
  const start = new AbortController();
  const standing = new Standing({
    settings: () => ({ priority: PRIORITY, coolDownMs }),
    defects: () => defects,
    command: () => undefined,
    nextStart: () => start.signal,
    usesModule,
    logger: recordedLog().logger,
  });
  const rank = (): number => {
    standing.review();
    return standing.rank();
  };
  return { standing, defects, start, rank };
}

Deno.test("Standing extends a cool-down until the outage is over", async () => {
  const { standing, rank } = master({ coolDownMs: 5 });
  standing.onGaveUp(FAILURE);
  standing.onTried(true);
  await until(() => standing.outageMs, (ms) => ms > 5);
  assert.equal(rank(), RANKS.suspect);
  standing.onTried(false);
  assert.equal(rank(), PRIORITY);
});

Deno.test("Standing has no cool-down for a defect that a standby can test, except with a module", () => {
  for (const [usesModule, expected] of [[false, PRIORITY], [true, RANKS.barred]] as const) {
    const { standing, rank } = master({ usesModule });
    standing.onGaveUp({ ...FAILURE, needsCoolDown: false });
    assert.equal(rank(), expected);
  }
});

Deno.test("Standing ranks a known defect below a cool-down", () => {
  const { standing, defects, rank } = master();
  standing.onGaveUp(FAILURE);
  defects.push({ level: "down", cause: "address", reason: "it has no link" });
  assert.equal(rank(), RANKS.down);
});

Deno.test("Standing ends a cool-down at `program start`, or after its time", async () => {
  const [long, short] = [master(), master({ coolDownMs: 5 })];
  for (const { standing } of [long, short]) standing.onGaveUp(FAILURE);
  await until(short.rank, (rank) => rank === PRIORITY);
  assert.equal(long.rank(), RANKS.suspect);
  long.start.abort();
  assert.equal(long.rank(), PRIORITY);
});
