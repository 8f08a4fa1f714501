import assert from "node:assert/strict";
import type { ClusterSnapshot } from "../../../../src/diagnosis/snapshot.ts";
import { diagnoseCandidate } from "../../../../src/diagnosis/rules/candidate.ts";
import {
  candidate,
  cluster,
  election,
  host,
  LEADER,
  master,
  reports,
  silent,
  UNREACHABLE,
} from "../../../support/examples/snapshots.ts";

const PAUSE = { since: "2025-01-02T03:04:05.678Z", by: "root@host", reason: null };
const HOST = host({});
const RANGE = { key: "the.key", range: "1-2", needed: 1, free: 0 };

/** Of b:8081, by default the standby of the leader. */
function of(answer: Parameters<typeof master>[1], more: Partial<ClusterSnapshot> = {}) {
  const masters = [LEADER, master("b:8081", answer, { isLocal: true })];
  return diagnoseCandidate(cluster({ masters, ...more }), "B:8081");
}

Deno.test("diagnoseCandidate() finds that a master leads, or can take over", () => {
  const { sentence, severity } = diagnoseCandidate(cluster(), "a:8081");
  assert.deepEqual([sentence, severity], ["a:8081 (epoch 7) leads", "ok"]);
  assert.equal(of(reports()).sentence, "b:8081 can take over; before it in the queue: a:8081");
  assert.equal(of(reports()).severity, "ok");
  const first = of(reports(), {
    election: election({ leader: undefined, queue: [candidate("b:8081")] }),
  });
  assert.equal(first.name, "first");
});

Deno.test("diagnoseCandidate() gives the reason why a master cannot lead", () => {
  const reasons: [string, ReturnType<typeof of>][] = [
    ["silent", of(silent())],
    ["port-taken", of({ kind: "foreign", fact: "nginx" })],
    [
      "port-taken",
      of(silent(), {
        host: { ...HOST, takenPorts: [{ master: "b:8081", port: 8081 }] },
      }),
    ],
    ["range-full", of(silent(), { host: { ...HOST, fullRanges: [RANGE] } })],
    ["disconnected", of(reports({ connection: "connecting" }))],
    ["busy", of(reports({ role: "starting" }))],
    ["cooling-down", of(reports({ command: { kind: "cooling-down" } }))],
    [
      "state-unreadable",
      of(reports({ stateAccess: { kind: "unreadable", isNeeded: true, problem: "denied" } })),
    ],
    ["paused", of(reports(), { election: election({ pause: PAUSE }) })],
    ["not-queued", of(reports(), { election: election({ queue: [candidate("a:8081")] }) })],
    ["unknown-place", of(reports(), { election: UNREACHABLE })],
    [
      "stuck",
      of(reports(), {
        election: election({
          leader: undefined,
          queue: [candidate("x", { isMaster: false }), candidate("b:8081")],
        }),
      }),
    ],
    ["unknown-master", diagnoseCandidate(cluster(), "c:8081")],
  ];
  for (const [name, prospect] of reasons) {
    assert.deepEqual([prospect.name, prospect.severity], [name, "warning"], prospect.sentence);
    assert.ok(prospect.advice !== null && prospect.sentence.toLowerCase().includes(":8081"));
  }
});

Deno.test("diagnoseCandidate() recognizes a leader while failovers are paused and it is disconnected", () => {
  const masters = [master("a:8081", reports({ role: "leader", connection: "suspended" }))];
  const facts = cluster({ masters, election: election({ pause: PAUSE }) });
  assert.equal(diagnoseCandidate(facts, "a:8081").name, "leads");
});
