import type { Replacement } from "../election/added_hosts.ts";
import type { RefusalKind } from "#zookeeper";
import { formatHostPort } from "../config/values/host_port.ts";
import type { HighAvailabilityMode } from "../config/values/high_availability.ts";
import type { PastLeadership } from "../election/history.ts";
import type { LeaderAddress, LeaderInformation } from "../election/leadership.ts";
import type { Maintenance } from "../election/maintenance.ts";
import type { Pause } from "../election/pause.ts";
import type { ProgramStop } from "../election/program/records.ts";
import type { ConfiguredMaster } from "./collect/configured_cluster.ts";
import type { Failover } from "./collect/failovers.ts";
import type { MasterStatus } from "./collect/master_status.ts";
import type { ServerState } from "./ensemble/server_state.ts";
import type { WorkerCount } from "./collect/worker_count.ts";
import { isSameName } from "./text.ts";
import type { ConfigurationReport } from "../api/configuration_report.ts";

/**
 * Everything that is known about a cluster at one moment: the source for status, doctor, the HTTP API, the
 * web page and the metrics. Fields that were not collected are absent. Findings must not require them,
 * because a master collects less than `masterd doctor`.
 */
export interface ClusterSnapshot {
  clusterId: string;
  mode: HighAvailabilityMode["kind"];
  election: Election;
  /** The masters of conf/masters in their order, then others that are registered or published. */
  masters: readonly MasterSnapshot[];
  /** Set for the rules, which do not get such masters in `masters`. */
  hasStoppedMasterInMaintenance?: boolean;
  /** Likewise: a master in maintenance, or a removed one, runs. */
  hasRunningBarredMaster?: boolean;
  /** Absent while no leader reports its workers. */
  workers?: WorkerCount;
  /** From the configuration, which the masters may not have loaded. */
  fenceAgent?: string;
  /** From the configuration, too. */
  program?: string;
  /** How many workers conf/workers lists. */
  expectedWorkers?: number;
  /** The last leaderships as a master reported them, newest first. */
  failovers?: readonly Failover[];
  /** The ZooKeeper servers of the configuration. */
  servers?: readonly ServerSnapshot[];
  /** For a host with several names among masters and servers, its first name; all as hostKey(). Absent if there is none. */
  aliases?: ReadonlyMap<string, string>;
  clocks?: readonly Clock[];
  storage?: StorageCheck;
  host?: HostCheck;
  /** Why a ZooKeeper server of this host would not start again; only doctor knows that. */
  serverProblems?: readonly string[];
  /** The same for other hosts, with the name of the host. */
  remoteServerProblems?: readonly string[];
  localServerNotes?: readonly string[];
  /** The notes about checks that doctor could not make. */
  omissions?: readonly string[];
  /** Only doctor looks for it. */
  tickConflict?: TickConflict;
  /** Likewise: those of `add-host` that are not complete. */
  replacements?: readonly Replacement[];
  /** Likewise, by asking each host. */
  closedPorts?: readonly ClosedPort[];
  /** The names that a host resolves wrongly, or not at all. */
  nameProblems?: readonly { host: string; fact: string; advice: string }[];
}

/** `use`: who connects to it. With `zookeeper`, that is a master. */
export interface ClosedPort {
  from: string;
  to: string;
  port: number;
  use: "servers" | "zookeeper" | "masters" | "workers" | "clients";
}

/** Servers with longer ticks than these masters assume. */
export interface TickConflict {
  servers: readonly TickTime[];
  masters: readonly TickTime[];
}

export interface TickTime {
  /** `host:port`. */
  name: string;
  ms: number;
}

/** The election as ZooKeeper, or a factory module, describes it. */
export type Election =
  & ElectionFacts
  & (
    /** Without high availability there is no election. */
    | { kind: "none" }
    /** Other facts are from earlier reads; `isRefused`: ZooKeeper refused the credentials. */
    | { kind: "unreachable"; cause: string; isRefused?: boolean; mismatch?: RefusalKind }
    | { kind: "seen" }
  );

export interface ElectionFacts {
  /** The published leader. */
  leader?: LeaderInformation;
  /** Why the published leader information cannot be read. */
  damage?: string;
  /** In the order in which they become leader. */
  queue?: readonly Candidate[];
  registrations?: readonly Registration[];
  /** Newest first. */
  history?: readonly PastLeadership[];
  pause?: Pause;
  programStop?: ProgramStop;
  /** Includes that of the current leader; absent if there are none. */
  claims?: readonly OpenClaim[];
  /** Set if `remove-units` has run, and no master has since then. */
  isRetired?: boolean;
  /** Absent if no host is in maintenance. */
  maintenance?: readonly Maintenance[];
  /** The hosts whose removal is not complete; absent if there are none. */
  removals?: readonly Maintenance[];
  /** What ZooKeeper does not allow the configured user to do. */
  refusals?: readonly Refusal[];
}

/** A claim that is not settled. */
export interface OpenClaim {
  participant: string;
  /** Why its cleanup has not succeeded. */
  unreleased?: string;
}

/** A place in the queue for leadership. */
export interface Candidate {
  /** The name that the candidate wrote into its latch node; for a master, `host:port`. */
  participant: string;
  /** The path of its latch node. */
  path: string;
  /** The epoch of its leadership, if it becomes leader. */
  epoch: bigint;
  /** The session that owns the node, `0x1f`; absent if the node is persistent. */
  session?: string;
  /** Whether that session registered a master. */
  isMaster: boolean;
  /** Whether that session published itself as the leader. */
  isPublished: boolean;
  /** Whether it is another program, for example Flink. */
  isForeign?: boolean;
}

/** The registration that a master writes into ZooKeeper when it starts. */
export interface Registration {
  /** `host:port`. */
  participant: string;
  /** `0x1f`. */
  session: string;
  version: string | null;
  pid: number | null;
  startedAt: string | null;
  /** Must not be shown: without a token, it is the key of failsafe mode. */
  memberId?: string;
  bootId?: string;
}

export interface Refusal {
  /** `read`, `list` or `create in`. */
  act: string;
  path: string;
}

/** A master that is configured, registered or published. */
export interface MasterSnapshot {
  /** `host:port`, or the host alone where the port is not known. */
  name: string;
  host: string;
  port: number | undefined;
  /** Its line in conf/masters, if there is one. */
  expected?: ConfiguredMaster;
  /** Whether conf/masters lists it; absent if that file cannot be read. */
  isListed?: boolean;
  isRegistered: boolean;
  /** Whether it is configured to run on this host. */
  isLocal?: boolean;
  registration?: Registration;
  answer: MasterAnswer;
  /** From the last survey; absent if it is unknown. */
  configuration?: ConfigurationReport;
}

/** The result of a request for the status of a master. */
export type MasterAnswer =
  | { kind: "unasked" }
  | {
    kind: "unreachable";
    cause: string;
    isDenied?: boolean;
    isUnknownHost?: boolean;
    /** Its host has not replied at all. */
    isSilent?: boolean;
    /** It listens on the loopback interface of another host. */
    isHidden?: boolean;
  }
  /** It was not asked, because it is not registered in ZooKeeper. */
  | { kind: "absent" }
  /** Another program, or a master of another cluster, answers. */
  | {
    kind: "foreign";
    fact: string;
    isLeader?: true;
    electionChange?: MasterStatus["electionChange"];
  }
  /** The status is from `askedAt` or later, on the clock of monotonicNow(). */
  | { kind: "master"; status: MasterStatus; askedAt?: number; clock?: Clock };

export interface ServerSnapshot {
  /** `host:port`. */
  name: string;
  state: ServerState;
  /** Its host runs nothing else of this cluster. */
  isWitness?: boolean;
  /** Set if it is unreachable, and this installation cannot start it. */
  isExternal?: boolean;
}

/** A wall clock compared with that of this host. */
export interface Clock {
  /** Its owner: `master a:8081`. */
  of: string;
  /** By how many milliseconds it is ahead, and how exact that is. */
  offset?: { ms: number; uncertaintyMs: number };
  /** By how many milliseconds it was set while it was observed; negative if it was set back. */
  stepMs?: number;
}

export interface StorageCheck {
  url: string;
  /** Absent if all checks passed. */
  problem?: { kind: "unreachable" | "wrong" | "failing"; text: string };
}

/** The checks of this host. */
export interface HostCheck {
  name: string;
  /** Ports that other programs use, although a master must still start on them. */
  takenPorts: readonly { master: string; port: number }[];
  /** Port ranges with fewer free ports than masters need. */
  fullRanges: readonly { key: string; range: string; needed: number; free: number }[];
  fullDisks: readonly { path: string; freeMiB: number }[];
  /** Problems and warnings of the configuration. */
  warnings: readonly string[];
  /** Protections that the configuration enables and masterd does not provide. */
  unprotected: readonly string[];
}

/** A master that answered. */
export type AnsweringMaster = MasterSnapshot & { port: number; status: MasterStatus };

type Masters = Pick<ClusterSnapshot, "masters">;
type Elected = Pick<ClusterSnapshot, "masters" | "election">;

export function answering({ masters }: Masters): AnsweringMaster[] {
  return masters.flatMap((master) => {
    const { answer, port } = master;
    if (answer.kind !== "master" || port === undefined) return [];
    return [{ ...master, port, status: answer.status }];
  });
}

/** Masters that have seen a later transaction than ZooKeeper's leader has. Followers may lag. */
export function aheadOfServers(
  snapshot: Pick<ClusterSnapshot, "masters" | "servers">,
): AnsweringMaster[] {
  const zxids = (snapshot.servers ?? []).flatMap(({ state }) =>
    state.kind === "serving" && ["leader", "standalone"].includes(state.mode) && state.zxid
      ? [BigInt(state.zxid)]
      : []
  );
  return answering(snapshot).filter(({ status: { connection: { lastZxid = "0" } } }) =>
    zxids.length > 0 && zxids.every((zxid) => zxid < BigInt(lastZxid))
  );
}

/** Masters that report themselves as the leader. */
export function reportedLeaders(snapshot: Masters): AnsweringMaster[] {
  return answering(snapshot).filter(({ status }) => status.role === "leader");
}

/** The election, if ZooKeeper answered. */
export function seenElection({ election }: Pick<ClusterSnapshot, "election">) {
  return election.kind === "seen" ? election : undefined;
}

/**
 * The master that is published as the leader and reports that role. If no leader is published, or ZooKeeper
 * does not answer, the only master that reports that role.
 */
export function actingLeader(snapshot: Elected): AnsweringMaster | undefined {
  const leading = reportedLeaders(snapshot);
  const published = seenElection(snapshot)?.leader;
  if (published === undefined) return leading.length === 1 ? leading[0] : undefined;
  const { leaderSessionId, details } = published;
  const named = leading.filter(({ status }) => status.leader?.leaderSessionId === leaderSessionId);
  return named.find((master) => details !== undefined && isAt(master, details)) ?? named[0];
}

/** Whether a master has the address of a published leader. */
export function isAt(
  { host, port }: Pick<MasterSnapshot, "host" | "port">,
  published: Pick<LeaderAddress, "host" | "webuiPort">,
): boolean {
  return isSameName(host, published.host) && port === published.webuiPort;
}

/** The published leader as findings describe it. */
export interface PublishedLeader {
  /** `host:port`; its address if it is not masterd. */
  name: string;
  isMasterd: boolean;
  epoch?: string;
}

export function publishedLeader(
  snapshot: Pick<ClusterSnapshot, "election" | "mode">,
): PublishedLeader | undefined {
  const leader = seenElection(snapshot)?.leader;
  if (leader === undefined) return undefined;
  const { address, details } = leader;
  const place = details && masterName(details);
  if (snapshot.mode === "module") {
    return { name: place ?? address.replace(/^https?:\/\//, ""), isMasterd: true };
  }
  if (place === undefined) return { name: address, isMasterd: false };
  return { name: place, isMasterd: true, epoch: String(details!.epoch) };
}

/** `a:8081 (/flink/cluster_one/leader/latch/…)`; the path alone if the candidate has no name. */
export function withPath({ participant, path }: Candidate): string {
  return participant === path ? path : `${participant} (${path})`;
}

/** Candidates of other programs that do not lead: they use the same path in ZooKeeper by mistake. */
export function foreignCandidates(snapshot: Pick<ClusterSnapshot, "election">): Candidate[] {
  const { queue = [] } = seenElection(snapshot) ?? {};
  return queue.filter(({ isForeign, isPublished }) => isForeign && !isPublished);
}

/** The name of the published leader; if ZooKeeper does not answer, of the only master that leads. */
export function leaderName(snapshot: ClusterSnapshot): string | undefined {
  if (snapshot.election.kind === "seen") return publishedLeader(snapshot)?.name;
  const leading = reportedLeaders(snapshot);
  return leading.length === 1 ? leading[0]!.name : undefined;
}

/** Names of masters that can take over from the leader. */
export function standbys(snapshot: ClusterSnapshot): string[] {
  const leader = leaderName(snapshot);
  const { queue } = seenElection(snapshot) ?? {};
  const names = queue === undefined
    ? answering(snapshot).map(({ name }) => name)
    : queue.filter(({ isMaster }) => isMaster).map(({ participant }) => participant);
  return names.filter((name) => name !== leader);
}

/** The master that is published as the leader. */
export function publishedMaster(snapshot: ClusterSnapshot): MasterSnapshot | undefined {
  const name = publishedLeader(snapshot)?.name.toLowerCase();
  return snapshot.masters.find((master) => master.name.toLowerCase() === name);
}

/** `a:8081 (epoch 7)`. */
export function withEpoch({ name, epoch }: { name: string; epoch?: string | null }): string {
  return epoch === undefined || epoch === null ? name : `${name} (epoch ${epoch})`;
}

/** Whether a master with this connection can take part in the election. */
export function isConnected({ connection: { kind } }: Pick<MasterStatus, "connection">): boolean {
  return kind === "connected" || kind === "none";
}

/** `host:port`, or the host alone where the port is not known. */
export function nameOf({ host, port }: Pick<MasterSnapshot, "host" | "port">): string {
  return port === undefined ? host : formatHostPort({ host, port });
}

/** `host:port` of the web port of a master. */
export function masterName({ host, webuiPort }: Pick<LeaderAddress, "host" | "webuiPort">): string {
  return formatHostPort({ host, port: webuiPort });
}

/** The roles that decide in which order masters are stopped and restarted. */
export type MasterRole = "leader" | "standby" | "unreachable" | "other";

export function masterRole(answer: MasterAnswer): MasterRole {
  const role = answer.kind === "master" ? answer.status.role : answer.kind;
  return role === "leader" || role === "standby" || role === "unreachable" ? role : "other";
}
