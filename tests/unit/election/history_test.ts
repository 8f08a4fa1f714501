import assert from "node:assert/strict";
import {
  decodeHistory,
  encodeHistory,
  type PastLeadership,
} from "../../../src/election/history.ts";
import { withBegun, withInserted, withOwnFacts } from "../../../src/election/history_changes.ts";
import { led } from "../../support/examples/past_leaderships.ts";

const ENDED_AT = "2026-01-02T00:00:00.000Z";
const bytes = (text: string) => new TextEncoder().encode(text);

function decoded(document: unknown): readonly PastLeadership[] {
  const found = decodeHistory(bytes(JSON.stringify(document)));
  assert.equal(found.kind, "readable");
  return (found as { leaderships: readonly PastLeadership[] }).leaderships;
}

Deno.test("decodeHistory() reads what encodeHistory() wrote, limited to the newest 50", () => {
  const all = Array.from({ length: 60 }, (_, index) => led(String(100 - index), { gapMs: 1.5 }));
  const found = decodeHistory(encodeHistory(all));
  assert.deepEqual(found, { kind: "readable", leaderships: all.slice(0, 50) });
});

Deno.test("decodeHistory() distinguishes invalid data from another format", () => {
  for (const text of ["", "{", "null", "[]", "7", "{}", '{"leaderships":[]}', '{"format":1}']) {
    assert.equal(decodeHistory(bytes(text)).kind, "garbage", text);
  }
  assert.equal(decodeHistory(new Uint8Array([0xff, 0xfe, 0])).kind, "garbage");
  assert.equal(decodeHistory(bytes('{"format":2,"leaderships":{}}')).kind, "other-format");
});

Deno.test("decodeHistory() skips invalid entries", () => {
  const good = led("7");
  const bad = [null, 1, [], {}, { ...good, epoch: 7 }, { ...good, epoch: "x" }];
  const worse = [{ ...good, port: 70_000 }, { ...good, host: "h".repeat(256) }];
  assert.deepEqual(decoded({ format: 1, leaderships: [...bad, ...worse, good] }), [good]);
});

Deno.test("decodeHistory() reads unknown values as unknown", () => {
  const strange = { cause: "aliens", ending: "boom", gapMs: -1, endedAt: 5, process: { pid: "1" } };
  assert.deepEqual(decoded({ format: 1, leaderships: [{ ...led("7"), ...strange }] }), [
    led("7", { cause: "unknown", process: null }),
  ]);
});

Deno.test("withBegun() adds a leadership at the front, and ends the previous one", () => {
  const [older, newest] = [led("1", { endedAt: "2020" }), led("2")];
  const begun = led("3", { cause: "crashed" });
  assert.deepEqual(withBegun([], begun, { endedAt: null }), [begun]);
  assert.deepEqual(withBegun([newest, older], begun, { endedAt: ENDED_AT }), [
    begun,
    { ...newest, endedAt: ENDED_AT },
    older,
  ]);
});

Deno.test("withBegun() keeps the end that a leader itself recorded", () => {
  const ended = led("2", { endedAt: "earlier", ending: "stopped" });
  const [, before] = withBegun([ended], led("3"), { endedAt: ENDED_AT });
  assert.deepEqual(before, ended);
});

Deno.test("withBegun() changes nothing if the leadership is already in the history", () => {
  const history = [led("3"), led("2")];
  assert.equal(withBegun(history, led("3", { cause: "expired" }), { endedAt: ENDED_AT }), history);
});

Deno.test("withOwnFacts() changes one leadership once, and keeps what others have recorded", () => {
  const history = [led("3"), led("2", { gapMs: 5, isDown: true })];
  const end = { endedAt: ENDED_AT, ending: "switchover" } as const;
  const changed = withOwnFacts(history, led("2", end));
  assert.deepEqual(changed, [led("3"), led("2", { ...end, gapMs: 5 })]);
  assert.equal(withOwnFacts(changed, led("2", end)), changed);
  assert.equal(withOwnFacts(history, led("9", end)), history);
});

Deno.test("withInserted() puts a leadership before its successor, whose gap it has interrupted", () => {
  const history = [led("5", { gapMs: 9000, cause: "expired" }), led("2")];
  const late = led("3", { ending: "stopped" });
  const changed = withInserted(history, late);
  assert.deepEqual(changed, [
    led("5", { gapMs: null, cause: "stopped" }),
    { ...late, cause: "expired" },
    led("2"),
  ]);
  assert.equal(withInserted(changed, late), changed);
  assert.equal(withInserted(history, led("6")), history);
});

Deno.test("a day of turns every 20 s leaves the first and the last of them, and all earlier entries", () => {
  const turns = 24 * 60 * 3;
  let history: readonly PastLeadership[] = [
    led("2", { ending: "host check failed", servedMs: 3_600_000 }),
    led("1", { ending: "switchover", servedMs: 5 }),
  ];
  for (let turn = 0; turn < turns; turn++) {
    const own = led(String(100 + turn), { publishedAt: `turn ${turn}` });
    // Some masters cannot record their end.
    const ending = turn % 7 === 0 ? null : "host check failed";
    const begun = withBegun(history, own, { endedAt: null });
    const stored = encodeHistory(
      withOwnFacts(begun, { ...own, ending, isDown: true, servedMs: 2 }),
    );
    history = decoded(JSON.parse(new TextDecoder().decode(stored)));
  }
  history = withBegun(history, led("9000"), { endedAt: null });
  assert.deepEqual(history.map(({ epoch }) => epoch), ["9000", "4419", "100", "2", "1"]);
  assert.deepEqual(history[1]!.omitted, {
    from: "turn 1",
    count: turns - 2,
    servedMs: 2 * (turns - 2),
  });
});
