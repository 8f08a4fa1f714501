import type { CommandCondition } from "../../../src/diagnosis/rules/command.ts";
import type { MasterStatus } from "../../../src/diagnosis/collect/master_status.ts";
import type {
  Candidate,
  ClusterSnapshot,
  Election,
  HostCheck,
  MasterAnswer,
  MasterSnapshot,
  ServerSnapshot,
} from "../../../src/diagnosis/snapshot.ts";
import { countWorkers } from "../../../src/diagnosis/collect/worker_count.ts";
import { formatHostPort, parseHostPort } from "../../../src/config/values/host_port.ts";
import type { LeaderInformation } from "../../../src/election/leadership.ts";
import type { LeaderStatus, Role } from "../../../src/api/status.ts";
import type { StateAccess } from "../../../src/state/status.ts";
import type { UnitStatus } from "../../../src/supervisor/units/unit_status.ts";

export const SESSION_ID = "00112233-4455-6677-8899-aabbccddeeff";
export const PAUSE = { since: "2025-01-02T03:04:05.678Z", by: "root@host", reason: "disk" };
export const OTHER_SESSION_ID = "ffffffff-4455-6677-8899-aabbccddeeff";
export const LATCH = "/flink/cluster_one/leader/latch";

/** What differs from a connected standby that follows a:8081. */
export interface Reported {
  role?: Role | undefined;
  leader?: Partial<LeaderStatus> | null;
  connection?: string;
  lastZxid?: string;
  session?: string;
  command?:
    | CommandCondition & {
      memoryBytes?: number;
      unfinished?: string;
      kept?: string;
      untracked?: string;
    }
    | null;
  stateProblem?: string;
  stateAccess?: StateAccess;
  virtualIpProblem?: string;
  virtualIpConflicts?: MasterStatus["virtualIpConflicts"];
  hostProblems?: MasterStatus["hostProblems"];
  cannotLead?: string;
  units?: UnitStatus[];
  /** Any other fields. */
  status?: Partial<MasterStatus>;
  unitMismatch?: { problems: string[]; isUserUnit: boolean };
  filesLeftBehind?: string[];
  hasOutdatedUnit?: boolean;
  notifyProblem?: string;
  validationProblem?: string;
  failback?: MasterStatus["failback"];
  moves?: MasterStatus["moves"];
  hostCheck?: MasterStatus["hostCheck"];
  rejectedWorkers?: number;
  version?: string;
  pid?: number;
  /** The name that it uses itself. */
  name?: string;
  workerHosts?: readonly string[];
}

/** The answer of a master. */
export function reports(more: Reported = {}): MasterAnswer & { kind: "master" } {
  const { stateAccess, rejectedWorkers, virtualIpProblem } = more;
  const { role, session, stateProblem, command, workerHosts = [], name = "?:8081" } = more;
  const { host, port } = parseHostPort(name === "?:8081" ? "unnamed:8081" : name);
  const isLeader = role === "leader";
  const known: LeaderStatus = {
    address: "http://a:8081",
    leaderSessionId: SESSION_ID,
    epoch: "7",
    own: isLeader,
    leaseLeftMs: isLeader ? 1500 : null,
  };
  const status: MasterStatus = {
    node: {
      host,
      webuiPort: port,
      rpcPort: 50_000,
      pid: more.pid ?? 1,
      version: more.version ?? "1.0.0",
      startedAt: "2025-01-02T03:04:05.678Z",
      now: null,
      clockStepMs: null,
    },
    clusterId: "/cluster_one",
    role: "role" in more ? role : "standby",
    leader: more.leader === null ? null : { ...known, ...more.leader },
    connection: {
      kind: more.connection ?? "connected",
      ...(more.lastZxid && { lastZxid: more.lastZxid }),
      ...(session === undefined ? {} : { sessionId: session }),
    },
    workers: workerHosts.map((host) => (
      { workerId: "1", host, pid: 1, millisecondsSinceHeartbeat: 0 }
    )),
    workersCount: workerHosts.length,
    command: command && { ...command, lastEnd: { cause: command.lastEnd } },
    state: stateProblem === undefined ? null : {
      ...{ kind: "degraded", entries: 1, broken: [], brokenCount: 1 },
      lastError: stateProblem,
    },
    ...(virtualIpProblem === undefined ? {} : { virtualIpProblem }),
    ...(more.hostProblems && { hostProblems: more.hostProblems }),
    ...(more.virtualIpConflicts && { virtualIpConflicts: more.virtualIpConflicts }),
    ...(more.failback && { failback: more.failback }),
    ...(more.moves && { moves: more.moves }),
    ...(more.hostCheck && { hostCheck: more.hostCheck }),
    ...(more.cannotLead && { cannotLead: more.cannotLead }),
    ...(more.units && { units: more.units }),
    ...(more.unitMismatch && { unitMismatch: more.unitMismatch }),
    ...(more.filesLeftBehind && { filesLeftBehind: more.filesLeftBehind }),
    ...(more.hasOutdatedUnit && { hasOutdatedUnit: true }),
    ...(more.validationProblem && { validationProblem: more.validationProblem }),
    ...(more.notifyProblem && { notifyProblem: more.notifyProblem }),
    ...(stateAccess === undefined ? {} : { stateAccess }),
    ...(rejectedWorkers === undefined ? {} : { rejectedWorkers }),
    ...more.status,
  };
  return { kind: "master", status };
}

export function silent(cause = "Connection refused"): MasterAnswer {
  return { kind: "unreachable", cause };
}

/** A registered master of conf/masters; by default a standby that answers. */
export function master(
  name: string,
  answer: MasterAnswer = reports(),
  more: Partial<MasterSnapshot> = {},
): MasterSnapshot {
  const isPlace = name.includes(":");
  const { host, port } = isPlace ? parseHostPort(name) : { host: name, port: undefined };
  const isNamed = answer.kind !== "master" || answer.status.node.host !== "unnamed";
  const status = isNamed ? undefined : {
    ...(answer as MasterAnswer & { kind: "master" }).status,
  };
  if (status !== undefined) status.node = { ...status.node, host, webuiPort: port ?? 0 };
  const isListed = !("isListed" in more) || more.isListed;
  return {
    name: "port" in more && more.port === undefined ? host : name,
    host,
    port,
    isListed,
    ...(isListed
      ? { expected: { host, linePort: port ?? 0, ports: port === undefined ? [] : [port] } }
      : {}),
    isRegistered: true,
    answer: status === undefined ? answer : { kind: "master", status },
    ...more,
  };
}

/** A master that leads. */
export function leading(name: string, more: Reported = {}): MasterSnapshot {
  const leader = { address: `http://${name}`, ...more.leader };
  return master(name, reports({ ...more, role: "leader", leader }));
}

/** A leader as it is published. */
export function published(name: string, epoch = 7n): LeaderInformation {
  const { host, port: webuiPort } = parseHostPort(name);
  const details = { host, webuiPort, rpcPort: 50_000, epoch, version: "1.0.0" };
  const address = `http://${formatHostPort({ host, port: webuiPort })}`;
  return { leaderSessionId: SESSION_ID, address, details };
}

/** A place in the queue; of a master by default with session 0x1. */
export function candidate(participant: string, more: Partial<Candidate> = {}): Candidate {
  const place = { participant, path: `${LATCH}/${participant}`, epoch: 7n, session: "0x1" };
  return { ...place, isMaster: true, isPublished: false, ...more };
}

/** The election in ZooKeeper: a:8081 leads, b:8081 is behind it. */
export function election(more: Partial<Election> = {}): Election {
  return {
    kind: "seen",
    leader: published("a:8081"),
    queue: [candidate("a:8081", { isPublished: true }), candidate("b:8081")],
    ...more,
  } as Election;
}

/** An election without a published leader. */
export function vacant(more: Partial<Election> = {}): Election {
  return election({ leader: undefined, queue: [], ...more });
}

export const UNREACHABLE: Election = { kind: "unreachable", cause: "refused" };

export const LEADER = leading("a:8081");

/** A ZooKeeper server on a host of its own. Without servers, a snapshot cannot promise a failover. */
export const SERVER: ServerSnapshot = {
  name: "z:2181",
  state: { kind: "serving", mode: "standalone" },
};

/** By default a cluster without problems: a:8081 leads, b:8081 is its standby. */
export function cluster(more: Partial<ClusterSnapshot> = {}): ClusterSnapshot {
  return {
    clusterId: "/cluster_one",
    mode: "zookeeper",
    election: election(),
    masters: [LEADER, master("b:8081")],
    expectedWorkers: 1,
    workers: countWorkers(["w"], ["w"], () => ({ isLocal: false, addresses: [] })),
    ...more,
  };
}

/** This host, by default without problems. */
export function host(more: Partial<HostCheck> = {}): HostCheck {
  const nothing = { takenPorts: [], fullRanges: [], fullDisks: [], warnings: [], unprotected: [] };
  return { name: "here", ...nothing, ...more };
}

/** The masters of a cluster in which a:8081 leads, and its standby b:8081 reports this. */
export function withStandby(reported: Reported): Pick<ClusterSnapshot, "masters"> {
  return { masters: [LEADER, master("b:8081", reports(reported))] };
}

/** A cluster whose standby does not answer. */
export const SILENT = cluster({ masters: [LEADER, master("b:8081", silent())] });
