import assert from "node:assert/strict";
import { MasterRole, roleName, type Term } from "../../../src/master/role.ts";
import { FakeLeadership, FakeServices } from "../../support/fakes/services.ts";

function termOf(leadership = new FakeLeadership(new FakeServices(), 1n)): Term {
  return { leadership, ended: leadership.lost, giveUp() {}, lose() {} };
}

Deno.test("MasterRole is leader only while it is published, and never leaves stopping", () => {
  const role = new MasterRole(() => {});
  const kinds = ["standby", "elected", "leading", "releasing", "stopping", "leading"] as const;
  const names = kinds.map((kind) => {
    role.enter({ kind, term: termOf() });
    return role.name;
  });
  assert.deepEqual(names, ["standby", "standby", "leader", "standby", "stopping", "stopping"]);
});

Deno.test("roleName() is not leader after leadership is lost", () => {
  const lost = new FakeLeadership(new FakeServices(), 1n);
  const state = { kind: "leading", term: termOf(lost) } as const;
  assert.equal(roleName(state), "leader");
  lost.lose("the session expired");
  assert.equal(roleName(state), "standby");
});

Deno.test("roleName() is not leader after the deadline, even before the loss is reported (T25)", () => {
  const frozen = new FakeLeadership(new FakeServices(), 1n);
  const state = { kind: "leading", term: termOf(frozen) } as const;
  frozen.renew(performance.now() + 60_000);
  assert.equal(roleName(state), "leader");
  frozen.renew(performance.now() - 1);
  assert.equal(roleName(state), "standby");
  assert.ok(!frozen.lost.aborted);
});
