import assert from "node:assert/strict";
import { correctionsOf, withoutHarmfulFlags } from "../../../src/hosts/ssh_input.ts";

Deno.test("withoutHarmfulFlags() removes flags, and keeps the values of options", () => {
  const words = (text: string): string => withoutHarmfulFlags(text.split(" ")).join(" ");
  assert.equal(words("-tt -4nC -N -f -ti key"), "-4C -i key");
  assert.equal(words("-lann -i -tn -oUser=fnt -t -T"), "-lann -i -tn -oUser=fnt -T");
});

Deno.test("correctionsOf() names no option that this ssh does not list", () => {
  assert.deepEqual(correctionsOf(["requesttty auto", "stdinnull no", "sessiontype default"]), []);
  assert.deepEqual(correctionsOf(["requesttty force"]), ["-o", "requesttty=no"]);
});
