import assert from "node:assert/strict";
import { withUndoAdvice } from "../../../../src/supervisor/units/undo_advice.ts";
import type { CheckPort } from "../../../../src/api/status.ts";
import { clusterDocument } from "../../../../src/diagnosis/cluster_document.ts";
import { parseMasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import { diagnoseCandidate } from "../../../../src/diagnosis/rules/candidate.ts";
import { applyRules, diagnose } from "../../../../src/diagnosis/rules/diagnosis.ts";
import { UNIT_PROBLEMS } from "../../../../src/supervisor/units/unit_status.ts";
import {
  candidate,
  cluster,
  leading,
  master,
  reports,
  vacant,
  withStandby,
} from "../../../support/examples/snapshots.ts";

const units = [{ name: "db.service", state: "failed" } as const];

Deno.test("a flaw in the setup of a unit stops no upgrade, but an active unit on a standby does", () => {
  const kinds = UNIT_PROBLEMS.filter((kind) =>
    !["stalled", "missing", "unstartable", "stray"].includes(kind)
  );
  const unitProblems = kinds.map((kind) => ({ kind, unit: "x.service", detail: "is odd" }));
  const left = applyRules(cluster(withStandby({ status: { unitProblems } })));
  assert.equal(left.findings.length, kinds.length);
  assert.deepEqual(left.obstacles, []);
  const strays = [
    withStandby({ status: { unitProblems }, units: [{ name: "a.mount", state: "stray" }] }),
    withStandby({ status: { unitProblems: [{ kind: "stray", unit: "x.service", detail: "" }] } }),
  ];
  for (const stray of strays) {
    const { obstacles } = applyRules(cluster(stray));
    assert.deepEqual(obstacles.map(({ name }) => name), ["unit-on-standby"]);
  }
});

Deno.test("a standby that could not start a unit does not count as able to take over", () => {
  for (const kind of ["missing", "unstartable"] as const) {
    const unitProblems = [{ kind, unit: "x.service", detail: "is odd" }];
    const snapshot = cluster(withStandby({ status: { unitProblems } }));
    assert.equal(applyRules(snapshot).obstacles.length, 1);
    assert.match(
      diagnoseCandidate(snapshot, "b:8081").sentence,
      /could not start.*x.service is odd/,
    );
  }
});

Deno.test("the remedy at the end of a long reason reaches the operator", () => {
  const unfinished = `${"bash (PID 1234), ".repeat(60)}run systemctl reset-failed db.service`;
  const status = parseMasterStatus(
    reports({ units, command: { kind: "idle", unfinished } }).status,
  );
  const [finding] = diagnose(cluster(withStandby({ status })));
  assert.ok(finding!.sentence.includes(unfinished));
  assert.doesNotMatch(finding!.sentence + finding!.advice, /hook|command/);
});

Deno.test("nobody is told to undo the work of a resource that the leader has started again", () => {
  const reason = withUndoAdvice("the stop of ocf@a.service has failed", "ocf@a.service");
  const sentenceFor = (command: { kind: string; unfinished?: string; kept?: string }): string =>
    diagnose(cluster(withStandby({ status: reports({ units, command }).status })))[0]!.sentence;
  assert.match(sentenceFor({ kind: "idle", unfinished: reason }), /undo its work/);
  assert.match(
    sentenceFor({ kind: "idle", kept: `${reason}; srv.mount is busy` }),
    /\(the stop of ocf@a.service has failed; srv.mount is busy\)$/,
  );
});

Deno.test("an error that all hosts share is stated once, with the journal of the unit", () => {
  const masters = [["a:8081", "waiting"], ["b:8081", "cooling-down"]].map(([name, kind]) =>
    master(name!, reports({ units, command: { kind: kind!, lastEnd: "db.service failed" } }))
  );
  const [finding] = diagnose(cluster({ election: vacant(), masters }));
  assert.equal(
    finding!.sentence,
    "The program units fail on a:8081 and b:8081 (db.service failed)",
  );
  assert.match(finding!.advice!, /`journalctl -u db.service`/);
});

Deno.test("without a leader, the page gets the units, and the one that is starting", () => {
  const unitStep = { unit: "db.service", kind: "starting", forMs: 70_400 } as const;
  const answer = reports({ units, command: { kind: "starting" }, status: { unitStep } });
  const snapshot = cluster({
    election: vacant({ queue: [candidate("a:8081")] }),
    masters: [master("a:8081", answer)],
  });
  const { service, masters, verdict } = clusterDocument(snapshot, {
    own: answer.status,
    now: new Date(),
    ticks: 0,
    acceptsSwitchovers: false,
  });
  assert.match(service.sentence, /on a:8081, db.service has been starting for 70 s$/);
  assert.deepEqual(masters[0]!.units, units);
  assert.match(verdict.advice!, /journalctl -u db.service.*masterd switchover/);
});

Deno.test("a port on a standby is not reported for a proxy, or for a leader on the same host", () => {
  const verdict = (ofLeader: Partial<CheckPort>): string =>
    diagnose(cluster({
      masters: [
        leading("a:8081", { status: { checkPort: { port: 80, network: "a", ...ofLeader } } }),
        master(
          "b:8081",
          reports({ status: { checkPort: { port: 80, network: "b", stranger: "nginx" } } }),
        ),
      ],
    }))[0]!.name;
  assert.equal(verdict({ isOfProgram: true }), "port-taken-on-standby");
  assert.equal(verdict({}), "well");
  assert.equal(verdict({ isOfProgram: true, network: "b" }), "well");
});
