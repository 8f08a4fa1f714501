import assert from "node:assert/strict";
import { shortText } from "../../../src/base/text/printable.ts";

Deno.test("shortText() keeps names, limits the length and replaces control characters", () => {
  assert.equal(shortText("db-1.example:8081"), "db-1.example:8081");
  assert.equal(shortText("\x1b[2J\u202e\n"), "?[2J??");
  assert.equal(shortText("x".repeat(100_000)).length, 255);
  assert.equal(shortText("abcdef", 4), "abc…");
});
