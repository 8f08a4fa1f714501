import assert from "node:assert/strict";
import { isZkError, toErrorCode, ZkError } from "../../../../src/zookeeper/client/errors.ts";

Deno.test("toErrorCode() returns the names of the server's codes", () => {
  assert.equal(toErrorCode(-101), "NoNode");
  assert.equal(toErrorCode(-127), "ThrottledOp");
});

Deno.test("toErrorCode() accepts an unknown code", () => {
  assert.equal(toErrorCode(-999), "Unknown(-999)");
});

Deno.test("ZkError contains the operation, the path, the error and the cause", () => {
  const cause = new Error("reset by peer");
  const error = new ZkError("ConnectionLoss", {
    operation: "getData",
    path: "/a",
    detail: "not sent",
    cause,
  });
  assert.equal(error.message, "Cannot getData /a: ConnectionLoss (not sent)");
  assert.equal(error.cause, cause);
  assert.deepEqual([error.code, error.operation, error.path], ["ConnectionLoss", "getData", "/a"]);
});

Deno.test("ZkError of an operation without a path contains only the operation", () => {
  assert.equal(
    new ZkError("NoAuth", { operation: "whoAmI" }).message,
    "Cannot whoAmI: NoAuth",
  );
});

Deno.test("isZkError() compares the code", () => {
  const error = new ZkError("NoNode", { operation: "getData" });
  assert.equal(isZkError(error, "NodeExists", "NoNode"), true);
  assert.equal(isZkError(error, "NodeExists"), false);
  assert.equal(isZkError(new Error("Cannot getData: NoNode"), "NoNode"), false);
  assert.equal(isZkError(undefined, "NoNode"), false);
});
