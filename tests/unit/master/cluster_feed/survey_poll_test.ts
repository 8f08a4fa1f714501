import assert from "node:assert/strict";
import { electionOf, masterSnapshot } from "../../../../src/diagnosis/collect/master_snapshot.ts";
import { diagnose } from "../../../../src/diagnosis/rules/diagnosis.ts";
import type { Election } from "../../../../src/diagnosis/snapshot.ts";
import { SurveyPoll } from "../../../../src/master/cluster_feed/survey_poll.ts";
import { viewOfStandby } from "../../../support/examples/master_view.ts";
import { cluster } from "../../../support/examples/snapshots.ts";

/** The verdict before the leader is asked again, if it did not answer during this earlier election. */
function verdictAfter(election: Election): string | undefined {
  const silent = viewOfStandby({ leaderAnswer: { kind: "unreachable", cause: "no answer" } });
  const poll = new SurveyPoll(() => Promise.reject(new Error("not asked")));
  poll.last.set({ ...masterSnapshot(silent), election });
  const view = viewOfStandby({ leaderAnswer: { kind: "unasked" } });
  return diagnose(masterSnapshot({ ...view, survey: poll.validFor(electionOf(view)) }))[0]?.name;
}

Deno.test("SurveyPoll forgets the silence of a master when it is elected, not when ZooKeeper returns", () => {
  assert.equal(verdictAfter({ kind: "seen" }), "well");
  assert.equal(verdictAfter({ kind: "unreachable", cause: "no quorum" }), "leader-silent");
});

Deno.test("SurveyPoll remembers a forced leader when ZooKeeper returns, until a leader is published", () => {
  const { masters: [leader], election } = cluster();
  assert.ok(leader?.answer.kind === "master");
  const status = { ...leader.answer.status, failsafe: { kind: "forced" as const, members: [] } };
  const poll = new SurveyPoll(() => Promise.reject(new Error("not asked")));
  poll.last.set(cluster({
    election: { kind: "unreachable", cause: "no quorum" },
    masters: [{ ...leader, answer: { kind: "master", status } }],
  }));
  assert.equal(poll.validFor({ kind: "seen" })?.masters[0]?.answer.kind, "master");
  assert.equal(poll.validFor(election)?.masters[0]?.answer.kind, "unasked");
});
