/**
 * The fields of `/api/v1/status`, from which the types of both sender and receiver are derived. The schema accepts the
 * answer of any version. A new field also needs an entry in openapi.yaml.
 * @module
 */
import * as v from "valibot";
import { MAX_ADDRESSES } from "../net/virtual_ip.ts";
import { STANDBY_FILES_KINDS } from "../state/status.ts";
import {
  Amount,
  Digits,
  Finite,
  Flag,
  Integer,
  orAbsent,
  orNull,
  Port,
  Printable,
  validItems,
} from "../base/schema.ts";
import { shortText } from "../base/text/printable.ts";
import { ConfigurationReport, WorkerChanges } from "./configuration_report.ts";
import { DEFECT_CODES } from "../election/fitness.ts";
import { UNIT_PROBLEMS, UNIT_STATES } from "../supervisor/units/unit_status.ts";
import { DrbdStatus } from "../supervisor/drbd/status.ts";
import { AwaitedClaim, FencingStatus } from "../supervisor/fencing/status.ts";
import { CommandStatus, MAX_REMEDY } from "../supervisor/command_status.ts";

const ROLES = ["starting", "standby", "leader", "stopping"] as const;
const HOST_RESOURCES = [
  "run-directory",
  "log-directory",
  "temporary-directory",
  "zookeeper-directory",
  "log-file",
  "standard-error",
  "name-service",
] as const;
/** `stale`: a lookup is slow or fails, and earlier addresses are used. */
const HOST_CONDITIONS = [
  "full",
  "almost-full",
  "read-only",
  "hung",
  "failing",
  "stale",
] as const;

const MAX_BROKEN = 100;
const MAX_DETAILS = 20;
/** Enough for a path, the error and the remedy. */
const MAX_PROBLEM = 500;

const Problem = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_PROBLEM)));
const OrUnknown = v.fallback(Printable, "unknown");
const OrMark = v.fallback(Printable, "?");
const OrZero = v.fallback(Amount, 0);
const List = v.custom<unknown[]>(Array.isArray);
const readonlyItems: <T>(
  item: v.GenericSchema<unknown, T>,
  limit: number,
) => v.GenericSchema<unknown, readonly T[]> = validItems;

const Node = v.object({
  host: Printable,
  webuiPort: Port,
  rpcPort: orNull(Port),
  pid: Integer,
  version: OrUnknown,
  startedAt: OrUnknown,
  now: orNull(Printable),
  clockStepMs: orNull(Finite),
});
const Leader = v.object({
  address: Printable,
  leaderSessionId: Printable,
  /** Decimal digits, because epochs do not fit into a JSON number; null if the leader is not masterd. */
  epoch: orNull(Digits),
  /** Whether the node that answers is this leader. */
  own: Flag,
  /** How long leadership is guaranteed; null for another node, and if it has no time limit. */
  leaseLeftMs: orNull(Finite),
  /** `host:port` of the leader's program; absent if it publishes none. */
  serviceAddress: orAbsent(Printable),
});
/** To ZooKeeper: `connected`, `suspended`, …; `none` if ZooKeeper is not used. */
const Connection = v.object({
  kind: OrUnknown,
  sessionId: orAbsent(Printable),
  lastZxid: orAbsent(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{1,16}$/))),
  sessionTimeoutMs: orAbsent(Finite),
  lastError: orAbsent(Printable),
});
export const Worker = v.object({
  workerId: OrUnknown,
  host: OrUnknown,
  /** The IP address from which it registered. */
  address: orAbsent(Printable),
  pid: OrZero,
  millisecondsSinceHeartbeat: OrZero,
  /** The first change on its disk that is not in effect; absent if it reports none. */
  unapplied: orAbsent(WorkerChanges),
});
const Broken = v.fallback(v.object({ name: OrMark, problem: OrMark }), { name: "?", problem: "?" });
const State = v.object({
  kind: v.picklist(["recovering", "healthy", "degraded"]),
  entries: orNull(Amount),
  broken: v.fallback(validItems(Broken, MAX_BROKEN), () => []),
  brokenCount: orNull(Amount),
  lastError: orAbsent(Printable),
  files: orAbsent(
    v.object({
      count: OrZero,
      bytes: OrZero,
      saveAgeMs: OrZero,
      limitPercent: orAbsent(Finite),
      isFailing: orAbsent(v.boolean()),
    }),
  ),
});
const StateAccess = v.object({
  kind: v.picklist(["readable", "unreadable"]),
  isNeeded: Flag,
  problem: orAbsent(Problem),
  files: orAbsent(v.object({ kind: v.picklist(STANDBY_FILES_KINDS), problem: Problem })),
});
const Failsafe = v.object({
  kind: v.picklist(["ready", "active", "off", "forced"]),
  members: v.fallback(validItems(Printable, MAX_DETAILS), () => []),
  problem: orAbsent(Problem),
  code: orAbsent(v.literal("unsupported")),
});
const HostProblem = v.object({
  resource: v.picklist(HOST_RESOURCES),
  /** The path or the host name; empty for standard error. */
  name: Printable,
  condition: v.picklist(HOST_CONDITIONS),
  detail: Printable,
});
const LastService = v.object({
  epoch: Digits,
  /** Wall clock time, for display only. */
  until: Printable,
  /** Whether the master that answers was that leader. */
  own: Flag,
});
const HeldDisk = v.object({ unit: Printable, device: Printable });
const UnitProblem = v.object({
  kind: v.picklist(UNIT_PROBLEMS),
  unit: Printable,
  detail: v.pipe(v.string(), v.transform((text) => shortText(text, MAX_REMEDY))),
});

export const Status = v.object({
  node: Node,
  clusterId: Printable,
  /** Only with the query `?configuration`, because it needs the disk. */
  configuration: orAbsent(ConfigurationReport),
  role: v.pipe(v.string(), v.transform((role) => ROLES.find((known) => known === role))),
  leader: orNull(Leader),
  connection: v.fallback(Connection, { kind: "unknown" }),
  workers: List,
  command: orAbsent(v.nullable(CommandStatus)),
  /** The file name of the command's program; its arguments may contain secrets. */
  program: orAbsent(Printable),
  checkPort: orAbsent(
    v.object({
      port: Port,
      /** Equal for masters that share their ports. */
      network: Printable,
      /** Set if the program itself needs the port. An HTTP check may instead pass through a proxy that runs on all hosts. */
      isOfProgram: orAbsent(v.boolean()),
      /** The process that has kept the port while this master ran no program. */
      stranger: orAbsent(Printable),
    }),
  ),
  units: orAbsent(
    validItems(v.object({ name: Printable, state: v.picklist(UNIT_STATES) }), MAX_DETAILS),
  ),
  unitStep: orAbsent(
    v.object({ unit: Printable, kind: v.picklist(["starting", "stopping"]), forMs: Amount }),
  ),
  unitProblems: orAbsent(validItems(UnitProblem, MAX_DETAILS)),
  heldDisks: orAbsent(validItems(HeldDisk, MAX_DETAILS)),
  unlistedDisks: orAbsent(validItems(v.object({ unit: Printable, uuid: Printable }), MAX_DETAILS)),
  awaitedDisks: orAbsent(
    validItems(v.object({ ...HeldDisk.entries, master: Printable }), MAX_DETAILS),
  ),
  /** Absent without masterd.jobmanager.drbd, and while this master starts. */
  drbd: orAbsent(DrbdStatus),
  awaitedClaim: orAbsent(AwaitedClaim),
  fencing: orAbsent(FencingStatus),
  /** The addresses that this master holds while it leads. */
  virtualIps: orAbsent(readonlyItems(OrMark, MAX_ADDRESSES)),
  /** Those of `virtualIps` that this leader does not hold; absent if it holds all. */
  missingVirtualIps: orAbsent(readonlyItems(OrMark, MAX_ADDRESSES)),
  /** Absent while the service is up, and if this master has not witnessed its end. */
  lastService: orAbsent(LastService),
  /** True if /proc hides the processes of other users from checks; otherwise absent. */
  hidesProcesses: orAbsent(v.boolean()),
  /** Whether the health check and the host check are commands; only with `hidesProcesses`. */
  execChecks: orAbsent(v.object({ ready: Flag, host: Flag })),
  /** The master for which this one waits, because it may still lead in failsafe mode. */
  possibleLeader: orAbsent(Printable),
  /** Set if this master has lost ZooKeeper, but would refuse `masterd takeover --force`. */
  refusesTakeover: orAbsent(v.boolean()),
  /** The part of `node.clockStepMs` that is older than an hour; absent if it is 0. */
  oldClockStepMs: orAbsent(Finite),
  state: orNull(State),
  stateAccess: orAbsent(StateAccess),
  /** Why this master cannot add or announce the virtual IP address; absent if it can. */
  virtualIpProblem: orAbsent(Problem),
  /** Other machines that answer for an address that this leader holds; absent if there are none. */
  virtualIpConflicts: orAbsent(
    readonlyItems(v.object({ address: Printable, mac: Printable }), MAX_DETAILS),
  ),
  /** The destinations to which this leader would lose its own route with the virtual addresses; absent if there are none. */
  endangeredRoutes: orAbsent(readonlyItems(Printable, MAX_ADDRESSES)),
  lostRoutes: orAbsent(readonlyItems(Printable, MAX_ADDRESSES)),
  /** Why this standby is not ready, apart from its connection. If it is only impaired, it still takes over. */
  cannotLead: orAbsent(Problem),
  /** What to do about `cannotLead`; absent if this master does not know. */
  cannotLeadAdvice: orAbsent(Problem),
  /** What is wrong with the disks, the log or the name service of this host; absent if nothing is. */
  hostProblems: orAbsent(readonlyItems(HostProblem, MAX_DETAILS)),
  /** Why the last run of masterd.notify on this master failed; absent if it succeeded. */
  notifyProblem: orAbsent(Problem),
  /** Why masterd.jobmanager.validate has failed in its last run, without its output. */
  validationProblem: orAbsent(Problem),
  /** How many lines of its log this master has dropped; absent if none. */
  droppedLogLines: orAbsent(Amount),
  /** Present if this master does not lead until an operator confirms that the former leader is stopped. */
  unconfirmedLeader: orAbsent(
    v.object({ leader: Printable, members: validItems(Printable, MAX_DETAILS) }),
  ),
  /** Set if this master could not raise its CPU priority. */
  lacksPriority: orAbsent(v.boolean()),
  /** Set if this master could not lock its program in memory. */
  isUnlocked: orAbsent(v.boolean()),
  unsavedFiles: orAbsent(v.object({ base: orAbsent(Printable), writer: Printable, epoch: Digits })),
  filesLeftBehind: orAbsent(validItems(Problem, MAX_DETAILS)),
  /** Set if the watchdog of its systemd unit would leave the command running. */
  hasOutdatedUnit: orAbsent(v.boolean()),
  unitMismatch: orAbsent(
    v.object({ problems: validItems(Problem, MAX_DETAILS), isUserUnit: Flag }),
  ),
  /** Whether an enabled systemd unit runs this master; absent under an unknown supervisor. */
  startsAtBoot: orAbsent(v.boolean()),
  /** How many workers this leader rejects because it has the maximum; absent if it rejects none. */
  rejectedWorkers: orAbsent(Finite),
  /** A longer heartbeat.interval; absent unless this leader cannot keep up with its workers. */
  advisedHeartbeatIntervalMs: orAbsent(Finite),
  /** Absent if it is 0. */
  priority: orAbsent(Amount),
  /** It has won the election and may hold the addresses, but is not published yet. Its role is still `standby`. */
  isElected: orAbsent(v.boolean()),
  /** True while the process of a hot standby is being started or restarted; otherwise absent. */
  isStandbyStarting: orAbsent(v.boolean()),
  fitness: orAbsent(
    v.object({
      kind: Printable,
      level: orAbsent(Printable),
      code: orAbsent(v.picklist(DEFECT_CODES)),
      awaits: orAbsent(Printable),
      reason: orAbsent(Problem),
    }),
  ),
  /** The recent automatic moves, the reason for the last, and the time until one that is delayed; only on the leader. */
  moves: orAbsent(
    v.object({ count: Amount, reason: orAbsent(Problem), nextInMs: orAbsent(Amount) }),
  ),
  /** A standby has a higher priority than this leader. `inMs` is null after too many failbacks that did not last. */
  failback: orAbsent(v.object({ to: Printable, inMs: v.nullable(Amount) })),
  hostCheck: orAbsent(v.object({ kind: Printable, error: orAbsent(Problem) })),
  failsafe: orAbsent(Failsafe),
});
