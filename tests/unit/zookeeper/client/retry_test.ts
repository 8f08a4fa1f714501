import assert from "node:assert/strict";
import { isZkError, ZkError } from "../../../../src/zookeeper/client/errors.ts";
import { retryOnConnectionLoss } from "../../../../src/zookeeper/client/retry.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

const connectionLoss = () => new ZkError("ConnectionLoss", { operation: "getData" });

Deno.test("retryOnConnectionLoss() repeats an operation while it fails with ConnectionLoss", async () => {
  let count = 0;
  const answer = await retryOnConnectionLoss(() => {
    count++;
    return count < 4 ? Promise.reject(connectionLoss()) : Promise.resolve("yes");
  }, { signal: testTimeout() });
  assert.deepEqual([answer, count], ["yes", 4]);
});

for (const code of ["SessionExpired", "SessionClosed", "NoNode"] as const) {
  Deno.test(`retryOnConnectionLoss() throws ${code}`, async () => {
    let count = 0;
    const failing = retryOnConnectionLoss(() => {
      count++;
      return Promise.reject(new ZkError(code, { operation: "getData" }));
    }, { signal: testTimeout() });
    await assert.rejects(failing, (error) => isZkError(error, code));
    assert.equal(count, 1);
  });
}

Deno.test("retryOnConnectionLoss() rejects when its signal aborts, before the next attempt", async () => {
  const controller = new AbortController();
  let count = 0;
  const failing = retryOnConnectionLoss(() => {
    if (++count === 3) controller.abort(new Error("enough"));
    return Promise.reject(connectionLoss());
  }, { signal: controller.signal });
  await assert.rejects(failing, /enough/);
  assert.equal(count, 3);
});
