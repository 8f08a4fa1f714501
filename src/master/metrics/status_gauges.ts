import { type ConnectionStatus, isReady, type NodeStatus, type Role } from "../../api/status.ts";
import type { StateStatus } from "../../state/status.ts";
import { isInSync } from "../../supervisor/drbd/rule.ts";
import { HOST_CHECK_KINDS } from "../../supervisor/health/host_check.ts";
import { UNIT_STATES } from "../../supervisor/units/unit_status.ts";
import type { Reading } from "./gauges.ts";
import type { OwnCommandStatus } from "../../supervisor/command_status.ts";

const ROLES: readonly Role[] = ["starting", "standby", "leader", "stopping"];
const CONNECTIONS: readonly ConnectionStatus["kind"][] = [
  "none",
  "connecting",
  "connected",
  "suspended",
  "lost",
];
const COMMANDS: readonly OwnCommandStatus["kind"][] = [
  "idle",
  "starting",
  "running",
  "standby",
  "stopping",
  "waiting",
  "cooling-down",
  "stopped",
];
const HEALTHS: readonly StateStatus["kind"][] = ["recovering", "healthy", "degraded"];

/** The source of the gauges. */
export interface MeasuredFacts {
  /** Its list of workers is not used, and may be incomplete. */
  status: NodeStatus;
  workersCount: number;
}

/** The status of a master as gauges. */
export const STATUS_GAUGES: readonly Reading<MeasuredFacts>[] = [
  {
    name: "masterd_role",
    help: "Role of this master: 1 for the one it has. It leads only while its lease runs.",
    states: ROLES,
    current: ({ status }) => status.role,
  },
  {
    name: "masterd_ready",
    help: "Whether this master leads, or is a standby that is connected and has no defect.",
    value: ({ status }) => isReady(status) ? 1 : 0,
  },
  {
    name: "masterd_host_check_state",
    help: "State of the host check of this master; absent if none is configured.",
    states: HOST_CHECK_KINDS,
    current: ({ status }) => status.hostCheck?.kind,
  },
  {
    name: "masterd_workers",
    help: "Workers registered with this master; only a leader has any.",
    value: ({ workersCount }) => workersCount,
  },
  {
    name: "masterd_workers_rejected",
    help: "Workers that this leader rejects because it has the maximum number.",
    value: ({ status }) => status.rejectedWorkers ?? 0,
  },
  {
    name: "masterd_command_state",
    help: "State of the leader's command on this master; absent if none is configured.",
    states: COMMANDS,
    current: ({ status }) => status.command?.kind,
  },
  {
    name: "masterd_unit_state",
    help: "State of each unit of masterd.jobmanager.units on this master.",
    states: UNIT_STATES,
    units: ({ status }) => status.units ?? [],
  },
  {
    name: "masterd_drbd_in_sync",
    help:
      "Whether the DRBD replicas are in sync, and this one could take over; 0 means that no failover is possible.",
    value: ({ status: { drbd } }) => drbd && Number(isInSync(drbd) && drbd.survivesPeer),
  },
  {
    name: "masterd_drbd_synced_ratio",
    help: "Progress of the resynchronization of DRBD, from 0 to 1; absent unless one runs.",
    value: ({ status: { drbd } }) =>
      drbd?.syncedPercent === undefined ? undefined : drbd.syncedPercent / 100,
  },
  {
    name: "masterd_drbd_suspended",
    help: "Whether DRBD blocks the writes of this host; absent without DRBD.",
    value: ({ status: { drbd } }) => drbd && Number(drbd.isSuspended === true),
  },
  {
    name: "masterd_command_memory_bytes",
    help: "Resident memory of the leader's command on this master; absent unless it runs.",
    value: ({ status }) => status.command?.memoryBytes,
  },
  {
    name: "masterd_leader_epoch",
    help:
      "Epoch of the leader that this master knows; absent while it knows none. Exact below 2^53.",
    // An epoch consists of ZooKeeper's own epoch and a 32-bit counter. It is below 2^53, and therefore exact,
    // until the ensemble has elected its leader two million times. Larger values are rounded.
    value: ({ status: { leader } }) => leader?.epoch ? Number(leader.epoch) : undefined,
  },
  {
    name: "masterd_lease_left_seconds",
    help: "How long this master's leadership is guaranteed, in seconds; absent unless it leads.",
    value: ({ status }) => inSeconds(status.leader?.leaseLeftMs),
  },
  {
    name: "masterd_session_state",
    help: "State of the ZooKeeper session: 1 for the one it is in; none without ZooKeeper.",
    states: CONNECTIONS,
    current: ({ status }) => status.connection.kind,
  },
  {
    name: "masterd_session_timeout_seconds",
    help: "Session timeout that ZooKeeper granted, in seconds; absent while not connected.",
    value: ({ status }) => inSeconds(status.connection.sessionTimeoutMs),
  },
  {
    name: "masterd_state_health",
    help: "Health of the state in storageDir; absent unless this master leads.",
    states: HEALTHS,
    current: ({ status }) => status.state?.kind,
  },
  {
    name: "masterd_state_entries",
    help: "Entries of the state, broken ones included; absent while that is not known.",
    value: ({ status }) => status.state?.entries,
  },
  {
    name: "masterd_state_broken_entries",
    help: "Entries of the state that cannot be read; absent unless this master leads.",
    value: ({ status }) => status.state?.brokenCount,
  },
  {
    name: "masterd_files_save_age_seconds",
    help: "Age of the last save of masterd.jobmanager.files; absent unless this master leads.",
    value: ({ status }) => inSeconds(status.state?.files?.saveAgeMs),
  },
  {
    name: "masterd_state_readable",
    help:
      "Whether this standby can read the state; absent while that is not known, or nothing needs the state.",
    value: ({ status: { stateAccess: access } }) =>
      access?.isNeeded ? Number(access.kind === "readable") : undefined,
  },
];

function inSeconds(milliseconds: unknown): number | undefined {
  return typeof milliseconds === "number" ? milliseconds / 1000 : undefined;
}
