import assert from "node:assert/strict";
import { OpCode } from "../../../../src/zookeeper/wire/constants.ts";
import { operations } from "../../../../src/zookeeper/wire/operations.ts";
import { SERVED_OPERATIONS } from "../../../../src/zookeeper/server/request_handler.ts";

Deno.test("SERVED_OPERATIONS contains every operation that a client may send", () => {
  const missing = Object.values(operations).filter(({ code }) => !SERVED_OPERATIONS.has(code));
  assert.deepEqual(missing, []);
});

Deno.test("SERVED_OPERATIONS contains no internal operation", () => {
  for (const name of ["createSession", "error", "notification"] as const) {
    assert.equal(SERVED_OPERATIONS.has(OpCode[name]), false, name);
  }
});
