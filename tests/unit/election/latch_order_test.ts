import assert from "node:assert/strict";
import { candidatePrefix, latchQueue, rankOf } from "../../../src/election/latch_order.ts";
import { randomSource } from "../../support/random_source.ts";
import { RANKS } from "../../../src/election/fitness.ts";

/** Returns a candidate's node name like Curator. */
function candidate(number: string): string {
  return `_c_${crypto.randomUUID()}-latch-${number}`;
}

function byName(left: string, right: string): number {
  return left < right ? -1 : 1;
}

Deno.test("candidatePrefix() matches Curator's protected creation", () => {
  assert.equal(
    candidatePrefix("00112233-4455-6677-8899-aabbccddeeff"),
    "_c_00112233-4455-6677-8899-aabbccddeeff-latch-",
  );
});

Deno.test("latchQueue() sorts by sequence number, not by candidate ID", () => {
  const random = randomSource();
  for (let round = 0; round < 50; round++) {
    const queue = Array.from({ length: 10 }, (_, index) => candidate(`000000009${index}`));
    const children = queue.toSorted(() => random.below(3) - 1);
    assert.deepEqual(latchQueue(children).candidates, queue, random.seed);
  }
});

Deno.test("latchQueue() reads the sequence number after the last -latch-", () => {
  const [first, second] = ["zz-latch-9999999999-latch-0000000001", candidate("0000000002")];
  assert.deepEqual(latchQueue([second, first]).candidates, [first, second]);
});

Deno.test("latchQueue() sorts the numbers as text, like Curator", () => {
  // The server's counter continues with negative numbers after an overflow.
  const numbers = ["-000000001", "-2147483647", "-2147483648", "0000000000", "2147483647"];
  const queue = numbers.map(candidate);
  assert.deepEqual(latchQueue(queue.toReversed()).candidates, queue);
});

for (
  const name of [
    "0config",
    "lock-0000000001",
    "latch-",
    "latch-1",
    "latch-000000001",
    "latch-00000000010",
    "latch-0000000001x",
    "latch-000000000x",
    "latch--00000001",
    "latch-+000000001",
    "Latch-0000000001",
    "_c_00112233-4455-6677-8899-aabbccddeeff-lock-0000000001",
    "latch-٠٠٠٠٠٠٠٠٠٠",
    "\u{1f600}",
    "",
  ]
) {
  Deno.test(`latchQueue() ignores the child "${name}"`, () => {
    const real = candidate("0000000007");
    assert.deepEqual(latchQueue([name, real]), { candidates: [real], foreign: [name] });
  });
}

Deno.test("latchQueue() sorts unusual names like Curator, by UTF-16 units", () => {
  const random = randomSource();
  const prefixes = ["", "\uff5e", "\u{1f600}", "\ue000", "_c_", "latch-"];
  for (let round = 0; round < 100; round++) {
    const names = Array.from({ length: 8 }, () => {
      const digits = String(random.below(100)).padStart(10, "0");
      return `${prefixes[random.below(prefixes.length)]}latch-${digits}`;
    });
    const keyOf = (name: string) => name.slice(name.lastIndexOf("latch-") + "latch-".length);
    const keys = latchQueue(names).candidates.map(keyOf);
    assert.deepEqual(keys, names.map(keyOf).sort(byName), random.seed);
  }
});

Deno.test("latchQueue() keeps the order of candidates with equal numbers", () => {
  const names = ["b-latch-0000000001", "a-latch-0000000001"];
  assert.deepEqual(latchQueue(names).candidates, names);
});

Deno.test("latchQueue() returns an empty queue without children, and does not change its argument", () => {
  assert.deepEqual(latchQueue([]), { candidates: [], foreign: [] });
  const children = Object.freeze([candidate("0000000002"), candidate("0000000001")]);
  assert.equal(latchQueue(children).candidates.length, 2);
});

Deno.test("the rank in a name does not change the order of the queue", () => {
  const names = [RANKS.down, RANKS.failing, RANKS.recovering, 1000, 0].map((rank, at) =>
    `${candidatePrefix("id", rank)}000000000${at}`
  );
  assert.deepEqual(names, [
    "_c_id-unfit-latch-0000000000",
    "_c_id-failing-unfit-latch-0000000001",
    "_c_id-recovering-unfit-latch-0000000002",
    "_c_id-priority1000-latch-0000000003",
    "_c_id-latch-0000000004",
  ]);
  assert.deepEqual(latchQueue(names.toReversed()).candidates.map(rankOf), [
    RANKS.down,
    RANKS.failing,
    RANKS.recovering,
    1000,
    0,
  ]);
});

Deno.test("the labels of suspect and partly reachable masters keep their stored form", () => {
  assert.equal(candidatePrefix("id", RANKS.suspect), "_c_id-suspect-unfit-latch-");
  assert.equal(rankOf("_c_id-suspect-unfit-latch-0000000007"), RANKS.suspect);
  assert.equal(candidatePrefix("id", RANKS.partial), "_c_id-partial-unfit-latch-");
  assert.equal(rankOf("_c_id-partial-unfit-latch-0000000007"), RANKS.partial);
});
