import assert from "node:assert/strict";
import { nextSerial, parseSerial } from "../../../../src/hosts/deploy/serial.ts";

function next(own: string, other: string, wouldChange = true): number {
  const hosts = [{ name: "b", serial: parseSerial(other), wouldChange }];
  return nextSerial(hosts, { own: parseSerial(own), source: "a" }).number;
}

Deno.test("nextSerial() refuses a later deployment, and one made during a partition", () => {
  for (const own of ["", "deployment 1 from b\n", "deployment 2 from a\n"]) {
    assert.throws(() => next(own, "Welcome\ndeployment 2 from b\n"), /newer deployment on b/);
  }
});

Deno.test("nextSerial() accepts known deployments, equal files, and a source that keeps no record", () => {
  assert.equal(next("", "damaged"), 1);
  assert.equal(next("deployment 2 from b\n", "deployment 2 from b\n"), 3);
  assert.equal(next("deployment 1 from b\n", "deployment 5 from b\n", false), 6);
  assert.equal(next("", "deployment 2 from a\n"), 3);
});
