import assert from "node:assert/strict";
import { renameOutcome } from "../../../../../src/state/storage/hdfs/file_write.ts";

type Facts = Parameters<typeof renameOutcome>[0];

const CASES: [string, string, Partial<Facts>][] = [
  ["both files exist", "exists", { source: 5, target: 5 }],
  ["both files exist, answer unknown", "exists", {
    source: 5,
    target: 5,
    answer: "unknown",
    wasUnknown: true,
  }],
  ["only the target exists", "exists", { target: 5 }],
  ["own rename without an answer", "done", { target: 5, answer: "unknown", wasUnknown: true }],
  ["own rename, refused at the second attempt", "done", { target: 5, wasUnknown: true }],
  ["a target of another length", "exists", { target: 6, answer: "unknown", wasUnknown: true }],
  ["refused without a reason", "refused", { source: 5 }],
  ["refused, and no file exists", "refused", {}],
  ["not renamed yet", "unknown", { source: 5, answer: "unknown", wasUnknown: true }],
  ["renamed between the two checks", "unknown", { answer: "unknown", wasUnknown: true }],
  ["refused, renamed between the two checks", "unknown", { wasUnknown: true }],
  ["refused at the second attempt", "refused", { source: 5, wasUnknown: true }],
];

for (const [name, outcome, facts] of CASES) {
  Deno.test(`renameOutcome() returns ${outcome}: ${name}`, () => {
    assert.equal(
      renameOutcome({
        answer: "refused",
        wasUnknown: false,
        source: undefined,
        target: undefined,
        length: 5,
        ...facts,
      }),
      outcome,
    );
  });
}
