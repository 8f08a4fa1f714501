import assert from "node:assert/strict";
import { EntryChecker, type Write } from "./entry_checker.ts";

const EPOCH = 100n;
const LATER = 200n;

/** A checker after one put that was acknowledged as version 10. */
function checkerWithPut(): { checker: EntryChecker; first: Write } {
  const checker = new EntryChecker("a");
  const first = checker.begin("put", EPOCH);
  checker.written(first, { version: 10n, epoch: EPOCH, isNew: true });
  return { checker, first };
}

function put(checker: EntryChecker, version: bigint, epoch = EPOCH): Write {
  const write = checker.begin("put", epoch);
  checker.written(write, { version, epoch, isNew: false });
  return write;
}

function assertNoViolation({ violations }: EntryChecker): void {
  assert.deepEqual(violations, []);
}

function assertViolation({ violations }: EntryChecker, pattern: RegExp): void {
  assert.match(violations.join("\n"), pattern);
}

const seen = ({ number, epoch }: Write, version: bigint) => ({ number, epoch, version });

Deno.test("EntryChecker accepts puts, replacements and deletions that match their answers", () => {
  const { checker, first } = checkerWithPut();
  const second = put(checker, 11n);
  checker.observed([seen(second, 11n), seen(first, 10n)], EPOCH);
  checker.deleted(checker.begin("delete", EPOCH, { version: 11n }));
  checker.observed([], LATER);
  checker.refused(checker.begin("delete", LATER), null);
  const third = checker.begin("put", LATER, "absent");
  checker.written(third, { version: 20n, epoch: LATER, isNew: true });
  checker.observed([seen(third, 20n)], LATER);
  assert.equal(checker.version, 20n);
  assertNoViolation(checker);
});

Deno.test("EntryChecker reports an acknowledged put that is missing, or an older version", () => {
  const gone = checkerWithPut();
  gone.checker.observed([], LATER);
  assertViolation(gone.checker, /there is no entry, and put 1 with version 10 was certain/);
  const older = checkerWithPut();
  put(older.checker, 11n);
  older.checker.observed([seen(older.first, 10n)], LATER);
  assertViolation(older.checker, /put 1 with version 10 is there, and put 2 .* was certain/);
});

Deno.test("EntryChecker reports an acknowledged put that is missing among older versions", () => {
  const { checker, first } = checkerWithPut();
  put(checker, 11n);
  const third = put(checker, 12n);
  checker.observed([seen(third, 12n), seen(first, 10n)], EPOCH);
  assertViolation(checker, /put 2 with version 11 is not there/);
});

Deno.test("EntryChecker reports versions that do not increase", () => {
  const { checker } = checkerWithPut();
  put(checker, 10n);
  assertViolation(checker, /put 2 got 10, which is not new/);
  const again = checkerWithPut();
  again.checker.deleted(again.checker.begin("delete", EPOCH));
  const third = again.checker.begin("put", LATER);
  again.checker.written(third, { version: 9n, epoch: LATER, isNew: true });
  assertViolation(again.checker, /put 3 got 9, which is not new/);
});

Deno.test("EntryChecker accepts either result of an unanswered put, but no later change of it", () => {
  const applied = checkerWithPut();
  const unknown = applied.checker.begin("put", EPOCH);
  applied.checker.observed([seen(unknown, 11n), seen(applied.first, 10n)], LATER);
  assertNoViolation(applied.checker);
  applied.checker.observed([seen(applied.first, 10n)], LATER);
  assertViolation(applied.checker, /put 2 with version 11 was certain/);

  const lost = checkerWithPut();
  const never = lost.checker.begin("put", EPOCH);
  lost.checker.observed([seen(lost.first, 10n)], LATER);
  assertNoViolation(lost.checker);
  lost.checker.observed([seen(never, 11n), seen(lost.first, 10n)], LATER);
  assertViolation(lost.checker, /put 2 with version 11 is there, and put 1 .* was certain/);
});

Deno.test("EntryChecker accepts a late put by the same leader, but not by a former one", () => {
  const { checker, first } = checkerWithPut();
  const givenUp = checker.begin("put", EPOCH);
  const third = put(checker, 11n);
  checker.observed([seen(givenUp, 12n), seen(third, 11n), seen(first, 10n)], EPOCH);
  assertNoViolation(checker);
  const late = checker.begin("put", EPOCH);
  const newer = put(checker, 20n, LATER);
  checker.observed([seen(late, 21n), seen(newer, 20n)], LATER);
  assertViolation(checker, /put 4 with version 21 is there/);
});

Deno.test("EntryChecker reports a rejected put that was applied", () => {
  const { checker, first } = checkerWithPut();
  const refused = checker.begin("put", EPOCH);
  checker.refused(refused);
  const newest = put(checker, 12n);
  checker.observed([seen(newest, 12n), seen(refused, 11n), seen(first, 10n)], EPOCH);
  assertViolation(checker, /version 11 is put 2, which was refused/);
});

Deno.test("EntryChecker reports a rejection although the expectation was met", () => {
  const { checker } = checkerWithPut();
  checker.refused(checker.begin("put", EPOCH, { version: 10n }), 10n);
  assertViolation(checker, /put 2 was refused though it expected 10/);
  const other = checkerWithPut();
  other.checker.refused(other.checker.begin("put", EPOCH, { version: 10n }), 12n);
  assertViolation(other.checker, /put 2 met version 12, which cannot have been there/);
  const doubtful = checkerWithPut();
  doubtful.checker.begin("put", EPOCH);
  doubtful.checker.refused(doubtful.checker.begin("put", EPOCH, { version: 10n }), 11n);
  assertNoViolation(doubtful.checker);
});

Deno.test("EntryChecker reports a put that replaced an unexpected version", () => {
  const { checker, first } = checkerWithPut();
  const between = checker.begin("put", EPOCH);
  const conditional = checker.begin("put", EPOCH, { version: 10n });
  checker.written(conditional, { version: 12n, epoch: EPOCH, isNew: false });
  checker.observed([seen(conditional, 12n), seen(between, 11n), seen(first, 10n)], EPOCH);
  assertViolation(checker, /12 stands above 11, which it did not expect/);
});

Deno.test("EntryChecker reports a version that no client sent, or of another epoch", () => {
  const { checker, first } = checkerWithPut();
  checker.observed([{ number: 7, version: 11n, epoch: EPOCH }, seen(first, 10n)], EPOCH);
  assertViolation(checker, /version 11 is put 7, which no client sent/);
  const other = checkerWithPut();
  other.checker.observed([{ number: 1, version: 10n, epoch: LATER }], LATER);
  assertViolation(other.checker, /version 10 is put 1 of epoch 100, and says 200/);
});

Deno.test("EntryChecker accepts an answer that arrives after a consistent read", () => {
  const { checker, first } = checkerWithPut();
  const slow = checker.begin("put", EPOCH);
  checker.observed([seen(slow, 11n), seen(first, 10n)], LATER);
  checker.written(slow, { version: 11n, epoch: EPOCH, isNew: false });
  assertNoViolation(checker);
  const lost = checkerWithPut();
  const late = lost.checker.begin("put", EPOCH);
  lost.checker.observed([seen(lost.first, 10n)], LATER);
  lost.checker.written(late, { version: 11n, epoch: EPOCH, isNew: false });
  assertViolation(lost.checker, /put 2 was acknowledged, and was not there before/);
});

Deno.test("EntryChecker accepts either result of an unanswered deletion", () => {
  const { checker, first } = checkerWithPut();
  checker.begin("delete", EPOCH);
  checker.observed([], LATER);
  const kept = checkerWithPut();
  kept.checker.begin("delete", EPOCH);
  kept.checker.observed([seen(kept.first, 10n)], LATER);
  kept.checker.observed([], LATER);
  assertNoViolation(checker);
  assertViolation(kept.checker, /there is no entry/);
  assert.equal(first.number, 1);
});
