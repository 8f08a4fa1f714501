import assert from "node:assert/strict";
import {
  asGeneration,
  type Generation,
  leastUseful,
  MAX_GENERATIONS,
} from "../../../../src/state/files/generations.ts";

/** Saves every second, and returns the generations at the end. */
function simulate(
  { seconds, places }: { seconds: number; places: number },
  bytesAt: (second: number) => number,
): Generation[] {
  const saveAt = (second: number) => ({
    paths: new Map(),
    origins: new Map(),
    bytes: bytesAt(second),
  });
  const generations: Generation[] = [];
  for (let second = 1; second <= seconds; second++) {
    const nowMs = 1000 * second;
    const kept = asGeneration(saveAt(second - 1), { next: saveAt(second), generations, nowMs });
    if (kept !== undefined) generations.push(kept);
    if (generations.length > places) {
      generations.splice(generations.indexOf(leastUseful(generations, nowMs)), 1);
    }
  }
  return generations;
}

Deno.test("generations cover seconds, minutes, hours and a day", () => {
  const seconds = 100_000;
  const ages = simulate({ seconds, places: MAX_GENERATIONS }, () => 1).map(({ replacedAtMs }) =>
    seconds - replacedAtMs / 1000
  );
  for (const wanted of [10, 60, 600, 3600, 20_000, 86_400]) {
    assert.ok(ages.some((age) => age >= wanted && age < 3 * wanted), `${wanted}: ${ages}`);
  }
});

Deno.test("the save before a loss outlasts later losses, even in a single place", () => {
  const bytesAt = (second: number) => second < 500 ? 1000 + second : 10 * (second % 2);
  for (const limits of [{ seconds: 1000, places: 1 }, { seconds: 4000, places: MAX_GENERATIONS }]) {
    assert.ok(simulate(limits, bytesAt).some(({ bytes }) => bytes === 1499));
  }
});
