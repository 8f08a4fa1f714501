import type { BoundedLeadership } from "../election/history_gaps.ts";
import type { Maintenance } from "../election/maintenance.ts";
import type { Pause } from "../election/pause.ts";
import { type UnitStatus, type UnitStep } from "../supervisor/units/unit_status.ts";
import type { WorkerStatus } from "./status.ts";
import type { StateStatus } from "../state/status.ts";
import type { CommandStatus } from "../supervisor/command_status.ts";

/** The answer of `/api/v1/cluster`, and the event `cluster`; the same from every master. */
export interface ClusterDocument {
  clusterId: string;
  /** The master that answers. */
  answeredBy: { host: string; port: number };
  now: string;
  /** Null while no leader is known. */
  leader: ClusterLeader | null;
  /** In the order of the queue, then those that are not in it. */
  masters: ClusterMaster[];
  /** Null while the leader does not answer, or if leadership has no time limit. */
  lease: LeaseStatus | null;
  /** The workers of the leader, at most 200. */
  workers: readonly WorkerStatus[];
  /** Null while the leader does not answer. */
  workersCount: number | null;
  /** Null while the leader does not answer, or if no state is kept. */
  state: StateStatus | null;
  /** Null while the leader does not answer, or if no command is configured. */
  command: CommandStatus | null;
  /** As in the status of the leader; absent while it does not answer. */
  program?: string;
  units?: readonly UnitStatus[];
  virtualIps?: readonly string[];
  /** False: workers, state and command are not known. */
  hasLeaderAnswered: boolean;
  /** Newest first, at most 50. */
  history: PastLeadership[];
  paused: Pause | null;
  /** The ZooKeeper servers, with their state as in `masterd quorum-status`; absent while unknown. */
  servers?: { name: string; state: string; isWitness?: boolean }[];
  /** The ZooKeeper servers that can lose writes, and what to do; absent if there are none. */
  notes?: string[];
  service: ServiceStatus;
  failover: FailoverStatus;
  verdict: ClusterVerdict;
  /** The first finding, if it has consequences. */
  cause?: ClusterVerdict;
  /** The most severe first; without problems, one that is `ok`. */
  findings: readonly ClusterVerdict[];
  /** Whether the master that answers accepts `POST /api/v1/switchover`. */
  switchover: boolean;
}

export interface ClusterLeader {
  /** The published address, `http://host:port`; any ZooKeeper client may have written it. */
  address: string;
  /** Null if the leader is not masterd. */
  host: string | null;
  port: number | null;
  /** Decimal digits; null if the leader is not masterd. */
  epoch: string | null;
  leaderSessionId: string;
  /** `host:port` of the leader's program; absent if it publishes none. */
  serviceAddress?: string;
  /** By the clock of the leader itself; null while it is not in the history. */
  since: string | null;
}

/** `unknown`: configured but not running, or nothing is known about it. */
export type ClusterRole = "leader" | "standby" | "starting" | "stopping" | "unknown";

export interface ClusterMaster {
  host: string;
  port: number;
  /** Its page, at the public URL if one is configured; absent if its name is not that of a host. */
  url?: string;
  role: ClusterRole;
  /** Position in the queue for leadership, 0 for the leader; null if it is not in the queue. */
  place: number | null;
  /** The epoch that it has if it becomes leader, in decimal digits; null if it is not in the queue. */
  epoch: string | null;
  /** Whether it is the master that answers. */
  isSelf: boolean;
  /** Whether it is registered in ZooKeeper. */
  isRegistered: boolean;
  /** The state of its connection to ZooKeeper, `connected`, `suspended`, …; null if unknown. */
  connection: string | null;
  pid: number | null;
  version: string | null;
  startedAt: string | null;
  /** It is registered or published, but does not answer; absent otherwise. */
  isSilent?: true;
  /** It was elected, and its command is not ready yet; absent otherwise. */
  isStarting?: true;
  /** As in its status; absent if it has not answered. */
  units?: readonly UnitStatus[];
  /** Without its duration, which is in the sentence about the service. */
  unitStep?: Omit<UnitStep, "forMs">;
  /** Absent if it is 0 or unknown. */
  priority?: number;
  maintenance?: Maintenance;
}

/** How long leadership is guaranteed, and the length of a full lease. */
export interface LeaseStatus {
  leftMs: number;
  lengthMs: number;
}

/** A leadership without the fields that only masters use. */
export type PastLeadership = Omit<
  BoundedLeadership,
  "lastServedAt" | "ending" | "target" | "stopMs" | "servedMs" | "process"
>;

/** `degraded`: it runs, but some clients may not reach it. */
export const SERVICE_STATES = ["up", "degraded", "down", "unknown"] as const;

/** What clients get. */
export interface ServiceStatus {
  state: typeof SERVICE_STATES[number];
  /** `host:port` of the master that serves; null if the state is `down` or `unknown`. */
  master: string | null;
  /** The virtual IP addresses that it holds, or else the address that it publishes. */
  addresses: readonly string[];
  /** Since when it is down, for display only; null in other states, and if nobody knows. */
  since: string | null;
  sentence: string;
}

/**
 * - `ready`: a standby can take over.
 * - `planned`: none can, because of a pause, a maintenance or a stop of the program.
 * - `unprotected`: none can, because the cluster was built without a standby, or with too few ZooKeeper servers.
 * - `impossible`: none can, because something has failed.
 * - `unknown`: there is no leader, or a fact is missing.
 */
export const FAILOVER_STATES = [
  "ready",
  "planned",
  "unprotected",
  "impossible",
  "unknown",
] as const;

/** Whether the service would survive the loss of its leader's host; on one machine, of the leader's daemon. */
export interface FailoverStatus {
  state: typeof FAILOVER_STATES[number];
  /** `host:port` of the masters that could take over, in the order of the queue; empty unless the state is `ready`. */
  masters: readonly string[];
  sentence: string;
  /** How to end planned work; null if there is none. */
  advice: string | null;
}

/** The most severe finding about the cluster, and what to do. */
export interface ClusterVerdict {
  /** The name of the finding; absent if the master is stopping. */
  name?: string;
  severity: "ok" | "warning" | "critical";
  sentence: string;
  advice: string | null;
  /** The findings that this one causes; absent if there are none. */
  consequences?: readonly ClusterVerdict[];
}

export type JournalKind =
  | "role"
  | "leader"
  | "connection"
  | "worker"
  | "state"
  | "command"
  | "switchover"
  | "pause"
  | "audit"
  | "rejection";

/** An event that this master observed; further fields are details of the message. */
export interface JournalEvent {
  at: string;
  kind: JournalKind;
  message: string;
  [detail: string]: string | number | boolean | null;
}
