import assert from "node:assert/strict";
import {
  ReturnJudge,
  type Sighting,
} from "../../../../../src/cli/commands/maintenance/host_return.ts";

const OLD = { process: "old", hasRebooted: false };
const NEW = { process: "new", hasRebooted: false };
const AWAY = { missing: ["a daemon"] };

function judged(...sightings: Partial<Sighting>[]): string[] {
  const judge = new ReturnJudge();
  return sightings.map((one) =>
    judge.judge({ missing: [], masters: [], isInMaintenance: true, ...one })
  );
}

Deno.test("judge() takes a master of another boot at once, if nothing else is missing", () => {
  const masters = [{ ...OLD, hasRebooted: true }];
  assert.deepEqual(judged({ masters, ...AWAY }, { masters }), ["missing", "back"]);
});

Deno.test("judge() does not take a master that has only lost its session for a returned one", () => {
  assert.deepEqual(judged({ masters: [OLD] }, AWAY, { masters: [OLD] }, { masters: [NEW] }), [
    "unproven",
    "missing",
    "unproven",
    "back",
  ]);
});

Deno.test("judge() needs the masters of all services to be new", () => {
  assert.equal(judged({ masters: [OLD] }, { masters: [OLD, NEW] }).at(-1), "unproven");
});

Deno.test("judge() needs to see a witness away, unless it is not in maintenance", () => {
  assert.deepEqual(judged({}, AWAY, {}), ["unproven", "missing", "back"]);
  assert.deepEqual(judged({ isInMaintenance: false }), ["back"]);
});
