import { Gauge, type Registry } from "prom-client";
import {
  type CommandStatus,
  type ConnectionStatus,
  isReady,
  type NodeStatus,
  type Role,
  type StateStatus,
} from "../../api/status.ts";
import { OptionalGauge, StateSet } from "./gauges.ts";

const ROLES: readonly Role[] = ["starting", "standby", "leader", "stopping"];
const CONNECTIONS: readonly ConnectionStatus["kind"][] = [
  "none",
  "connecting",
  "connected",
  "suspended",
  "lost",
];
const COMMANDS: readonly CommandStatus["kind"][] = [
  "idle",
  "starting",
  "running",
  "standby",
  "stopping",
  "waiting",
  "cooling-down",
];
const HEALTHS: readonly StateStatus["kind"][] = ["recovering", "healthy", "degraded"];

/** The source of the gauges. */
export interface MeasuredFacts {
  /** Its list of workers is not used, and may be incomplete. */
  status: NodeStatus;
  workersCount: number;
}

/** The status of a master as gauges. */
export class StatusGauges {
  readonly #role: StateSet<Role>;
  readonly #ready: Gauge;
  readonly #workers: Gauge;
  readonly #rejectedWorkers: Gauge;
  readonly #command: StateSet<CommandStatus["kind"]>;
  readonly #commandMemory: OptionalGauge;
  readonly #election: ElectionGauges;
  readonly #state: StateGauges;

  constructor(registry: Registry) {
    const registers = [registry];
    this.#role = new StateSet(registry, {
      name: "masterd_role",
      help: "Role of this master: 1 for the one it has. It leads only while its lease runs.",
      states: ROLES,
    });
    this.#ready = new Gauge({
      name: "masterd_ready",
      help: "Whether this master leads, or can take over now.",
      registers,
    });
    this.#workers = new Gauge({
      name: "masterd_workers",
      help: "Workers registered with this master; only a leader has any.",
      registers,
    });
    this.#rejectedWorkers = new Gauge({
      name: "masterd_workers_rejected",
      help: "Workers that this leader rejects because it has the maximum number.",
      registers,
    });
    this.#command = new StateSet(registry, {
      name: "masterd_command_state",
      help: "State of the leader's command on this master; absent if none is configured.",
      states: COMMANDS,
    });
    this.#commandMemory = new OptionalGauge(registry, {
      name: "masterd_command_memory_bytes",
      help: "Resident memory of the leader's command on this master; absent unless it runs.",
    });
    this.#election = new ElectionGauges(registry);
    this.#state = new StateGauges(registry);
  }

  update({ status, workersCount }: MeasuredFacts): void {
    this.#role.show(status.role);
    this.#ready.set(isReady(status) ? 1 : 0);
    this.#workers.set(workersCount);
    this.#rejectedWorkers.set(status.rejectedWorkers ?? 0);
    this.#command.show(status.command?.kind);
    this.#commandMemory.show(status.command?.memoryBytes);
    this.#election.update(status);
    this.#state.update(status);
  }
}

class ElectionGauges {
  readonly #epoch: OptionalGauge;
  readonly #leaseLeft: OptionalGauge;
  readonly #session: StateSet<ConnectionStatus["kind"]>;
  readonly #sessionTimeout: OptionalGauge;

  constructor(registry: Registry) {
    this.#epoch = new OptionalGauge(registry, {
      name: "masterd_leader_epoch",
      help:
        "Epoch of the leader that this master knows; absent while it knows none. Exact below 2^53.",
    });
    this.#leaseLeft = new OptionalGauge(registry, {
      name: "masterd_lease_left_seconds",
      help: "How long this master's leadership is guaranteed, in seconds; absent unless it leads.",
    });
    this.#session = new StateSet(registry, {
      name: "masterd_session_state",
      help: "State of the ZooKeeper session: 1 for the one it is in; none without ZooKeeper.",
      states: CONNECTIONS,
    });
    this.#sessionTimeout = new OptionalGauge(registry, {
      name: "masterd_session_timeout_seconds",
      help: "Session timeout that ZooKeeper granted, in seconds; absent while not connected.",
    });
  }

  update({ leader, connection }: NodeStatus): void {
    // An epoch consists of ZooKeeper's own epoch and a 32-bit counter. It is below 2^53, and therefore exact,
    // until the ensemble has elected its leader two million times. Larger values are rounded.
    this.#epoch.show(leader?.epoch ? Number(leader.epoch) : undefined);
    this.#leaseLeft.show(inSeconds(leader?.leaseLeftMs));
    this.#session.show(connection.kind);
    this.#sessionTimeout.show(inSeconds(connection.sessionTimeoutMs));
  }
}

class StateGauges {
  readonly #health: StateSet<StateStatus["kind"]>;
  readonly #entries: OptionalGauge;
  readonly #broken: OptionalGauge;
  readonly #readable: OptionalGauge;
  readonly #saveAge: OptionalGauge;

  constructor(registry: Registry) {
    this.#health = new StateSet(registry, {
      name: "masterd_state_health",
      help: "Health of the state in storageDir; absent unless this master leads.",
      states: HEALTHS,
    });
    this.#entries = new OptionalGauge(registry, {
      name: "masterd_state_entries",
      help: "Entries of the state, broken ones included; absent while that is not known.",
    });
    this.#broken = new OptionalGauge(registry, {
      name: "masterd_state_broken_entries",
      help: "Entries of the state that cannot be read; absent unless this master leads.",
    });
    this.#saveAge = new OptionalGauge(registry, {
      name: "masterd_files_save_age_seconds",
      help: "Age of the last save of masterd.jobmanager.files; absent unless this master leads.",
    });
    this.#readable = new OptionalGauge(registry, {
      name: "masterd_state_readable",
      help:
        "Whether this standby can read the state; absent while that is not known, or nothing needs the state.",
    });
  }

  update({ state, stateAccess }: NodeStatus): void {
    this.#health.show(state?.kind);
    this.#entries.show(state?.entries);
    this.#broken.show(state?.brokenCount);
    this.#saveAge.show(inSeconds(state?.files?.saveAgeMs));
    const isReadable = stateAccess?.kind === "readable" ? 1 : 0;
    this.#readable.show(stateAccess?.isNeeded ? isReadable : undefined);
  }
}

function inSeconds(milliseconds: unknown): number | undefined {
  return typeof milliseconds === "number" ? milliseconds / 1000 : undefined;
}
