import type { WebClient } from "../api/client/web_client.ts";
import type {
  ClusterDocument,
  ClusterLeader,
  ClusterMaster,
  ClusterVerdict,
  LeaseStatus,
  PastLeadership,
} from "../api/cluster_document.ts";
import { type BoundedLeadership, withGapBounds } from "../election/history_gaps.ts";
import { serviceOf } from "../election/leadership.ts";
import { findMaintenance } from "../election/maintenance.ts";
import { diagnose, type Finding, ungrouped } from "./rules/diagnosis.ts";
import { startingMaster } from "./rules/election_rules.ts";
import { isAway } from "./rules/unreachable_masters.ts";
import { stateName } from "./ensemble/server_state.ts";
import { isLeader, queuePlace } from "./collect/master_snapshot.ts";
import type { MasterStatus } from "./collect/master_status.ts";
import { type ClusterSnapshot, masterName, type MasterSnapshot } from "./snapshot.ts";
import { shortText } from "../base/text/printable.ts";
import { judgeFailover, unknownFailover } from "./failover.ts";
import { judgeService, unknownService } from "./service.ts";
import { serverNotes } from "./ensemble/versions.ts";

/** What the API adds to a snapshot. */
export interface DocumentOptions {
  /** The status of the master that answers. */
  own: MasterStatus;
  now: Date;
  /** `now` on the clock of monotonicNow(). */
  ticks: number;
  /** Whether it accepts requests for a switchover. */
  acceptsSwitchovers: boolean;
  web?: Pick<WebClient, "link">;
}

/** How many workers a document lists. */
export const MAX_WORKERS = 200;

/** The snapshot as `/api/v1/cluster` and the web page show it. */
export function clusterDocument(
  snapshot: ClusterSnapshot,
  { own, now, ticks, acceptsSwitchovers, web }: DocumentOptions,
): ClusterDocument {
  const { clusterId, election: { history = [], pause }, masters, servers } = snapshot;
  const leader = leaderStatus(snapshot, own);
  const notes = serverNotes(snapshot);
  return {
    clusterId,
    answeredBy: { host: own.node.host, port: own.node.webuiPort },
    now: now.toISOString(),
    leader: leaderOf(snapshot),
    masters: masters.map((master) => masterOf(master, snapshot, own))
      .map((master) => web ? { ...master, url: web.link(master) } : master),
    lease: leaseOf(snapshot, { own, ticks }),
    workers: leader?.workers.slice(0, MAX_WORKERS) ?? [],
    workersCount: leader?.workersCount ?? null,
    state: leader?.state ?? null,
    // A newer leader may report a state of its command that this version does not know.
    command: leader?.command ?? null,
    ...(leader?.program && { program: leader.program }),
    ...(leader?.units && { units: leader.units }),
    ...(leader?.virtualIps && { virtualIps: leader.virtualIps }),
    hasLeaderAnswered: leader !== undefined,
    history: withGapBounds(history).map(pastLeadership),
    paused: pause ?? null,
    ...(servers &&
      { servers: servers.map((server) => ({ ...server, state: stateName(server.state) })) }),
    ...(notes.length > 0 && { notes }),
    service: own.role === "stopping"
      ? unknownService("this master is stopping")
      : judgeService(snapshot),
    failover: own.role === "stopping"
      ? unknownFailover("this master is stopping")
      : judgeFailover(snapshot),
    ...verdictOf(snapshot, own),
    switchover: acceptsSwitchovers,
  };
}

/** A master that stops does not follow the cluster any more, so it cannot know of problems. */
function verdictOf(
  snapshot: ClusterSnapshot,
  { role, node }: MasterStatus,
): Pick<ClusterDocument, "verdict" | "cause" | "findings"> {
  if (role === "stopping") {
    const name = shortText(masterName(node));
    const sentence = `${name} is stopping, and no longer observes the cluster`;
    const advice = "Open the page of another master";
    const verdict: ClusterVerdict = { severity: "warning", sentence, advice };
    return { verdict, findings: [verdict] };
  }
  const findings = diagnose(snapshot);
  const cause = findings[0]?.consequences && { cause: toVerdict(findings[0]) };
  return {
    verdict: toVerdict(ungrouped(findings)[0]!),
    ...cause,
    findings: findings.map(toVerdict),
  };
}

function toVerdict({ name, severity, sentence, advice, consequences }: Finding): ClusterVerdict {
  const caused = consequences && { consequences: consequences.map(toVerdict) };
  return { name, severity, sentence, advice, ...caused };
}

/** The remaining lease of the leader, minus the time since another master reported it. */
export function leaseOf(
  snapshot: ClusterSnapshot,
  { own, ticks }: Pick<DocumentOptions, "own" | "ticks">,
): LeaseStatus | null {
  const status = leaderStatus(snapshot, own);
  const { leaseLeftMs = null } = status?.leader ?? {};
  const { sessionTimeoutMs: lengthMs } = status?.connection ?? {};
  if (leaseLeftMs === null || lengthMs === undefined) return null;
  const answer = snapshot.masters.map(({ answer }) => answer)
    .find((answer) => answer.kind === "master" && answer.status === status);
  const askedAt = answer?.kind === "master" ? answer.askedAt ?? ticks : ticks;
  const leftMs = Math.min(leaseLeftMs, lengthMs) - (ticks - askedAt);
  return { leftMs: Math.max(0, Math.floor(leftMs)), lengthMs };
}

/** A leadership as the API shows it. */
export function pastLeadership(recorded: BoundedLeadership): PastLeadership {
  const { epoch, host, port, publishedAt, endedAt, gapMs, cause, isForced, outages, omitted } =
    recorded;
  return {
    epoch,
    host: shortText(host),
    port,
    publishedAt: shortText(publishedAt),
    endedAt: endedAt === null ? null : shortText(endedAt),
    gapMs,
    cause,
    ...recorded.maxGapMs !== undefined && { maxGapMs: recorded.maxGapMs },
    ...recorded.stoppedAt && { stoppedAt: shortText(recorded.stoppedAt) },
    ...recorded.failedTarget && { failedTarget: recorded.failedTarget },
    ...recorded.afterStop && { afterStop: recorded.afterStop },
    ...recorded.fencings && { fencings: recorded.fencings },
    ...isForced && { isForced },
    ...outages && {
      outages: outages.map((one) => ({
        ...one,
        from: shortText(one.from),
        until: one.until && shortText(one.until),
      })),
    },
    ...omitted && { omitted: { ...omitted, from: shortText(omitted.from) } },
  };
}

/** A key that differs if a document has changed, except for values that change with time alone. */
export function changeKey(document: ClusterDocument): string {
  const { now: _now, lease, workers, ...rest } = document;
  const names = workers.map(({ workerId, host, pid }) => [workerId, host, pid]);
  return JSON.stringify([rest, lease?.lengthMs, names]);
}

/** The status of the leader: this master's own, or the answer of another. */
function leaderStatus(
  { masters, election }: ClusterSnapshot,
  own: MasterStatus,
): MasterStatus | undefined {
  if (own.role === "leader") return own;
  const answer = masters.find((master) => isLeader(master, election))?.answer;
  return answer?.kind === "master" && answer.status.role === "leader" ? answer.status : undefined;
}

function leaderOf({ election: { leader, history } }: ClusterSnapshot): ClusterLeader | null {
  if (leader === undefined) return null;
  const { address, leaderSessionId, details } = leader;
  const epoch = details === undefined ? null : String(details.epoch);
  const past = history?.find((one) => one.epoch === epoch);
  return {
    address,
    host: details?.host ?? null,
    port: details?.webuiPort ?? null,
    epoch,
    leaderSessionId,
    since: past === undefined ? null : shortText(past.publishedAt),
    ...serviceOf(details),
  };
}

function masterOf(
  master: MasterSnapshot,
  snapshot: ClusterSnapshot,
  own: MasterStatus,
): ClusterMaster {
  const { election } = snapshot;
  const { host, port = 0, isRegistered, registration, answer } = master;
  const { queue = [] } = election;
  const place = queuePlace(master, queue);
  const status = answer.kind === "master" ? answer.status : undefined;
  const maintenance = findMaintenance(election.maintenance, master.name);
  const isSelf = status === own;
  const isPresent = isRegistered || place !== undefined;
  const otherRole = isLeader(master, election) ? "leader" : isPresent ? "standby" : "unknown";
  const { pid = null, version = null, startedAt = null } = status?.node ?? registration ?? {};
  return {
    host,
    port,
    role: isSelf ? own.role ?? "unknown" : otherRole,
    place: place ?? null,
    epoch: place === undefined ? null : String(queue[place]!.epoch),
    isSelf,
    isRegistered,
    connection: status?.connection.kind ?? null,
    pid,
    version,
    startedAt,
    ...(otherRole !== "unknown" && isAway(master) && { isSilent: true }),
    ...(startingMaster(snapshot)?.name === master.name && { isStarting: true }),
    ...(status?.priority ? { priority: status.priority } : {}),
    ...(maintenance && { maintenance }),
    ...(status?.units && { units: status.units }),
    ...(status?.unitStep &&
      { unitStep: { unit: status.unitStep.unit, kind: status.unitStep.kind } }),
  };
}
