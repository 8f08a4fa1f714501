import assert from "node:assert/strict";
import { PLAIN } from "../../../../src/base/text/style.ts";
import { diagnosisJson, findingLines } from "../../../../src/cli/commands/doctor/report.ts";
import type { MasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import type { ServerState } from "../../../../src/diagnosis/ensemble/server_state.ts";
import { applyRules, diagnose, type Finding } from "../../../../src/diagnosis/rules/diagnosis.ts";
import type {
  ClusterSnapshot,
  MasterSnapshot,
  ServerSnapshot,
} from "../../../../src/diagnosis/snapshot.ts";
import {
  cluster,
  LEADER,
  master,
  reports,
  UNREACHABLE,
} from "../../../support/examples/snapshots.ts";
import { judgeService } from "../../../../src/diagnosis/service.ts";
import { clusterDocument } from "../../../../src/diagnosis/cluster_document.ts";
import { describeChange, judge, NOTHING_ANNOUNCED } from "../../../../src/master/notify/changes.ts";

const SERVING = { kind: "serving", mode: "follower" } as const;
const ALONE = { kind: "not-serving" } as const;
const REFUSED = { kind: "unreachable", cause: "no", reason: "no" } as const;
const SILENT = { ...REFUSED, isSilent: true };

const namesOf = (findings: readonly Finding[] = []) => findings.map(({ name }) => name);
const gone = (name: string, answer: typeof REFUSED) =>
  master(name, answer, { isRegistered: false });

function servers(...states: ServerState[]): ServerSnapshot[] {
  return states.map((state, index) => ({ name: `${"abc"[index]}:2181`, state }));
}

function leader(more: Partial<MasterStatus>): MasterSnapshot {
  const { status } = reports({ role: "leader" });
  return master("a:8081", { kind: "master", status: { ...status, ...more } });
}

function withoutFailsafe(code?: "unsupported"): MasterSnapshot {
  return leader({
    failsafe: { kind: "off", members: [], problem: "no other master is running", code },
  });
}

function adviceOf(name: string, facts: Partial<ClusterSnapshot>): string {
  return diagnose(cluster(facts)).find((finding) => finding.name === name)!.advice!;
}

Deno.test("A dead host is one finding, with its consequences below it", () => {
  const { findings, problems, obstacles } = applyRules(cluster({
    masters: [withoutFailsafe(), gone("b:8081", SILENT)],
    servers: servers(SERVING, SILENT, SERVING),
  }));
  const consequences = ["servers-missing", "masters-missing", "failsafe-off"];
  assert.deepEqual([namesOf(findings), namesOf(obstacles)], [["host-down"], ["host-down"]]);
  assert.deepEqual(namesOf(findings[0]!.consequences), consequences);
  assert.deepEqual(namesOf(problems), ["host-down", ...consequences]);
  assert.match(
    findingLines(findings, PLAIN).join("\n"),
    /^warning: Host b is down or cut off\n( {2}- .*\n){3} {2}what to do: Check the power/,
  );
});

Deno.test("Scripts find the consequences of a dead host under their own names", () => {
  const snapshot = cluster({
    masters: [LEADER, gone("b:8081", SILENT)],
    servers: servers(SERVING, SILENT, SERVING),
  });
  const doctor = JSON.parse(
    diagnosisJson({ snapshot, findings: diagnose(snapshot), candidate: undefined }),
  );
  assert.deepEqual(namesOf(doctor.findings), ["servers-missing", "masters-missing", "host-down"]);
  assert.equal(doctor.verdict.name, "servers-missing");

  const { verdict, cause } = clusterDocument(snapshot, {
    own: reports({ role: "leader" }).status,
    now: new Date(),
    ticks: 0,
    acceptsSwitchovers: false,
  });
  assert.deepEqual([verdict.name, cause?.name], ["servers-missing", "host-down"]);

  const { facts } = describeChange("verdict", {
    ...judge(snapshot),
    leadership: { kind: "unknown" },
    service: judgeService(snapshot),
    reportsVerdict: true,
  }, NOTHING_ANNOUNCED);
  assert.equal("finding" in facts && facts.finding, "servers-missing");
  assert.match(facts.message, /Host b is down/);
});

Deno.test("A host is not down if anything replies there, or if nothing replies anywhere", () => {
  const cases: Partial<ClusterSnapshot>[] = [
    { masters: [LEADER, gone("b:8081", SILENT)], servers: servers(SERVING, SERVING) },
    { masters: [LEADER, gone("b:8081", REFUSED)], servers: servers(SERVING, SILENT) },
    { masters: [LEADER, master("b:8081", SILENT)] },
    { masters: [gone("a:8081", SILENT)], election: UNREACHABLE },
  ];
  for (const facts of cases) assert.ok(!namesOf(diagnose(cluster(facts))).includes("host-down"));
});

Deno.test("A dead host does not hide a stopped master on another host", () => {
  const masters = [LEADER, gone("[fd00::2]:8081", SILENT), gone("c:8081", REFUSED)];
  assert.deepEqual(namesOf(diagnose(cluster({ masters }))), ["host-down", "masters-missing"]);
});

Deno.test("add-host is advised for a dead host only while ZooKeeper has a quorum", () => {
  const masters = [LEADER, gone("b:8081", SILENT)];
  assert.match(adviceOf("host-down", { masters }), /add-host NEW --replace HOST/);
  const withoutQuorum = adviceOf("host-down", { masters, election: UNREACHABLE });
  assert.match(withoutQuorum, /needs a quorum.*#replace-two-lost-hosts$/);
});

Deno.test("Only a master without failsafe mode gets advice about versions", () => {
  const advice = (code?: "unsupported") =>
    adviceOf("failsafe-off", { masters: [withoutFailsafe(code), gone("b:8081", REFUSED)] });
  assert.match(advice(), /^Start or reconnect b:8081; /);
  assert.doesNotMatch(advice(), /other programs|reset-failsafe/);
  assert.match(advice("unsupported"), /other programs.*reset-failsafe/);
});

Deno.test("A forced takeover is advised only where it would be accepted", () => {
  const cutOff = (refusesTakeover?: true) =>
    leader({ role: "standby", connection: { kind: "lost" }, refusesTakeover });
  const advice = (...masters: MasterSnapshot[]) =>
    adviceOf("no-quorum", { election: UNREACHABLE, masters, servers: servers(REFUSED) });
  assert.match(advice(cutOff()), /takeover --force/);
  assert.doesNotMatch(advice(cutOff(true)), /takeover/);
  assert.doesNotMatch(advice(cutOff(), cutOff()), /takeover/);
});

Deno.test("The advice about a single server is in the singular", () => {
  const masters = [master("a:8081", reports({ connection: "suspended" }))];
  const advice = (...states: ServerState[]) =>
    adviceOf("no-quorum", { election: UNREACHABLE, masters, servers: servers(...states) });
  assert.match(advice(REFUSED), /^Start it .* if it is running/);
  assert.match(advice(REFUSED, REFUSED, REFUSED), /^Start them .* if they are running/);
});

Deno.test("A firewall between running daemons gets no advice to start them", () => {
  const masters = [master("a:8081", reports({ connection: "suspended" }))];
  const election = UNREACHABLE;
  const cases: [string, Partial<ClusterSnapshot>][] = [
    ["no-quorum", { election, masters, servers: servers(ALONE, ALONE, ALONE) }],
    ["no-quorum", { election, masters, servers: servers(ALONE, SILENT, SILENT) }],
    ["no-quorum", { election, servers: servers(REFUSED, REFUSED, REFUSED) }],
    ["servers-missing", { servers: servers(SERVING, SILENT, SERVING) }],
    ["no-masters", { election, masters: [gone("a:8081", SILENT)] }],
    ["masters-missing", {
      masters: [LEADER, gone("b:8081", SILENT)],
      servers: servers(SERVING, SERVING),
    }],
  ];
  for (const [name, facts] of cases) {
    assert.match(adviceOf(name, facts), /firewall/);
    assert.doesNotMatch(adviceOf(name, facts), /\bstart/i);
  }
});

Deno.test("A check command that fails in a sandbox gets advice about hidden processes", () => {
  const error = "Its exit code is 1";
  const hostCheck = { kind: "failing", error };
  const cases: [string, Partial<MasterStatus>][] = [
    ["host-check-failing", { hostCheck }],
    ["cannot-lead", { hostCheck, role: "standby", cannotLead: "it fails its host check" }],
    ["command-failing", { command: { kind: "waiting", reason: "not-ready", checkError: error } }],
  ];
  for (const [name, status] of cases) {
    const advice = (hidesProcesses: boolean) =>
      adviceOf(name, {
        masters: [leader({ ...status, hidesProcesses, execChecks: { ready: true, host: true } })],
      });
    assert.match(advice(true), /ProtectProc=default .* hidepid$/);
    assert.doesNotMatch(advice(false), /sandbox/);
  }
});
