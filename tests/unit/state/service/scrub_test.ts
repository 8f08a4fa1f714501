import assert from "node:assert/strict";
import { type Reading, scrub, type ScrubbedReader } from "../../../../src/state/service/scrub.ts";
import { StateError } from "../../../../src/state/errors.ts";
import { pieces } from "../../../support/contents.ts";
import { entry } from "../../../support/fakes/store.ts";

const signal = new AbortController().signal;

/** A reader of these entries with configurable content. */
function reader(
  contents: Record<string, (attempt: number) => (Uint8Array | Error)[]>,
): ScrubbedReader {
  const attempts = new Map<string, number>();
  return {
    list: () =>
      Promise.resolve({ entries: Object.keys(contents).map((name) => entry(name)), broken: [] }),
    get: (name) => {
      const attempt = (attempts.get(name) ?? 0) + 1;
      attempts.set(name, attempt);
      return Promise.resolve({ entry: entry(name), content: pieces(...contents[name]!(attempt)) });
    },
  };
}

/** Readings that add what they find to `found`. */
function readings(found: unknown[] = []): () => Reading {
  return () => ({
    outdated: new Set(),
    foundBroken: (broken) => void found.push(broken),
    [Symbol.dispose]: () => {},
  });
}

const PIECE = new Uint8Array(10);
const DAMAGE = new StateError("broken", "it is broken");

Deno.test("scrub() reads every blob completely, and reports damaged entries", async () => {
  const broken: unknown[] = [];
  const read = await scrub(
    reader({
      a: () => [PIECE, PIECE],
      b: () => [PIECE, DAMAGE],
      c: () => [new StateError("not-found", "deleted meanwhile")],
      d: (attempt) => attempt === 1 ? [PIECE, DAMAGE] : [PIECE],
    }),
    { beginReading: readings(broken), signal },
  );
  assert.equal(read, 4);
  assert.deepEqual(broken, [{ name: "b", problem: "it is broken" }]);
});

Deno.test("scrub() stops when the storage is unreachable", async () => {
  const failure = new StateError("storage", "it does not answer");
  const options = { beginReading: readings(), signal };
  await assert.rejects(scrub(reader({ a: () => [failure] }), options), failure);
});

Deno.test("scrub() pauses for as long as it read", async () => {
  let now = 0;
  const reading = reader({
    a: () => {
      now += 50;
      return [PIECE];
    },
  });
  const before = performance.now();
  await scrub(reading, { beginReading: readings(), signal, now: () => now });
  assert.ok(performance.now() - before >= 49, "no pause");
  const stop = new AbortController();
  const slow = reader({
    a: () => {
      now += 3_600_000;
      return [PIECE];
    },
  });
  const stopped = scrub(slow, { beginReading: readings(), signal: stop.signal, now: () => now });
  stop.abort(new Error("over"));
  await assert.rejects(stopped, { message: "over" });
});
