import assert from "node:assert/strict";
import { CREATOR_ACL, OPEN_ACL } from "../../../../src/zookeeper/client/acls.ts";
import { InvalidArgumentError } from "../../../../src/zookeeper/client/errors.ts";
import { Chroot } from "../../../../src/zookeeper/client/paths.ts";
import {
  encodeStep,
  stepResults,
  TransactionError,
  type TransactionStep,
} from "../../../../src/zookeeper/client/transaction.ts";
import type { MultiReply } from "../../../../src/zookeeper/wire/multi.ts";
import { STAT } from "../../../support/wire/frames.ts";

const CHROOT = new Chroot("/app");
const DATA = new Uint8Array([1]);
const STEPS: TransactionStep[] = [
  { kind: "create", path: "/a-", data: DATA, mode: "ephemeralSequential", acl: CREATOR_ACL },
  { kind: "check", path: "/b", version: 3 },
  { kind: "setData", path: "/c", data: DATA, version: 0 },
  { kind: "delete", path: "/" },
];

function errors(...codes: number[]): MultiReply[] {
  return codes.map((error) => ({ kind: "error", error }));
}

function failureOf(replies: MultiReply[]): TransactionError {
  try {
    stepResults(STEPS, replies, CHROOT);
  } catch (error) {
    assert.ok(error instanceof TransactionError);
    return error;
  }
  assert.fail("it did not fail");
}

Deno.test("encodeStep() puts each step below the chroot, and avoids create2 for old followers", () => {
  assert.deepEqual(STEPS.map((step) => encodeStep(step, CHROOT)), [
    {
      operation: "create",
      body: { path: "/app/a-", data: DATA, acl: CREATOR_ACL, flags: 3 },
    },
    { operation: "check", body: { path: "/app/b", version: 3 } },
    { operation: "setData", body: { path: "/app/c", data: DATA, version: 0 } },
    { operation: "delete", body: { path: "/app", version: -1 } },
  ]);
});

Deno.test("encodeStep() fills in defaults", () => {
  assert.deepEqual(encodeStep({ kind: "create", path: "/a" }, CHROOT).body, {
    path: "/app/a",
    data: new Uint8Array(),
    acl: OPEN_ACL,
    flags: 0,
  });
  assert.deepEqual(encodeStep({ kind: "check", path: "/a" }, CHROOT).body, {
    path: "/app/a",
    version: -1,
  });
});

Deno.test("encodeStep() refuses an invalid path", () => {
  assert.throws(() => encodeStep({ kind: "delete", path: "/a/" }, CHROOT), InvalidArgumentError);
  assert.throws(() => encodeStep({ kind: "create", path: "/a/" }, CHROOT), InvalidArgumentError);
  encodeStep({ kind: "create", path: "/a/", mode: "persistentSequential" }, CHROOT);
});

Deno.test("stepResults() returns the result of each step, with paths relative to the chroot", () => {
  const results = stepResults(
    STEPS,
    [
      { kind: "created", path: "/app/a-0000000007", stat: STAT },
      { kind: "done" },
      { kind: "stat", stat: STAT },
      { kind: "done" },
    ],
    CHROOT,
  );
  assert.deepEqual(results, [
    { kind: "created", path: "/a-0000000007", stat: STAT },
    { kind: "done" },
    { kind: "stat", stat: STAT },
    { kind: "done" },
  ]);
});

Deno.test("stepResults() is empty for an empty transaction", () => {
  assert.deepEqual(stepResults([], [], CHROOT), []);
});

Deno.test("stepResults() reports the failed step even if the header reports success", () => {
  const error = failureOf(errors(0, -103, -2, -2));
  assert.equal(error.code, "BadVersion");
  assert.equal(error.index, 1);
  assert.equal(error.step, STEPS[1]);
  assert.equal(error.path, "/b");
  assert.equal(error.message, "Cannot multi step 1 check /b: BadVersion");
});

Deno.test("stepResults() reports the first and the last step correctly", () => {
  const [first, last] = [failureOf(errors(-101, -2, -2, -2)), failureOf(errors(0, 0, 0, -111))];
  assert.deepEqual([first.index, first.code], [0, "NoNode"]);
  assert.deepEqual([last.index, last.code], [3, "NotEmpty"]);
});

Deno.test("stepResults() never treats a list of errors as success", () => {
  assert.equal(failureOf(errors(0, 0, 0, 0)).index, 0);
  assert.equal(failureOf(errors(-2, -2, -2, -2)).code, "RuntimeInconsistency");
  assert.equal(failureOf(errors(0, -999, -2, -2)).code, "Unknown(-999)");
});
