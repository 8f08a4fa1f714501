import assert from "node:assert/strict";
import { contentOf, numberIn } from "./content.ts";

Deno.test("numberIn() returns the number of a put from its content, unless that is damaged or of another entry", () => {
  const content = contentOf("a", 12, 1000);
  assert.equal(content.length, 1000);
  assert.equal(numberIn("a", content), 12);
  assert.equal(numberIn("b", content), undefined);
  content[500]! ^= 1;
  assert.equal(numberIn("a", content), undefined);
  assert.equal(numberIn("a", new Uint8Array()), undefined);
  assert.notDeepEqual(contentOf("a", 13, 1000), contentOf("a", 12, 1000));
});
