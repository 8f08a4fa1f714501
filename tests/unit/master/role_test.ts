import assert from "node:assert/strict";
import { nextRole, type RoleEvent, roleName, type RoleState } from "../../../src/master/role.ts";
import { FakeLeadership, FakeServices } from "../../support/fakes/services.ts";

const leadership = new FakeLeadership(new FakeServices(), 1n);

const EVENTS: RoleEvent[] = [
  { kind: "started" },
  { kind: "published", leadership },
  { kind: "leadership-ended" },
  { kind: "stopped" },
];

Deno.test("nextRole() changes a master from standby to leader and back", () => {
  const seen: string[] = [];
  let state: RoleState = { kind: "starting" };
  for (const event of [EVENTS[0]!, EVENTS[1]!, EVENTS[2]!, EVENTS[3]!]) {
    state = nextRole(state, event);
    seen.push(roleName(state));
  }
  assert.deepEqual(seen, ["standby", "leader", "standby", "stopping"]);
});

Deno.test("nextRole() never leaves stopping", () => {
  for (const event of EVENTS) {
    assert.deepEqual(nextRole({ kind: "stopping" }, event), { kind: "stopping" });
  }
});

Deno.test("roleName() is not leader after leadership is lost", () => {
  const lost = new FakeLeadership(new FakeServices(), 1n);
  const state = nextRole({ kind: "standby" }, { kind: "published", leadership: lost });
  assert.equal(roleName(state), "leader");
  lost.lose("the session expired");
  assert.equal(roleName(state), "standby");
});

Deno.test("roleName() is not leader after the deadline, even before the loss is reported (T25)", () => {
  const frozen = new FakeLeadership(new FakeServices(), 1n);
  const state = nextRole({ kind: "standby" }, { kind: "published", leadership: frozen });
  frozen.renew(performance.now() + 60_000);
  assert.equal(roleName(state), "leader");
  frozen.renew(performance.now() - 1);
  assert.equal(roleName(state), "standby");
  assert.ok(!frozen.lost.aborted);
});
