import assert from "node:assert/strict";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import { planSwitchover } from "../../../../src/election/switchover/plan.ts";
import { queueOf } from "./queue.ts";

const LEADER: LeaderInformation = {
  leaderSessionId: "00112233-4455-6677-8899-aabbccddeeff",
  address: "http://a:1",
  details: { host: "a", webuiPort: 1, rpcPort: 2, epoch: 100n, version: "1" },
};

function plan(
  names: readonly string[],
  to?: string,
  leader: LeaderInformation | undefined = LEADER,
) {
  const queue = queueOf(...names);
  return planSwitchover({ queue, leader, publisher: queue[0]?.owner, to });
}

function refusal(kind: string, details = {}) {
  return { kind: "refused", refusal: { kind, ...details } };
}

function targetOf(planning: ReturnType<typeof plan>): string | undefined {
  return planning.kind === "plan" ? planning.plan.target.participant : undefined;
}

Deno.test("planSwitchover() selects the named master, or the first standby", () => {
  assert.equal(targetOf(plan(["A", "B", "C"], "C")), "C");
  assert.equal(targetOf(plan(["A", "B", "C"])), "B");
  assert.equal(targetOf(plan(["A", "B", "~x"])), "B");
});

Deno.test("planSwitchover() reports that the target already leads", () => {
  assert.deepEqual(plan(["A", "B"], "A"), { kind: "leads-already", leader: LEADER });
});

Deno.test("planSwitchover() ends only the leadership with the given epoch", () => {
  const queue = queueOf("A", "B");
  const facts = { queue, leader: LEADER, publisher: queue[0]!.owner };
  assert.equal(targetOf(planSwitchover({ ...facts, to: "B", epoch: 100n })), "B");
  const changed = refusal("other-leadership", { leader: "A" });
  assert.deepEqual(planSwitchover({ ...facts, to: "B", epoch: 99n }), changed);
  assert.deepEqual(planSwitchover({ queue, to: "B", epoch: queue[0]!.czxid - 1n }), changed);
  assert.equal(planSwitchover({ ...facts, to: "A", epoch: 99n }).kind, "leads-already");
});

Deno.test("planSwitchover() leaves a master that is not published yet", () => {
  const queue = queueOf("A", "B");
  assert.deepEqual(planSwitchover({ queue, to: undefined }), {
    kind: "plan",
    plan: { from: queue[0], target: queue[1], leader: undefined },
  });
});

Deno.test("planSwitchover() refuses without a leader", () => {
  assert.deepEqual(planSwitchover({ queue: queueOf("A", "B"), to: "A" }), refusal("no-leader"));
  assert.deepEqual(plan([]), refusal("no-leader"));
});

Deno.test("planSwitchover() refuses if the published leader is not first in the queue", () => {
  const queue = queueOf("A", "B");
  assert.deepEqual(
    planSwitchover({ queue, leader: LEADER, publisher: queue[1]!.owner, to: "B" }),
    refusal("changing"),
  );
});

Deno.test("planSwitchover() refuses if the leader is not a master of masterd", () => {
  const { details: _, ...foreign } = LEADER;
  assert.deepEqual(
    plan(["~x", "B"], "B", foreign),
    refusal("foreign-leader", { address: "http://a:1" }),
  );
});

Deno.test("planSwitchover() refuses without another master", () => {
  assert.deepEqual(plan(["A"]), refusal("no-standby"));
  assert.deepEqual(plan(["A", "~x"]), refusal("no-standby"));
  assert.deepEqual(plan(["A"], "B"), refusal("no-standby"));
});

Deno.test("planSwitchover() lists the standbys if the target is not one of them", () => {
  const unknown = (target: string) => refusal("unknown-target", { target, standbys: ["B", "C"] });
  assert.deepEqual(plan(["A", "B", "~x", "C"], "D"), unknown("D"));
  assert.deepEqual(plan(["A", "B", "~x", "C"], "~x"), unknown("~x"));
});

Deno.test("planSwitchover() refuses if a candidate that cannot step aside is before the target", () => {
  const between = refusal("foreign-between", { participant: "~x", target: "C" });
  assert.deepEqual(plan(["A", "~x", "C"]), between);
  assert.deepEqual(plan(["A", "B", "~x", "C"], "C"), between);
});
