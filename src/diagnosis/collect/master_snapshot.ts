import { isIPv6 } from "../../config/values/host_port.ts";
import { type LeaderInformation, serviceOf } from "../../election/leadership.ts";
import type { Pause } from "../../election/pause.ts";
import type { Candidates } from "./election_reader.ts";
import { printableLeader, printablePause } from "./election_source.ts";
import type { MasterStatus } from "./master_status.ts";
import {
  type Candidate,
  type ClusterSnapshot,
  type Election,
  isConnected,
  type MasterAnswer,
  masterName,
  masterRole,
  type MasterSnapshot,
  type Registration,
} from "../snapshot.ts";
import { isSameName } from "../text.ts";
import { shortText } from "../../base/text/printable.ts";

/** What a running master knows about its cluster. */
export interface MasterView {
  own: MasterStatus;
  /** The published leader. */
  leader: LeaderInformation | undefined;
  /** Undefined while ZooKeeper has not answered, or if it is not used. */
  candidates: Candidates | undefined;
  /** Whether an earlier connection has read these candidates. */
  isOutdated?: boolean;
  /** The answer of the leader, if that is another master; `pending` before the first request. */
  leaderAnswer: MasterAnswer | { kind: "pending" };
  pause: Pause | undefined;
  /** Undefined before the first survey. */
  survey: Survey | undefined;
}

/** The facts that a master gets by asking all nodes at intervals. */
export type Survey = Pick<
  ClusterSnapshot,
  "masters" | "servers" | "aliases" | "workers" | "clocks"
>;

/** The snapshot of a running master, for the HTTP API and the web page. */
export function masterSnapshot(view: MasterView): ClusterSnapshot {
  const { own } = view;
  const leader = knownLeader(view);
  const election = electionOf(view);
  // Just after it has connected, a master knows no leader only because it has not read anything yet.
  const isUnread = election.kind === "seen" && leader === undefined &&
    view.candidates === undefined;
  return {
    ...view.survey,
    clusterId: own.clusterId,
    mode: own.connection.kind === "none" ? "none" : "zookeeper",
    election: isUnread ? { ...election, kind: "unreachable", cause: "connecting" } : election,
    masters: mastersOf(view, leader),
  };
}

export function electionOf(view: Omit<MasterView, "survey">): Election {
  const { own: { connection }, candidates, pause } = view;
  const leader = knownLeader(view);
  const facts = {
    ...candidates,
    ...(leader === undefined ? {} : { leader }),
    ...(pause === undefined ? {} : { pause: printablePause(pause) }),
  };
  if (connection.kind === "none") return { kind: "none", ...facts };
  if (connection.kind !== "connected") {
    return { kind: "unreachable", cause: connection.lastError ?? connection.kind, ...facts };
  }
  if (view.isOutdated) return { kind: "unreachable", cause: "connecting", ...facts };
  return { kind: "seen", ...facts };
}

/** Prefers this master while it leads: the published information arrives a little later. */
function knownLeader(
  { own, leader }: Pick<MasterView, "own" | "leader">,
): LeaderInformation | undefined {
  if (own.role !== "leader" || !own.leader?.own) return leader && printableLeader(leader);
  const { address, leaderSessionId, epoch } = own.leader;
  const { host, webuiPort, rpcPort, version } = own.node;
  const details = { host, webuiPort, rpcPort: rpcPort ?? 0, epoch: BigInt(epoch ?? 0), version };
  return { address, leaderSessionId, details: { ...details, ...serviceOf(own.leader) } };
}

/** All candidates in the order of the queue, then other known masters by name. */
function mastersOf(view: MasterView, leader: LeaderInformation | undefined): MasterSnapshot[] {
  const { own: { node }, candidates, survey } = view;
  const { registrations = [], queue = [] } = candidates ?? {};
  const { details } = leader ?? {};
  const names = new Set([
    masterName(node),
    ...registrations.map(({ participant }) => participant),
    ...queue.map(({ participant }) => participant),
    ...(details === undefined ? [] : [masterName(details)]),
  ]);
  const missing = (survey?.masters ?? []).filter(({ name, isListed }) =>
    isListed && !names.values().some((known) => isSameName(known, name))
  );
  const placeOf = (master: MasterSnapshot) => queuePlace(master, queue) ?? Infinity;
  return [...names, ...missing.map(({ name }) => name)]
    .map((name) => toMaster(name, view, leader))
    .sort((one, other) => {
      const [left, right] = [placeOf(one), placeOf(other)];
      if (left !== right) return left - right;
      return one.name < other.name ? -1 : 1;
    });
}

function toMaster(
  name: string,
  view: MasterView,
  leader: LeaderInformation | undefined,
): MasterSnapshot {
  const { own: { node }, candidates, survey } = view;
  const registration = candidates?.registrations.find(({ participant }) => participant === name);
  const { host, port } = parsePlace(name);
  const surveyed = survey?.masters.find((master) => isSameName(master.name, name));
  const master = {
    name,
    host,
    port,
    isListed: surveyed?.isListed,
    ...(surveyed?.configuration && { configuration: surveyed.configuration }),
    answer: surveyed?.answer ?? { kind: "unasked" } as const,
    isRegistered: registration !== undefined,
    ...(registration === undefined ? {} : { registration }),
  };
  const own = { kind: "master", status: view.own } as const;
  return { ...master, answer: name === masterName(node) ? own : answerOf(master, view, leader) };
}

function answerOf(
  master: MasterSnapshot,
  { own, leaderAnswer, candidates }: MasterView,
  leader: LeaderInformation | undefined,
): MasterAnswer {
  const queue = candidates?.queue ?? [];
  if (isLeader(master, { leader, queue })) {
    // Without ZooKeeper the publication stays, and only the survey shows that this master has resigned.
    const hasResigned = !isConnected(own) && masterRole(master.answer) === "standby";
    if (leaderAnswer.kind === "unreachable") {
      return hasResigned || master.answer.kind === "unreachable" ? master.answer : leaderAnswer;
    }
    const isCurrent = leaderAnswer.kind === "master" &&
      leaderAnswer.status.leader?.leaderSessionId === leader?.leaderSessionId;
    if (isCurrent) return withSurveyedZxid(leaderAnswer, master.answer);
    const isSilent = master.answer.kind === "unreachable" && !master.answer.isHidden;
    return isSilent ? master.answer : { kind: "unasked" };
  }
  const { answer } = master;
  if (answer.kind !== "unasked" && !(answer.kind === "unreachable" && answer.isHidden)) {
    return answer;
  }
  const isPresent = master.isRegistered || queuePlace(master, queue) !== undefined;
  if (isPresent || candidates === undefined) return { kind: "unasked" };
  return { kind: "absent" };
}

/** The servers were asked in the survey, so a transaction that the leader has seen since would look lost. */
function withSurveyedZxid(
  answer: MasterAnswer & { kind: "master" },
  surveyed: MasterAnswer,
): MasterAnswer {
  const { lastZxid, ...connection } = answer.status.connection;
  const isSurveyed = surveyed.kind === "master" && surveyed.status.connection.lastZxid === lastZxid;
  return isSurveyed ? answer : { ...answer, status: { ...answer.status, connection } };
}

/** Whether a master is the published leader. Without details of masterd, the first in the queue is. */
export function isLeader(
  master: Pick<MasterSnapshot, "name" | "registration">,
  { leader, queue = [] }: Pick<Election, "leader" | "queue">,
): boolean {
  if (leader === undefined) return false;
  const { details } = leader;
  if (details === undefined) return queuePlace(master, queue) === 0;
  return masterName(details) === master.name;
}

/** The position of a master in the queue, 0 for the leader; undefined if it is not a candidate. */
export function queuePlace(
  { name, registration }: { name: string; registration?: Registration },
  queue: readonly Candidate[],
): number | undefined {
  const place = queue.findIndex(({ participant, session }) =>
    registration === undefined ? participant === name : session === registration.session
  );
  return place < 0 ? undefined : place;
}

/** Splits the name of a candidate; the port is undefined if the name is not `host:port`. */
export function parsePlace(participant: string): { host: string; port: number | undefined } {
  const text = shortText(participant);
  const [, bracketed, name, port] = /^(?:\[([^[\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = name ?? (bracketed !== undefined && isIPv6(bracketed) ? bracketed : undefined);
  return host === undefined || Number(port) > 65535
    ? { host: text, port: undefined }
    : { host, port: Number(port) };
}
