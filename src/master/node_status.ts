import { basename } from "node:path";
import type { ConnectionState } from "../coordination/services.ts";
import { VERSION } from "../base/version.ts";
import {
  isHeld,
  type LeaderAddress,
  leaderAddress,
  type LeaderInformation,
  serviceOf,
} from "../election/leadership.ts";
import type { LeaderStatus, NodeStatus, WorkerStatus } from "../api/status.ts";
import type { StateAccess, StateStatus, UnsavedChanges } from "../state/status.ts";
import { monotonicNow } from "../base/clock.ts";
import type { OwnCommandStatus } from "../supervisor/command_status.ts";
import { CLOCK_WARNING_MS } from "../diagnosis/rules/clock_rules.ts";
import type { UnitReport } from "../supervisor/units/unit_status.ts";
import { type Phase, roleName } from "./role.ts";

/** The data for the status of a master. `rpcPort` is 0 while no port is bound. */
export interface NodeFacts extends LeaderAddress {
  start: StartTime;
  clusterId: string;
  role: Phase;
  /** The published leader. */
  leader: LeaderInformation | undefined;
  connection: ConnectionState;
  workers: WorkerStatus[];
  /** The state of the leader's command, if one is configured. */
  command?: OwnCommandStatus;
  program?: string;
  unitReport?: UnitReport;
  drbd?: NodeStatus["drbd"];
  awaitedClaim?: NodeStatus["awaitedClaim"];
  fencing?: NodeStatus["fencing"];
  checkPort?: NodeStatus["checkPort"];
  virtualIps?: readonly string[];
  /** The resident memory of the command, in bytes. */
  commandMemory?: number;
  /** The health of the state; null unless this master leads. */
  state: StateStatus | null;
  /** Whether this standby can read the state. */
  stateAccess?: StateAccess;
  unitMismatch?: NodeStatus["unitMismatch"];
  unsavedChanges?: UnsavedChanges;
  isUnlocked?: boolean;
  lacksPriority?: boolean;
  hasOutdatedUnit?: boolean;
  startsAtBoot?: boolean;
  rejectedWorkers?: number;
  advisedHeartbeatIntervalMs?: number;
  virtualIpProblem?: string;
  missingVirtualIps?: readonly string[];
  virtualIpConflicts?: NodeStatus["virtualIpConflicts"];
  endangeredRoutes?: NodeStatus["endangeredRoutes"];
  lostRoutes?: NodeStatus["lostRoutes"];
  lastService?: NodeStatus["lastService"];
  hidesProcesses?: boolean;
  execChecks?: NodeStatus["execChecks"];
  possibleLeader?: string;
  refusesTakeover?: boolean;
  cannotLead?: string;
  cannotLeadAdvice?: string;
  hostProblems?: NodeStatus["hostProblems"];
  droppedLogLines?: number;
  notifyProblem?: string;
  validationProblem?: string;
  unconfirmedLeader?: NodeStatus["unconfirmedLeader"];
  policy?: Pick<
    NodeStatus,
    "priority" | "maintenance" | "fitness" | "failback" | "moves" | "hostCheck"
  >;
  hasHotStandby?: boolean;
}

/** The status of a master, as the HTTP API returns it. */
export function describeNode(facts: NodeFacts): NodeStatus {
  const { host, webuiPort, rpcPort, start, clusterId, connection, workers, command } = facts;
  const { commandMemory: memory, stateAccess, rejectedWorkers, virtualIpProblem } = facts;
  const failsafe = facts.role.kind === "leading" && facts.role.term.leadership.failsafe;
  const oldClockStepMs = start.oldClockStepMs();
  const isStandbyStarting = facts.hasHotStandby && facts.role.kind === "standby" &&
    (command?.kind === "idle" || command?.kind === "waiting");
  return {
    node: {
      host,
      webuiPort,
      rpcPort: rpcPort === 0 ? null : rpcPort,
      pid: Deno.pid,
      version: VERSION,
      startedAt: start.at.toISOString(),
      now: new Date().toISOString(),
      clockStepMs: start.clockStepMs(),
    },
    clusterId,
    role: roleName(facts.role),
    leader: describeLeader(facts),
    connection,
    workers,
    command: command ? { ...command, ...(memory ? { memoryBytes: memory } : {}) } : null,
    ...(facts.program && { program: basename(facts.program) }),
    ...facts.unitReport,
    ...(facts.drbd && { drbd: facts.drbd }),
    ...(facts.awaitedClaim && { awaitedClaim: facts.awaitedClaim }),
    ...(facts.fencing && { fencing: facts.fencing }),
    ...(facts.checkPort && { checkPort: facts.checkPort }),
    ...(facts.virtualIps && { virtualIps: facts.virtualIps }),
    state: facts.state,
    ...(failsafe ? { failsafe } : {}),
    ...(stateAccess ? { stateAccess } : {}),
    ...(virtualIpProblem ? { virtualIpProblem } : {}),
    ...(facts.missingVirtualIps?.length ? { missingVirtualIps: facts.missingVirtualIps } : {}),
    ...(facts.virtualIpConflicts?.length ? { virtualIpConflicts: facts.virtualIpConflicts } : {}),
    ...(facts.endangeredRoutes?.length ? { endangeredRoutes: facts.endangeredRoutes } : {}),
    ...(facts.lostRoutes?.length ? { lostRoutes: facts.lostRoutes } : {}),
    ...(facts.lastService && { lastService: facts.lastService }),
    ...(facts.hidesProcesses && { hidesProcesses: true, execChecks: facts.execChecks }),
    ...(facts.refusesTakeover && !["connected", "none"].includes(connection.kind) &&
      { refusesTakeover: true }),
    ...(oldClockStepMs !== 0 && { oldClockStepMs }),
    ...(facts.possibleLeader && { possibleLeader: facts.possibleLeader }),
    ...(facts.cannotLead ? { cannotLead: facts.cannotLead } : {}),
    ...(facts.cannotLeadAdvice && { cannotLeadAdvice: facts.cannotLeadAdvice }),
    ...(facts.hostProblems?.length ? { hostProblems: facts.hostProblems } : {}),
    ...(facts.droppedLogLines ? { droppedLogLines: facts.droppedLogLines } : {}),
    ...(facts.validationProblem && { validationProblem: facts.validationProblem }),
    ...(facts.notifyProblem && { notifyProblem: facts.notifyProblem }),
    ...(facts.unconfirmedLeader && { unconfirmedLeader: facts.unconfirmedLeader }),
    ...(facts.unitMismatch && { unitMismatch: facts.unitMismatch }),
    ...(facts.hasOutdatedUnit && { hasOutdatedUnit: true }),
    ...(facts.startsAtBoot !== undefined && { startsAtBoot: facts.startsAtBoot }),
    ...(rejectedWorkers ? { rejectedWorkers } : {}),
    ...(facts.advisedHeartbeatIntervalMs &&
      { advisedHeartbeatIntervalMs: facts.advisedHeartbeatIntervalMs }),
    ...(isStandbyStarting ? { isStandbyStarting } : {}),
    ...(facts.role.kind === "elected" && isHeld(facts.role.term.leadership) && { isElected: true }),
    ...(facts.isUnlocked && { isUnlocked: true }),
    ...(facts.lacksPriority && { lacksPriority: true }),
    ...facts.unsavedChanges,
    ...facts.policy,
  };
}

function describeLeader(facts: NodeFacts): LeaderStatus | null {
  const { role, leader } = facts;
  if (role.kind === "leading" && isHeld(role.term.leadership)) {
    const { leaderSessionId, epoch } = role.term.leadership;
    const address = leaderAddress(facts);
    const leftMs = role.term.leadership.deadline() - monotonicNow();
    const leaseLeftMs = leftMs === Infinity ? null : Math.floor(leftMs);
    return {
      address,
      leaderSessionId,
      epoch: String(epoch),
      own: true,
      leaseLeftMs,
      ...serviceOf(facts),
    };
  }
  if (!leader) return null;
  const epoch = leader.details ? String(leader.details.epoch) : null;
  return {
    address: leader.address,
    leaderSessionId: leader.leaderSessionId,
    epoch,
    own: false,
    leaseLeftMs: null,
    ...serviceOf(leader.details),
  };
}

/** The start of this process by both clocks. Their difference shows by how much the wall clock was changed. */
export class StartTime {
  readonly at = new Date();
  readonly #ticks = monotonicNow();
  #latest = { stepMs: 0, seenAt: this.#ticks };
  #oldStepMs = 0;

  /** In milliseconds. A suspended machine looks like a clock that was set forward. */
  clockStepMs(): number {
    const byWallClock = Date.now() - this.at.getTime();
    return Math.round(byWallClock - (monotonicNow() - this.#ticks));
  }

  /** The part of `clockStepMs()` that has been known for too long to warn of it. */
  oldClockStepMs(now = monotonicNow()): number {
    if (now - this.#latest.seenAt >= CLOCK_WARNING_MS) this.#oldStepMs = this.#latest.stepMs;
    const stepMs = this.clockStepMs();
    // The two clocks are not read at the same moment.
    if (Math.abs(stepMs - this.#latest.stepMs) >= 1000) this.#latest = { stepMs, seenAt: now };
    return this.#oldStepMs;
  }
}
