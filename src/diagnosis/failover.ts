/** Decides whether the service would survive the loss of its leader's host. All reports show this one answer. */
import type { FailoverStatus } from "../api/cluster_document.ts";
import { listedInFull } from "../base/text/phrases.ts";
import { shortText } from "../base/text/printable.ts";
import { findMaintenance, type Maintenance } from "../election/maintenance.ts";
import { hostKey } from "../net/locality.ts";
import { parsePlace } from "./collect/master_snapshot.ts";
import type { MasterStatus } from "./collect/master_status.ts";
import { remainderWithout } from "./ensemble/majority.ts";
import { diagnoseCandidate } from "./rules/candidate.ts";
import { failsafeLeader } from "./rules/failsafe_rules.ts";
import { stopsZooKeeper } from "./rules/host_problem_rules.ts";
import { hasStranger } from "./rules/port_rules.ts";
import { isAway, isCutOff } from "./rules/unreachable_masters.ts";
import {
  answering,
  type AnsweringMaster,
  type ClusterSnapshot,
  isConnected,
  leaderName,
  type MasterSnapshot,
  publishedLeader,
  reportedLeaders,
  type ServerSnapshot,
} from "./snapshot.ts";
import { describePause, isSameName } from "./text.ts";

/** Why a failover is not promised. */
interface Hindrance {
  state: Exclude<FailoverStatus["state"], "ready">;
  /** A clause. */
  reason: string;
  advice?: string;
}

/** The failure that is assumed. */
interface Loss {
  leader: MasterSnapshot;
  /** Undefined if it has not answered. */
  status: MasterStatus | undefined;
  /** All masters share one machine, so only the leader's daemon is lost. */
  isOfDaemon: boolean;
  /** Whether it takes the master or server at `host:port` with it. */
  includes: (node: { name: string }) => boolean;
}

/** A fault comes first, so that planned work does not hide it from alerts. */
const PRECEDENCE = ["impossible", "planned", "unprotected", "unknown"] as const;
const MAX_SENTENCE = 2000;
/** A master asks the others again after each change of the election. */
const UNASKED: Hindrance = { state: "unknown", reason: "not all nodes have been asked yet" };
/** The results of diagnoseCandidate() that also occur while a healthy master starts, or changes its place. */
const PASSING = ["busy", "not-queued", "unknown-place"];

/**
 * `ready` is a promise, so it needs evidence of everything that a takeover depends on. A standby with a defect does not
 * count, although it would try if no better one is left. The snapshot must include the masters in maintenance.
 */
export function judgeFailover(snapshot: ClusterSnapshot): FailoverStatus {
  const loss = lossOf(snapshot);
  if (typeof loss === "string") return unknownFailover(loss);
  const standbys = snapshot.masters.filter((master) => isStandby(master, loss, snapshot))
    .map((master) => ({ name: master.name, hindrance: standbyHindrance(master, loss, snapshot) }));
  const able = standbys.filter(({ hindrance }) => !hindrance).map(({ name }) => name);
  const hindrances = [
    ...operatorHindrances(snapshot),
    ...able.length > 0 ? [] : withoutStandby(standbys.map(({ hindrance }) => hindrance!), loss),
    ...electionHindrances(loss, snapshot),
  ];
  const event = loss.isOfDaemon
    ? `the master ${loss.leader.name} fails`
    : `the host of ${loss.leader.name} fails`;
  return hindrances.length > 0
    ? withoutPromise(hindrances, event)
    : ready(inQueueOrder(able, snapshot), { event, isOfDaemon: loss.isOfDaemon });
}

export function unknownFailover(reason: string): FailoverStatus {
  const sentence = shortText(`It is not known whether a failover would work: ${reason}`);
  return { state: "unknown", masters: [], sentence, advice: null };
}

function ready(
  masters: readonly string[],
  { event, isOfDaemon }: { event: string; isOfDaemon: boolean },
): FailoverStatus {
  const text = `If ${event}, ${listedInFull(masters)} can take over` +
    (isOfDaemon ? "; all masters run on one machine" : "");
  return { state: "ready", masters, sentence: shortText(text, MAX_SENTENCE), advice: null };
}

function withoutPromise(all: readonly Hindrance[], event: string): FailoverStatus {
  const state = PRECEDENCE.find((state) => all.some((one) => one.state === state))!;
  const shown = state === "unknown" ? all : all.filter((one) => one.state !== "unknown");
  const opening = {
    impossible: `No failover is possible if ${event}`,
    planned: `Because of planned work, there is no failover if ${event}`,
    unprotected: `This cluster is not built to continue if ${event}`,
    unknown: `It is not known whether a standby can take over if ${event}`,
  }[state];
  const reasons = [...new Set(shown.map(({ reason }) => reason))].join("; ");
  const advice = [...new Set(shown.flatMap(({ advice }) => advice ?? []))].join(". ");
  return {
    state,
    masters: [],
    sentence: shortText(`${opening}: ${reasons}`, MAX_SENTENCE),
    advice: advice ? shortText(advice, MAX_SENTENCE) : null,
  };
}

/** The loss of the current leader, or why there is none to assume. */
function lossOf(snapshot: ClusterSnapshot): Loss | string {
  if (reportedLeaders(snapshot).length > 1) return "several masters claim to lead";
  if (publishedLeader(snapshot)?.isMasterd === false) return "a program other than masterd leads";
  const name = leaderName(snapshot) ?? reportedLeaders(snapshot)[0]?.name;
  const leader = snapshot.masters.find((master) => isSameName(master.name, name ?? ""));
  if (leader === undefined) return "no leader is known";
  if (isAway(leader)) return `the leader, ${leader.name}, does not answer`;
  const status = leader.answer.kind === "master" ? leader.answer.status : undefined;
  if (status && status.role !== "leader") return "leadership is changing";
  const isOnHost = (node: { name: string }): boolean => shareHost(node, leader, snapshot);
  const { masters, servers = [] } = snapshot;
  const isOfDaemon = masters.every(isOnHost) && (masters.length > 1 || servers.every(isOnHost));
  const includes = isOfDaemon ? ({ name }: { name: string }) => name === leader.name : isOnHost;
  return { leader, status, isOfDaemon, includes };
}

function shareHost(
  one: { name: string },
  other: { name: string },
  { aliases }: ClusterSnapshot,
): boolean {
  const [first, second] = [one, other].map(({ name }) => hostKey(parsePlace(name).host))
    .map((key) => aliases?.get(key) ?? key);
  return first === second;
}

function isStandby(master: MasterSnapshot, loss: Loss, { election }: ClusterSnapshot): boolean {
  return !loss.includes(master) && !findMaintenance(election.removals, master.name);
}

function inQueueOrder(names: readonly string[], { election }: ClusterSnapshot): string[] {
  const place = (name: string): number =>
    election.queue?.findIndex(({ participant }) => isSameName(participant, name)) ?? 0;
  return names.toSorted((one, other) => place(one) - place(other));
}

function operatorHindrances({ election: { pause, programStop } }: ClusterSnapshot): Hindrance[] {
  const paused: Hindrance | undefined = pause && {
    state: "planned",
    reason: `failovers are paused ${describePause(pause)}`,
    advice: "Run `masterd resume` to end the pause",
  };
  const stopped: Hindrance | undefined = programStop && {
    state: "planned",
    reason: `an operator has stopped ${programStop.unit ?? "the program"}`,
    advice: "Run `masterd program start` when it should run again",
  };
  return [paused, stopped].filter((one) => one !== undefined);
}

/** One standby that may be able suffices to leave the answer open. */
function withoutStandby(hindrances: readonly Hindrance[], loss: Loss): readonly Hindrance[] {
  if (hindrances.length === 0) {
    const reason = `there is no standby${loss.isOfDaemon ? "" : " on another host"}`;
    return [{ state: "unprotected", reason }];
  }
  const isOpen = hindrances.some(({ state }) => state === "unknown");
  return isOpen ? hindrances.map(({ reason }) => ({ state: "unknown", reason })) : hindrances;
}

function standbyHindrance(
  master: MasterSnapshot,
  loss: Loss,
  snapshot: ClusterSnapshot,
): Hindrance | undefined {
  const { name } = master;
  const maintenance = findMaintenance(snapshot.election.maintenance, name);
  if (maintenance) return inMaintenance(name, maintenance);
  if (isCutOff(master)) return doubt(`${name} is registered, but does not answer this host`);
  if (isAway(master)) return fault(`${name} does not answer`);
  const standby = answering(snapshot).find((one) => one.name === name);
  if (standby === undefined) return UNASKED;
  return candidateHindrance(standby, snapshot) ??
    startHindrance(standby, snapshot) ??
    replicaHindrance(standby, snapshot) ??
    fencingHindrance(standby, loss);
}

function candidateHindrance(
  { name, status }: AnsweringMaster,
  snapshot: ClusterSnapshot,
): Hindrance | undefined {
  // A pause has its own hindrance, and must not hide a defect.
  const election = { ...snapshot.election, pause: undefined };
  const found = diagnoseCandidate({ ...snapshot, election }, name);
  if (found.severity === "ok") return undefined;
  if (!PASSING.includes(found.name)) return fault(found.sentence);
  if (status.cannotLead) {
    // A master learns of the end of its maintenance a moment after ZooKeeper.
    return status.maintenance
      ? doubt(`${name} is returning from maintenance`)
      : fault(`${name} cannot lead: ${status.cannotLead}`);
  }
  // Only ZooKeeper has a queue. If it cannot be read, electionHindrances() says so.
  return found.name === "unknown-place" ? undefined : doubt(`${name} is not in the queue yet`);
}

/** What does not keep a master from being elected, but its program from starting. */
function startHindrance(master: AnsweringMaster, snapshot: ClusterSnapshot): Hindrance | undefined {
  const { name, status: { validationProblem } } = master;
  if (validationProblem) return fault(`masterd.jobmanager.validate fails on ${name}`);
  // before-start may stop that process.
  return hasStranger(master, snapshot)
    ? doubt(`another process holds the port of the program on ${name}`)
    : undefined;
}

function replicaHindrance(
  { name, status: { drbd } }: AnsweringMaster,
  { election }: ClusterSnapshot,
): Hindrance | undefined {
  // The proof comes with the first promotion, which a stopped program may not have had.
  if (drbd === undefined || drbd.survivesPeer || election.programStop) return undefined;
  return fault(`the replica of ${drbd.resource} on ${name} is not known to be current`);
}

function fencingHindrance(
  { name, status: { fencing } }: AnsweringMaster,
  { leader: { host }, status, isOfDaemon }: Loss,
): Hindrance | undefined {
  if (fencing === undefined || isOfDaemon) return undefined;
  const device = fencing.devices.find((one) => isSameName(one.host, host));
  if (device && !device.problem) return undefined;
  // The standby must accept the reset as a proof, and the leader must have the watchdog for it.
  if (fencing.hasFallback && status?.fencing?.hasFallback) return undefined;
  return fencing.untested?.some((one) => isSameName(one, host))
    ? doubt(`${name} has not tested the fence device of ${host} yet`)
    : fault(`${name} cannot fence ${host}`);
}

/** Whether the masters that are left could elect one of them. */
function electionHindrances(loss: Loss, snapshot: ClusterSnapshot): Hindrance[] {
  if (snapshot.mode !== "zookeeper") return [];
  if (failsafeLeader(snapshot, "active") ?? failsafeLeader(snapshot, "forced")) {
    return [fault(`${loss.leader.name} leads without ZooKeeper`)];
  }
  const isSeen = snapshot.election.kind === "seen" && snapshot.election.queue !== undefined;
  return [
    isSeen ? undefined : doubt("the election cannot be read"),
    loss.status ? undefined : UNASKED,
    quorumHindrance(loss, snapshot),
    failsafeHindrance(loss, snapshot),
    // Open connections survive a new rule of a firewall, but a failover needs new ones.
    snapshot.closedPorts?.length ? doubt("a firewall blocks new connections") : undefined,
  ].filter((one) => one !== undefined);
}

function quorumHindrance(
  { includes, isOfDaemon }: Loss,
  snapshot: ClusterSnapshot,
): Hindrance | undefined {
  const { election: { maintenance } } = snapshot;
  const servers = snapshot.servers?.map((server) => withItsDisk(server, snapshot));
  if (servers === undefined) return UNASKED;
  const { needed, serving, uncertain, down } = remainderWithout(servers, includes);
  if (serving.length >= needed) return undefined;
  const names = (some: readonly { name: string }[]) => listedInFull(some.map(({ name }) => name));
  const possible = serving.length + uncertain.length;
  if (possible >= needed) return doubt(`the state of ZooKeeper on ${names(uncertain)} is unknown`);
  if (possible + down.length < needed) {
    const reason = servers.length === 1
      ? "the only ZooKeeper server runs on that host"
      : "ZooKeeper has no quorum without that host";
    return { state: "unprotected", reason };
  }
  const entries = down.flatMap(({ name }) => findMaintenance(maintenance, name) ?? []);
  const reason = `ZooKeeper ${isOfDaemon ? "has no" : "would lose its"} quorum, because ` +
    `${names(down)} ${down.length === 1 ? "does" : "do"} not serve`;
  return possible + entries.length < needed
    ? fault(reason)
    : { ...inMaintenance(entries[0]!.name, entries[0]!), reason };
}

/** A server that cannot write may still say that it serves, but it acknowledges nothing. */
function withItsDisk(server: ServerSnapshot, snapshot: ClusterSnapshot): ServerSnapshot {
  const cannotWrite = answering(snapshot).some((master) =>
    master.status.hostProblems?.some(stopsZooKeeper) && shareHost(master, server, snapshot)
  );
  return cannotWrite ? { ...server, state: { kind: "not-serving" } } : server;
}

/** A master that the leader has not recorded takes over only after one that it has recorded has attested its end. */
function failsafeHindrance(
  { status, includes }: Loss,
  snapshot: ClusterSnapshot,
): Hindrance | undefined {
  const { members = [] } = status?.failsafe ?? {};
  const others = snapshot.masters.filter((master) => !includes(master));
  const mayAttest = ({ name, answer, isRegistered }: MasterSnapshot): boolean =>
    members.some((member) => isSameName(member, name)) &&
    (answer.kind === "master" ? isConnected(answer.status) : isRegistered);
  const isBlocked = members.length > 0 && others.some(({ isRegistered }) => isRegistered) &&
    !others.some(mayAttest);
  return isBlocked ? doubt("failsafe mode has recorded none of the running standbys") : undefined;
}

function inMaintenance(name: string, entry: Maintenance): Hindrance {
  return {
    state: "planned",
    reason: `${name} is in maintenance ${describePause(entry)}`,
    advice: `When the work is finished, run \`masterd maintenance off ${entry.name}\``,
  };
}

function fault(reason: string): Hindrance {
  return { state: "impossible", reason };
}

function doubt(reason: string): Hindrance {
  return { state: "unknown", reason };
}
