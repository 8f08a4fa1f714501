import { listed } from "../../../base/text/phrases.ts";
import { serverNotes } from "../../../diagnosis/ensemble/versions.ts";
import { commandOf, stateProblem } from "../../../diagnosis/rules/command.ts";
import type { Finding, Severity } from "../../../diagnosis/rules/finding.ts";
import { applyRules, ungrouped } from "../../../diagnosis/rules/diagnosis.ts";
import { protectionLines } from "../../../diagnosis/rules/protection_rules.ts";
import {
  answering,
  type ClusterSnapshot,
  type MasterAnswer,
  publishedLeader,
  seenElection,
} from "../../../diagnosis/snapshot.ts";
import type { Style } from "../../../base/text/style.ts";
import { judgeFailover } from "../../../diagnosis/failover.ts";
import { judgeService } from "../../../diagnosis/service.ts";
import { consequenceLines, serviceLine } from "../status/report.ts";
import type { MasterReport } from "../../../election/program/inquiries.ts";
import { replyText } from "../../../election/program/records.ts";

export interface DoctorReport {
  snapshot: ClusterSnapshot;
  /** The most severe one first. If there is no problem, one finding says so. */
  findings: readonly Finding[];
  /** The finding about the master in the command line. */
  candidate: Finding | undefined;
  /** Of programs and validations that fail. */
  outputs?: readonly MasterReport[];
}

export function isWell({ findings, candidate }: DoctorReport): boolean {
  return [...findings, ...(candidate ? [candidate] : [])].every(({ severity }) =>
    severity === "ok"
  );
}

export function formatDiagnosis(
  { snapshot, findings, candidate, outputs = [] }: DoctorReport,
  style: Style,
): string {
  const all = [...(candidate ? [candidate] : []), ...findings];
  const withoutUnit = answering(snapshot).filter(({ status }) => status.startsAtBoot === false);
  return [
    serviceLine(snapshot, style),
    ...findingLines(all, style),
    ...failoverLine(snapshot, findings),
    ...outputs.map(replyText),
    ...protectionLines(snapshot),
    ...bootNote(withoutUnit),
    ...serverNotes(snapshot).map((note) => `note: ${note}`),
  ].join(
    "\n",
  );
}

/** Without problems, the verdict already says why there is no failover. */
function failoverLine(snapshot: ClusterSnapshot, findings: readonly Finding[]): string[] {
  const { sentence } = judgeFailover(snapshot);
  return findings.some((one) => one.sentence.includes(sentence)) ? [] : [`failover: ${sentence}`];
}

/** Not a finding, because the cluster works, and other tools may start it at boot. */
export function bootNote(withoutUnit: readonly { name: string }[]): string[] {
  if (withoutUnit.length === 0) return [];
  const names = listed(withoutUnit.map(({ name }) => name));
  return [`note: ${names} would not start after a reboot; run masterd install-units`];
}

/** Each finding with its severity and advice. */
export function findingLines(findings: readonly Finding[], style: Style): string[] {
  const paint: Record<Severity, (text: string) => string> = {
    ok: style.good,
    warning: style.doubtful,
    critical: style.bad,
  };
  return findings.flatMap(({ severity, sentence, advice, consequences }) => [
    `${paint[severity](severity)}: ${sentence}`,
    ...consequenceLines(consequences),
    ...(advice === null ? [] : [`  ${style.faint("what to do:")} ${advice}`]),
  ]);
}

export function diagnosisJson(diagnosis: DoctorReport): string {
  const { snapshot, candidate } = diagnosis;
  const findings = ungrouped(diagnosis.findings);
  return JSON.stringify({
    isWell: isWell(diagnosis),
    clusterId: snapshot.clusterId,
    service: judgeService(snapshot),
    failover: judgeFailover(snapshot),
    verdict: findings[0],
    findings,
    prospect: candidate ?? null,
    ...(diagnosis.outputs?.length && { outputs: diagnosis.outputs }),
    notes: serverNotes(snapshot),
    facts: factsJson(snapshot),
  });
}

function factsJson(snapshot: ClusterSnapshot) {
  const { clusterId, masters, servers, clocks, storage, host } = snapshot;
  return {
    clusterId,
    election: electionJson(snapshot),
    masters: masters.map(({ name, isListed, isRegistered, isLocal, answer }) => (
      { name, isListed, isRegistered, isLocal, answer: answerJson(answer) }
    )),
    servers,
    clocks,
    storage,
    host,
    remarks: applyRules(snapshot).problems.filter(({ name }) => name === "remarks")
      .map(({ sentence }) => sentence),
  };
}

function electionJson(snapshot: ClusterSnapshot) {
  const { election } = snapshot;
  const seen = seenElection(snapshot);
  if (seen === undefined) {
    const { kind, cause, isRefused } = { cause: undefined, isRefused: undefined, ...election };
    return { kind, cause, isRefused };
  }
  const { kind, damage, queue, refusals, pause } = seen;
  const leader = publishedLeader(snapshot);
  const candidates = queue?.map(({ participant, path, session, isMaster, isPublished }) => (
    { participant, path, session, isMaster, isPublished }
  ));
  return { kind, leader, damage, queue: candidates, refusals, pause };
}

function answerJson(answer: MasterAnswer) {
  if (answer.kind === "unreachable") return { kind: "silent", cause: answer.cause };
  if (answer.kind !== "master") return answer;
  const { status } = answer;
  return {
    kind: "master",
    role: status.role,
    version: status.node.version,
    connection: status.connection.kind,
    session: status.connection.sessionId,
    command: commandOf(status),
    protection: status.command?.protection,
    startsAtBoot: status.startsAtBoot,
    stateProblem: stateProblem(status),
  };
}
