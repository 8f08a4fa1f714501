import assert from "node:assert/strict";
import { ErrorCode, errorName } from "../../../../src/zookeeper/wire/constants.ts";

Deno.test("errorName() returns the name of each code", () => {
  for (const [name, code] of Object.entries(ErrorCode)) assert.equal(errorName(code), name);
});

Deno.test("errorName() returns no name for success and unknown codes", () => {
  for (const code of [0, -9, -128, -999, 5]) assert.equal(errorName(code), undefined);
});
