import * as v from "valibot";
import { abandonAfter } from "../../base/async/abortable.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { WebClient, type WebPort } from "../../api/client/web_client.ts";
import { fields } from "../../base/json_document.ts";
import { MAX_ADDRESSES } from "../../net/virtual_ip.ts";
import type { NodeStatus, Role, WorkerStatus } from "../../api/status.ts";
import { HOST_CONDITIONS, HOST_RESOURCES } from "../../api/status.ts";
import { STANDBY_FILES_KINDS } from "../../state/status.ts";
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
  tryParse,
  validItems,
} from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import { ConfigurationReport, WorkerChanges } from "../../api/configuration_report.ts";
import { DEFECT_CODES } from "../../election/fitness.ts";
import { UNIT_PROBLEMS, UNIT_STATES, type UnitReport } from "../../supervisor/units/unit_status.ts";
import { DrbdStatus } from "../../supervisor/drbd/status.ts";
import { AwaitedClaim, FencingStatus } from "../../supervisor/fencing/status.ts";
import { CommandStatus, MAX_REMEDY } from "../../supervisor/command_status.ts";

type OwnFields = Pick<
  NodeStatus,
  | "leader"
  | "state"
  | keyof UnitReport
  | "virtualIps"
  | "missingVirtualIps"
  | "virtualIpConflicts"
  | "hostProblems"
>;

/**
 * The response of `/api/v1/status`. The sender may run another version or be another program, so all texts
 * are shortened and printable, and unknown values are undefined or null.
 */
export interface MasterStatus
  extends Omit<v.InferOutput<typeof Status>, keyof OwnFields | "workers">, OwnFields {
  /** The first workers; `workersCount` includes all. */
  workers: readonly WorkerStatus[];
  workersCount: number;
  /** Null if no command is configured; undefined if the master does not report it. */
  command: CommandStatus | null | undefined;
}

/** This master's own status in the type that is used for other masters. */
export function ownStatus(
  { status, workersCount }: { status: NodeStatus; workersCount: number },
): MasterStatus {
  return { ...status, workersCount };
}

/** Whether a standby with a defect still takes over if no better master can. */
export function isOnlyImpaired({ fitness, possibleLeader }: MasterStatus): boolean {
  return fitness?.kind === "impaired" && possibleLeader === undefined;
}

const LIMIT_MS = 1000;
/** Enough for a leader with 10,000 workers. */
const MAX_ANSWER_BYTES = 4 * 1024 * 1024;

/** The response to a status request. */
export interface StatusAnswer {
  httpStatus: number;
  /** Undefined if the response is not from a master. */
  status: MasterStatus | undefined;
}

/** Requests the status of the master at one address. Does not wrap connection errors. */
export async function requestStatus(
  master: WebPort,
  options: {
    web?: WebClient;
    maxWorkers?: number;
    limitMs?: number;
    withConfiguration?: boolean;
    signal: AbortSignal;
  },
): Promise<StatusAnswer> {
  const { web = new WebClient(), limitMs: timeoutMs = LIMIT_MS, signal, ...limits } = options;
  const name = formatHostPort(master);
  const path = `/api/v1/status${options.withConfiguration ? "?configuration" : ""}`;
  const request = (signal: AbortSignal) =>
    web.get(master, path, { maxBytes: MAX_ANSWER_BYTES, signal });
  const act = `Requesting the status of ${name}`;
  const { status: httpStatus, body } = await abandonAfter(request, { act, timeoutMs, signal });
  return { httpStatus, status: parseMasterStatus(body, limits) };
}

const ROLES: readonly Role[] = ["starting", "standby", "leader", "stopping"];
/** Twice as many as a leader accepts. */
const MAX_WORKERS = 20_000;
const MAX_BROKEN = 100;
const MAX_DETAILS = 20;
/** Enough for a path, the error and the remedy. */
const MAX_PROBLEM = 500;

const Problem = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_PROBLEM)));
const OrUnknown = v.fallback(Printable, "unknown");
const OrMark = v.fallback(Printable, "?");
const OrZero = v.fallback(Amount, 0);
const List = v.custom<unknown[]>(Array.isArray);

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
  epoch: orNull(Digits),
  own: Flag,
  leaseLeftMs: orNull(Finite),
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
const Worker = v.object({
  workerId: OrUnknown,
  host: OrUnknown,
  address: orAbsent(Printable),
  pid: OrZero,
  millisecondsSinceHeartbeat: OrZero,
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
  name: Printable,
  condition: v.picklist(HOST_CONDITIONS),
  detail: Printable,
});
const HeldDisk = v.object({ unit: Printable, device: Printable });
const UnitProblem = v.object({
  kind: v.picklist(UNIT_PROBLEMS),
  unit: Printable,
  detail: v.pipe(v.string(), v.transform((text) => shortText(text, MAX_REMEDY))),
});
const Status = v.object({
  node: Node,
  clusterId: Printable,
  configuration: orAbsent(ConfigurationReport),
  role: v.pipe(v.string(), v.transform((role) => ROLES.find((known) => known === role))),
  leader: orNull(Leader),
  connection: v.fallback(Connection, { kind: "unknown" }),
  workers: List,
  command: orAbsent(v.nullable(CommandStatus)),
  program: orAbsent(Printable),
  checkPort: orAbsent(
    v.object({
      port: Port,
      network: Printable,
      isOfProgram: orAbsent(v.boolean()),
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
  awaitedDisks: orAbsent(
    validItems(v.object({ ...HeldDisk.entries, master: Printable }), MAX_DETAILS),
  ),
  drbd: orAbsent(DrbdStatus),
  awaitedClaim: orAbsent(AwaitedClaim),
  fencing: orAbsent(FencingStatus),
  virtualIps: orAbsent(validItems(OrMark, MAX_ADDRESSES)),
  missingVirtualIps: orAbsent(validItems(OrMark, MAX_ADDRESSES)),
  lastService: orAbsent(v.object({ epoch: Digits, until: Printable, own: Flag })),
  hidesProcesses: orAbsent(v.boolean()),
  execChecks: orAbsent(v.object({ ready: Flag, host: Flag })),
  possibleLeader: orAbsent(Printable),
  refusesTakeover: orAbsent(v.boolean()),
  oldClockStepMs: orAbsent(Finite),
  state: orNull(State),
  stateAccess: orAbsent(StateAccess),
  virtualIpProblem: orAbsent(Problem),
  virtualIpConflicts: orAbsent(
    validItems(v.object({ address: Printable, mac: Printable }), MAX_DETAILS),
  ),
  cannotLead: orAbsent(Problem),
  cannotLeadAdvice: orAbsent(Problem),
  hostProblems: orAbsent(validItems(HostProblem, MAX_DETAILS)),
  notifyProblem: orAbsent(Problem),
  validationProblem: orAbsent(Problem),
  droppedLogLines: orAbsent(Amount),
  unconfirmedLeader: orAbsent(
    v.object({ leader: Printable, members: validItems(Printable, MAX_DETAILS) }),
  ),
  lacksPriority: orAbsent(v.boolean()),
  isUnlocked: orAbsent(v.boolean()),
  unsavedFiles: orAbsent(v.object({ base: orAbsent(Printable), writer: Printable, epoch: Digits })),
  filesLeftBehind: orAbsent(validItems(Problem, MAX_DETAILS)),
  hasOutdatedUnit: orAbsent(v.boolean()),
  unitMismatch: orAbsent(
    v.object({ problems: validItems(Problem, MAX_DETAILS), isUserUnit: Flag }),
  ),
  startsAtBoot: orAbsent(v.boolean()),
  rejectedWorkers: orAbsent(Finite),
  advisedHeartbeatIntervalMs: orAbsent(Finite),
  priority: orAbsent(Amount),
  isElected: orAbsent(v.boolean()),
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
  moves: orAbsent(
    v.object({ count: Amount, reason: orAbsent(Problem), nextInMs: orAbsent(Amount) }),
  ),
  failback: orAbsent(v.object({ to: Printable, inMs: v.nullable(Amount) })),
  hostCheck: orAbsent(v.object({ kind: Printable, error: orAbsent(Problem) })),
  failsafe: orAbsent(Failsafe),
});

/** Parses the response of any version; undefined if it is not from a master. */
export function parseMasterStatus(
  document: unknown,
  { maxWorkers = MAX_WORKERS }: { maxWorkers?: number } = {},
): MasterStatus | undefined {
  const status = tryParse(Status, document);
  if (status === undefined) return undefined;
  const { workers, state } = status;
  return withReasonCodes({
    ...status,
    workers: workers.slice(0, maxWorkers).map((worker) => v.parse(Worker, fields(worker))),
    workersCount: workers.length,
    command: status.command,
    state: state && { ...state, brokenCount: state.brokenCount ?? state.broken.length },
  });
}

/**
 * Masters before 0.3.0 report some reasons only as sentences. This derives their codes, so that no rule has to
 * read text. The patterns describe what was released, and must not follow later changes of the messages.
 */
function withReasonCodes(status: MasterStatus): MasterStatus {
  if (!/^0\.[0-2]\./.test(status.node.version)) return status;
  const { cannotLead = "", state, failsafe, hidesProcesses, command, hostCheck } = status;
  const result = { ...status };
  const defect = defectOf(status);
  if (defect) result.fitness = { kind: "barred", ...status.fitness, ...defect };
  const possibleLeader = /^(\S+) (?:may |still leads)/.exec(cannotLead)?.[1];
  if (possibleLeader && status.fitness?.reason !== cannotLead) {
    result.possibleLeader = possibleLeader;
  }
  if (state?.files && state.lastError?.startsWith("Cannot save the files")) {
    result.state = { ...state, files: { ...state.files, isFailing: true } };
  }
  if (failsafe?.problem?.match(/^it is not supported by |has not registered as a master$/)) {
    result.failsafe = { ...failsafe, code: "unsupported" };
  }
  if (hidesProcesses) {
    result.execChecks = {
      ready: String(command?.checkError).includes("exit code"),
      host: String(hostCheck?.error).includes("exit code"),
    };
  }
  return result;
}

function defectOf(
  { cannotLead, virtualIpProblem, stateAccess }: MasterStatus,
): Partial<MasterStatus["fitness"]> {
  if (cannotLead === undefined) return undefined;
  if (cannotLead === virtualIpProblem) return { code: "address" };
  if ([stateAccess?.problem, stateAccess?.files?.problem].includes(cannotLead)) {
    return { code: "state-access" };
  }
  const awaits = /(\S+) has newer files, which it could not save/.exec(cannotLead)?.[1];
  return awaits === undefined ? undefined : { code: "newer-files", awaits };
}
