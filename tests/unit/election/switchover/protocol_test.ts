import assert from "node:assert/strict";
import {
  decideAction,
  isPlanned,
  mustStepAside,
  type SwitchoverAction,
  type SwitchoverState,
} from "../../../../src/election/switchover/protocol.ts";
import { queueOf, sessionOf } from "./queue.ts";

/** A switchover from A to C; by default C has reported that it is ready. */
function state(
  queue: readonly string[],
  ready: SwitchoverState["ready"] = { id: "this", owner: sessionOf("C") },
): SwitchoverState {
  const target = { participant: "C", latchName: "latch of C" };
  const request = { id: "this", target, from: "A", timeoutMs: 1000 };
  return { request, ready, queue: queueOf(...queue) };
}

function act(name: string, found: SwitchoverState, { isLeading = false } = {}): SwitchoverAction {
  return decideAction({ participant: name, latchName: `latch of ${name}`, isLeading }, found);
}

const NOT_READY: readonly SwitchoverState["ready"][] = [
  undefined,
  { id: "earlier", owner: sessionOf("C") },
  { id: "this", owner: sessionOf("B") },
];

Deno.test("decideAction() lets the target confirm until it has done so", () => {
  for (const ready of NOT_READY) {
    const found = { ...state(["A", "B", "C"]), ready };
    assert.equal(act("C", found), "confirm", Deno.inspect(ready));
  }
  assert.equal(act("C", state(["A", "B", "C"])), "nothing");
});

Deno.test("decideAction() makes other standbys step aside, before and behind the target", () => {
  assert.equal(act("B", state(["A", "B", "C", "D"])), "step-aside");
  assert.equal(act("D", state(["A", "B", "C", "D"])), "step-aside");
});

Deno.test("decideAction() lets the former leader queue behind the target", () => {
  assert.equal(act("A", state(["C", "A"])), "nothing");
});

Deno.test("decideAction() makes no standby step aside if the target is gone", () => {
  assert.equal(act("B", state(["A", "B"])), "nothing");
});

Deno.test("decideAction() makes the leader resign if the target is ready and next in the queue", () => {
  for (const queue of [["A", "C"], ["A", "C", "~x"], ["A", "C", "~x", "~y"]]) {
    assert.equal(act("A", state(queue), { isLeading: true }), "hand-over", String(queue));
  }
});

Deno.test("decideAction() makes the leader wait while another master is before the target", () => {
  const queues = [["A", "B", "C"], ["A", "C", "B"], ["A", "C", "~x", "B"], ["A"], ["A", "~x", "C"]];
  for (const queue of queues) {
    assert.equal(act("A", state(queue), { isLeading: true }), "nothing", String(queue));
  }
});

Deno.test("decideAction() makes the leader wait until the target itself reports that it is ready", () => {
  for (const ready of NOT_READY) {
    const found = { ...state(["A", "C"]), ready };
    assert.equal(act("A", found, { isLeading: true }), "nothing", Deno.inspect(ready));
  }
});

Deno.test("decideAction() makes a leader wait whose latch node is gone", () => {
  assert.equal(act("A", state(["B", "C"]), { isLeading: true }), "nothing");
});

Deno.test("decideAction() makes a leader resign that was elected after the request", () => {
  assert.equal(act("B", state(["B", "C"]), { isLeading: true }), "hand-over");
});

Deno.test("decideAction() returns nothing for the target once it leads", () => {
  assert.equal(act("C", state(["C", "A"]), { isLeading: true }), "nothing");
  assert.equal(act("C", state(["C", "A"], undefined), { isLeading: true }), "nothing");
});

Deno.test("mustStepAside() is true for new candidates and a rejoined target, not for the old leader", () => {
  assert.equal(mustStepAside("D", state(["A", "C"])), true);
  assert.equal(mustStepAside("C", state(["A", "C"])), true);
  assert.equal(mustStepAside("A", state(["C"])), false);
  assert.equal(mustStepAside("D", state(["A"])), false);
});

Deno.test("only an operator's unforced switchover and a failback are planned", () => {
  const request = {
    id: "i",
    from: "a",
    target: { participant: "b", latchName: "n" },
    timeoutMs: 1,
  };
  assert.ok(isPlanned(request));
  for (const cause of ["failback", "maintenance", "rolling-restart", "drill"] as const) {
    assert.ok(isPlanned({ ...request, cause }));
  }
  assert.ok(!isPlanned({ ...request, cause: "host-check" }));
  assert.ok(!isPlanned({ ...request, isForced: true }));
});
