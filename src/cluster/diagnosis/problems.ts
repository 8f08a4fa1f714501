import { ADD_COMMAND } from "../../daemon/missing_command.ts";
import {
  actingLeader,
  type AnsweringMaster,
  type ClusterSnapshot,
  foreignCandidates,
  isAt,
  isConnected,
  type MasterSnapshot,
  nameOf,
} from "../snapshot.ts";
import type { MasterStatus } from "../collect/master_status.ts";
import { counted, describePause } from "../text.ts";
import type { WorkerCount } from "../collect/worker_count.ts";
import type { Problem, ProblemKind } from "./finding.ts";
import { leaderProblems } from "./leader_problems.ts";
import { blindStandbys, describeBlind, sharingNote } from "./standby_state.ts";

/** Problems that appear if leadership changes while the snapshot is collected. */
const TRANSIENT: ReadonlySet<ProblemKind> = new Set(["leaders-disagree", "follows-another"]);

/** Problems that no other finding covers. */
const REMARKS: ReadonlySet<ProblemKind> = new Set([...TRANSIENT, "workers-missing"]);

/** Returns everything that is missing or contradictory, each on one line. */
export function problemsOf(snapshot: ClusterSnapshot): Problem[] {
  const leader = leaderProblems(snapshot);
  const isLeaderSilent = leader.some(({ kind }) => kind === "leader-silent");
  const details = snapshot.election.leader?.details;
  const isReported = (master: MasterSnapshot) =>
    isLeaderSilent && details !== undefined && isAt(master, details);
  const masters = snapshot.masters.filter((master) => !isReported(master));
  return [
    ...leader,
    ...masters.flatMap((master) => masterProblem(master, snapshot) ?? []),
    ...workerProblems(snapshot),
  ];
}

/** Whether a second snapshot may show that there is no problem. */
export function mayBeTransient(problems: readonly Problem[]): boolean {
  return problems.some(({ kind }) => TRANSIENT.has(kind));
}

/** Problems of some kinds, for findings that describe them together. */
export function problemsOfKinds(snapshot: ClusterSnapshot, ...kinds: ProblemKind[]): Problem[] {
  return problemsOf(snapshot).filter(({ kind }) => kinds.includes(kind));
}

/** The problems as one sentence without a full stop. */
export function sentenceOf(problems: readonly Problem[]): string {
  const text = problems.map(({ message }) => message).join("; ");
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

export function remarksOf(snapshot: ClusterSnapshot): string[] {
  return problemsOfKinds(snapshot, ...REMARKS).map(({ message }) => message);
}

/** Whether neither ZooKeeper nor any master answered. */
export function isUnreachable({ election, masters }: ClusterSnapshot): boolean {
  return election.kind !== "seen" && masters.every(({ answer }) => answer.kind !== "master");
}

/** Facts that operators should know, although they are not problems. */
export function notesOf(snapshot: ClusterSnapshot): string[] {
  const { workers, election } = snapshot;
  const paused = election.pause === undefined
    ? []
    : [`failovers are paused ${describePause(election.pause)}; run \`masterd resume\` to end that`];
  const foreign = foreignCandidates(snapshot).length === 0
    ? []
    : ["another program, for example Flink, takes part in the election; run `masterd doctor`"];
  const idle = actingLeader(snapshot)?.status.command === null
    ? [`the leader runs no command. ${ADD_COMMAND}`]
    : [];
  const assumptions = (workers?.hosts ?? []).filter(({ assumed }) => assumed.length > 0).map(
    ({ host, assumed }) =>
      `worker host ${host}: assumed to be the one that registered as ${assumed.join(", ")}, ` +
      "a name that cannot be resolved here",
  );
  const rejecting = rejectingLeader(snapshot);
  const blind = blindStandbys(snapshot, { isNeeded: true });
  const sharing = sharingNote(snapshot);
  const others = [
    ...(rejecting === undefined ? [] : [describeRejection(rejecting)]),
    ...(blind === undefined ? [] : [describeBlind(blind)]),
    ...(sharing === undefined ? [] : [sharing]),
  ];
  return [...paused, ...foreign, ...idle, ...others, ...assumptions];
}

/** The leader, if it rejects workers because it has the maximum. */
export function rejectingLeader(snapshot: ClusterSnapshot): AnsweringMaster | undefined {
  const leader = actingLeader(snapshot);
  return (leader?.status.rejectedWorkers ?? 0) > 0 ? leader : undefined;
}

export function describeRejection({ name, status }: AnsweringMaster): string {
  const { workersCount, rejectedWorkers = 0 } = status;
  return `${name} has ${workersCount} workers, the maximum, and rejects ${
    counted(rejectedWorkers, "other")
  }`;
}

function masterProblem(
  master: MasterSnapshot,
  snapshot: ClusterSnapshot,
): Problem | undefined {
  if (!master.isListed) return undefined;
  const name = `master ${nameOf(master)}`;
  switch (master.answer.kind) {
    case "unasked":
      return undefined;
    case "unreachable":
      return {
        kind: "master-unreachable",
        message: `${name} ${unreachableReason(master, snapshot)}`,
      };
    case "absent":
      return { kind: "master-unreachable", message: `${name} is not registered in ZooKeeper` };
    case "foreign":
      return { kind: "master-foreign", message: `${name} is not there: ${master.answer.fact}` };
    case "master": {
      const fact = notReadyReason(master.answer.status) ?? virtualIpFailure(master.answer.status);
      if (fact === undefined) return undefined;
      return { kind: "master-not-ready", message: `${name} ${fact}` };
    }
  }
}

function unreachableReason(
  { port, isRegistered, answer }: MasterSnapshot,
  { mode, election }: ClusterSnapshot,
): string {
  if (port === undefined) {
    return "is not found: its port is not fixed, and it is not registered in ZooKeeper";
  }
  const cause = answer.kind === "unreachable" ? `: ${answer.cause}` : "";
  const text = `does not answer${cause}`;
  if (mode !== "zookeeper" || election.kind !== "seen") return text;
  return `${text} (${isRegistered ? "registered" : "not registered"} in ZooKeeper)`;
}

export const VIRTUAL_IP_ADVICE = "Run `masterd check-config` on that host, and fix what it reports";

/** Completes a sentence about a master; undefined if it has no problem with the address. */
export function virtualIpFailure({ virtualIpProblem }: MasterStatus): string | undefined {
  return virtualIpProblem && `cannot use the virtual IP address: ${virtualIpProblem}`;
}

function notReadyReason(status: MasterStatus): string | undefined {
  const { role, connection } = status;
  switch (role) {
    case "leader":
      return undefined;
    case "standby":
      if (isConnected(status)) return undefined;
      return `cannot lead: its connection to ZooKeeper is ${connection.kind}`;
    case undefined:
      return "has a role that this version of masterd does not know";
    default:
      return `is ${role}`;
  }
}

function workerProblems({ workers, expectedWorkers = 0 }: ClusterSnapshot): Problem[] {
  if (workers === undefined) {
    const message = "workers: no leader reports which are registered";
    return expectedWorkers === 0 ? [] : [{ kind: "workers-unknown", message }];
  }
  return workers.hosts.flatMap(({ host, expected, registered }) => {
    if (registered >= expected) return [];
    const count = expected === 1
      ? "its worker is not registered"
      : `${registered} of its ${expected} workers are registered`;
    const message = `worker host ${host}: ${count}${unlistedHosts(workers)}`;
    return [{ kind: "workers-missing", message }];
  });
}

const MAX_NAMED = 3;

function unlistedHosts({ others }: WorkerCount): string {
  if (others.size === 0) return "";
  const names = [...others.keys()].slice(0, MAX_NAMED).join(", ");
  const more = others.size > MAX_NAMED ? ", …" : "";
  return ` (registered, but not in conf/workers: ${names}${more})`;
}
