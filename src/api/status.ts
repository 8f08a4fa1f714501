import type { UnitMismatch } from "../os/systemd/service_manager.ts";
import type { UnconfirmedLeader } from "../election/failsafe/member.ts";
import type { FailsafeStatus } from "../election/leadership.ts";
import type { Maintenance } from "../election/maintenance.ts";
import type { Fitness } from "../election/fitness.ts";
import { jsonResponse } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import { sharedAnswer } from "../net/http/server/shared_answer.ts";
import type { VirtualIpConflict } from "../net/virtual_ip.ts";
import type { StateAccess, StateStatus, UnsavedChanges } from "../state/status.ts";
import type { HostCheckStatus } from "../supervisor/health/host_check.ts";
import type { UnitReport } from "../supervisor/units/unit_status.ts";
import type { ConfigurationReport, UnappliedChange } from "./configuration_report.ts";
import type { DrbdStatus } from "../supervisor/drbd/status.ts";
import type { AwaitedClaim, FencingStatus } from "../supervisor/fencing/status.ts";
import type { OwnCommandStatus } from "../supervisor/command_status.ts";

export type Role = "starting" | "standby" | "leader" | "stopping";

/** The port of the health check on the host of a master. */
export interface CheckPort {
  port: number;
  /** Equal for masters that share their ports. */
  network: string;
  /** Set if the program itself needs the port. An HTTP check may instead pass through a proxy that runs on all hosts. */
  isOfProgram?: boolean;
  /** The process that has kept the port while this master ran no program. */
  stranger?: string;
}

/** The answer of a master at `/api/v1/status`. */
export interface NodeStatus extends UnsavedChanges, UnitReport {
  node: {
    host: string;
    webuiPort: number;
    rpcPort: number | null;
    pid: number;
    version: string;
    startedAt: string;
    /** Wall clock time. */
    now: string;
    /** By how many milliseconds the wall clock was set since the start; negative if it was set back. */
    clockStepMs: number;
  };
  clusterId: string;
  /** Only with the query `?configuration`, because it needs the disk. */
  configuration?: ConfigurationReport;
  role: Role;
  leader: LeaderStatus | null;
  connection: ConnectionStatus;
  /** The workers registered here; only a leader has any. */
  workers: readonly WorkerStatus[];
  /** The state of the leader's command; null if none is configured. */
  command: OwnCommandStatus | null;
  /** The file name of the command's program; its arguments may contain secrets. */
  program?: string;
  checkPort?: CheckPort;
  /** The addresses that this master holds while it leads. */
  virtualIps?: readonly string[];
  /** Those of `virtualIps` that this leader does not hold; absent if it holds all. */
  missingVirtualIps?: readonly string[];
  /** Absent while the service is up, and if this master has not witnessed its end. */
  lastService?: LastService;
  /** True if /proc hides the processes of other users from checks; otherwise absent. */
  hidesProcesses?: boolean;
  /** Whether the health check and the host check are commands; only with `hidesProcesses`. */
  execChecks?: { ready: boolean; host: boolean };
  /** The stored state; null if this node is not the leader, or stores no state. */
  state: StateStatus | null;
  /** Whether this standby can read the state; absent if it is not a standby, or does not know. */
  stateAccess?: StateAccess;
  /** Whether an enabled systemd unit runs this master; absent under an unknown supervisor. */
  startsAtBoot?: boolean;
  /** Set if the watchdog of its systemd unit would leave the command running. */
  hasOutdatedUnit?: boolean;
  /** Set if this master could not lock its program in memory. */
  isUnlocked?: boolean;
  /** Set if this master could not raise its CPU priority. */
  lacksPriority?: boolean;
  unitMismatch?: UnitMismatch;
  /** How many workers this leader rejects because it has the maximum; absent if it rejects none. */
  rejectedWorkers?: number;
  /** A longer heartbeat.interval; absent unless this leader cannot keep up with its workers. */
  advisedHeartbeatIntervalMs?: number;
  /** Why this master cannot add or announce the virtual IP address; absent if it can. */
  virtualIpProblem?: string;
  /** Other machines that answer for an address that this leader holds; absent if there are none. */
  virtualIpConflicts?: readonly VirtualIpConflict[];
  /** Why this standby is not ready, apart from its connection. If it is only impaired, it still takes over. */
  cannotLead?: string;
  /** What to do about `cannotLead`; absent if this master does not know. */
  cannotLeadAdvice?: string;
  /** What is wrong with the disks, the log or the name service of this host; absent if nothing is. */
  hostProblems?: readonly HostProblem[];
  /** Why the last run of masterd.notify on this master failed; absent if it succeeded. */
  notifyProblem?: string;
  /** Why masterd.jobmanager.validate has failed in its last run, without its output. */
  validationProblem?: string;
  /** How many lines of its log this master has dropped; absent if none. */
  droppedLogLines?: number;
  /** The master for which this one waits, because it may still lead in failsafe mode. */
  possibleLeader?: string;
  /** Set if this master has lost ZooKeeper, but would refuse `masterd takeover --force`. */
  refusesTakeover?: boolean;
  /** The part of `node.clockStepMs` that is older than an hour; absent if it is 0. */
  oldClockStepMs?: number;
  /** Present if this master does not lead until an operator confirms that the former leader is stopped. */
  unconfirmedLeader?: UnconfirmedLeader;
  /** Absent unless this node leads with masterd.failsafe. */
  failsafe?: FailsafeStatus;
  /** Absent if it is 0. */
  priority?: number;
  maintenance?: Maintenance;
  /** True while the process of a hot standby is being started or restarted; otherwise absent. */
  isStandbyStarting?: boolean;
  /** It has won the election and may hold the addresses, but is not published yet. Its role is still `standby`. */
  isElected?: boolean;
  fitness?: Fitness;
  /** A standby has a higher priority than this leader. `inMs` is null after too many failbacks that did not last. */
  failback?: { to: string; inMs: number | null };
  /** The recent automatic moves, the reason for the last, and the time until one that is delayed; only on the leader. */
  moves?: { count: number; reason?: string; nextInMs?: number };
  /** Absent without masterd.jobmanager.drbd, and while this master starts. */
  drbd?: DrbdStatus;
  awaitedClaim?: AwaitedClaim;
  fencing?: FencingStatus;
  /** Absent without masterd.jobmanager.check. */
  hostCheck?: HostCheckStatus;
}

/** Until when a leadership has served. */
export interface LastService {
  epoch: string;
  /** Wall clock time, for display only. */
  until: string;
  /** Whether the master that answers was that leader. */
  own: boolean;
}

export const HOST_RESOURCES = [
  "run-directory",
  "log-directory",
  "temporary-directory",
  "zookeeper-directory",
  "log-file",
  "standard-error",
  "name-service",
] as const;
/** `stale`: a lookup is slow or fails, and earlier addresses are used. */
export const HOST_CONDITIONS = [
  "full",
  "almost-full",
  "read-only",
  "hung",
  "failing",
  "stale",
] as const;

export interface HostProblem {
  resource: typeof HOST_RESOURCES[number];
  /** The path or the host name; empty for standard error. */
  name: string;
  condition: typeof HOST_CONDITIONS[number];
  detail: string;
}

export interface LeaderStatus {
  address: string;
  leaderSessionId: string;
  /** Decimal digits, because epochs do not fit into a JSON number; null if the leader is not masterd. */
  epoch: string | null;
  /** Whether the node that answers is this leader. */
  own: boolean;
  /** How long leadership is guaranteed; null for another node, and if it has no time limit. */
  leaseLeftMs: number | null;
  /** `host:port` of the leader's program; absent if it publishes none. */
  serviceAddress?: string;
}

/** The state of the connection to ZooKeeper, and its details. */
export interface ConnectionStatus {
  kind: "none" | "connecting" | "connected" | "suspended" | "lost";
  sessionId?: string;
  sessionTimeoutMs?: number;
  lastError?: string;
  /** The newest transaction that a suspended session has seen, `0x1f`. */
  lastZxid?: string;
  [detail: string]: string | number | undefined;
}

export interface WorkerStatus {
  workerId: string;
  host: string;
  /** The IP address from which it registered. */
  address?: string;
  pid: number;
  millisecondsSinceHeartbeat: number;
  /** The first change on its disk that is not in effect; absent if it reports none. */
  unapplied?: UnappliedChange[];
}

/** What load balancers ask. */
export const HEALTH_PATHS: readonly string[] = [
  "/leader",
  "/standby",
  "/live",
  "/ready",
  "/",
  "/api/v1/status",
];

/** Routes for people, load balancers and health checks. */
export function statusRoutes(
  status: (options?: { maxWorkers: number }) => NodeStatus,
  configuration?: () => Promise<ConfigurationReport | undefined>,
): Route[] {
  // Load balancers ask several times a second, and there may be thousands of workers.
  const route = (path: string, answer: (status: NodeStatus) => Response): Route => ({
    method: "GET",
    path,
    access: "public",
    isHealthCheck: true,
    answer: () => answer(status({ maxWorkers: 0 })),
  });
  const plain = sharedAnswer(() => statusResponse(status()));
  const withConfiguration = sharedAnswer(async () => {
    const report = await configuration?.();
    return statusResponse({ ...status(), configuration: report });
  });
  return [
    {
      method: "GET",
      path: "/api/v1/status",
      access: "status",
      isHealthCheck: true,
      answer: (request) =>
        /[?&]configuration\b/.test(request.url) ? withConfiguration(request) : plain(request),
    },
    route("/leader", (now) => roleResponse(now, "leader")),
    route("/standby", (now) => roleResponse(now, "standby")),
    route("/live", () => jsonResponse(200, { live: true })),
    route("/ready", readyResponse),
  ];
}

function codeOf(holds: boolean): number {
  return holds ? 200 : 503;
}

function statusResponse(status: NodeStatus): Response {
  return jsonResponse(codeOf(status.role !== "stopping"), status);
}

function roleResponse(status: NodeStatus, role: Role): Response {
  const { role: current, leader, stateAccess, cannotLead } = status;
  const access = role === "standby" && stateAccess !== undefined ? { stateAccess } : {};
  return jsonResponse(codeOf(current === role && isReady(status)), {
    role: current,
    leader,
    cannotLead,
    ...access,
  });
}

function readyResponse(status: NodeStatus): Response {
  const ready = isReady(status);
  return jsonResponse(codeOf(ready), {
    ready,
    role: status.role,
    connection: status.connection.kind,
    cannotLead: status.cannotLead,
  });
}

/** Whether the node leads, or can take over now. */
export function isReady({ role, connection, cannotLead }: NodeStatus): boolean {
  if (role === "leader") return true;
  if (cannotLead !== undefined) return false;
  return role === "standby" && (connection.kind === "connected" || connection.kind === "none");
}
