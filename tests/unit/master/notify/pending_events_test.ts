import assert from "node:assert/strict";
import { NOTHING_ANNOUNCED } from "../../../../src/master/notify/changes.ts";
import { type NotifyEvent, testEvent } from "../../../../src/master/notify/event.ts";
import {
  assignEvents,
  type FirstEvent,
  OVERDUE_MS,
} from "../../../../src/master/notify/pending_events.ts";

const ANNOUNCED = { ...NOTHING_ANNOUNCED, leader: { sessionId: "s", name: "x:1", epoch: "2" } };
const EVENTS: Record<string, Partial<NotifyEvent>> = {
  former: { event: "leader", leader: "x:1", epoch: "1" },
  current: { event: "leader", leader: "x:1", epoch: "2" },
  none: { event: "no-leader" },
  warning: { event: "verdict", finding: "masters-missing", severity: "warning" },
  well: { event: "verdict", finding: "well", severity: "ok" },
};

/** Entries are `event@member`. The member a decides, and c has left. */
const CASES: [name: string, before: string, first: Partial<FirstEvent>, after: string][] = [
  ["keeps the order", "former@b none@a current@a", {}, "former@b none@a current@a"],
  ["takes over from a member that has left", "former@c current@b", {}, "former@a current@b"],
  ["takes over an overdue event", "well@b current@a", { ageMs: OVERDUE_MS }, "well@a current@a"],
  ["leaves an overdue event that delays nobody", "well@b", { ageMs: OVERDUE_MS }, "well@b"],
  ["passes a failing event on", "well@a current@b", { isFailing: true }, "well@b current@b"],
  [
    "passes nothing to a member that has left",
    "well@a current@c",
    { isFailing: true },
    "well@a current@c",
  ],
  [
    "drops a failing event that is outdated",
    "former@a current@b",
    { isFailing: true },
    "current@b",
  ],
  ["drops overtaken events about the leader", "former@a none@a well@a", {}, "well@a"],
  ["drops an overtaken verdict", "warning@c current@a", {}, "current@a"],
];

for (const [name, before, first, after] of CASES) {
  Deno.test(`assignEvents() ${name}`, () => {
    const pending = before.split(" ").map((entry) => {
      const [id, member] = entry.split("@") as [string, string];
      return {
        member,
        event: { ...testEvent({ clusterId: "/c", reportedBy: member }), ...EVENTS[id], id },
      };
    });
    const view = {
      record: { token: "t", announced: ANNOUNCED, pending },
      members: ["a", "b"],
      own: "a",
    };
    const assigned = assignEvents(view, { isFailing: false, ageMs: 0, ...first });
    assert.equal(assigned.map(({ member, event }) => `${event.id}@${member}`).join(" "), after);
    for (const { member, event } of assigned) {
      assert.equal(event.mayBeDuplicate, member !== event.reportedBy);
    }
  });
}
