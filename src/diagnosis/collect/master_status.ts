import { withLimit } from "../../base/async/abortable.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { WebClient, type WebPort } from "../../api/client/web_client.ts";
import { fields, isPort } from "../../base/json_document.ts";
import type {
  ConnectionStatus,
  LeaderStatus,
  NodeStatus,
  Role,
  StateAccess,
  StateStatus,
  WorkerStatus,
} from "../../api/status.ts";
import { STANDBY_FILES_KINDS } from "../../api/status.ts";
import { shortText, textOr } from "../text.ts";

/**
 * The response of `/api/v1/status`. The sender may run another version or be another program, so all texts
 * are shortened and printable, and unknown values are undefined or null.
 */
export interface MasterStatus
  extends Pick<NodeStatus, "clusterId" | "leader" | "state" | "stateAccess" | "rejectedWorkers"> {
  node: Omit<NodeStatus["node"], "now" | "clockStepMs"> & {
    now: string | null;
    clockStepMs: number | null;
  };
  role: Role | undefined;
  program?: string;
  virtualIps?: readonly string[];
  virtualIpProblem?: string;
  cannotLead?: string;
  failsafe?: NodeStatus["failsafe"];
  /** To ZooKeeper: `connected`, `suspended`, …; `none` if ZooKeeper is not used. */
  connection:
    & { kind: string }
    & Pick<
      ConnectionStatus,
      "sessionId" | "sessionTimeoutMs" | "lastError" | "lastZxid"
    >;
  /** The first workers; `workersCount` includes all. */
  workers: readonly WorkerStatus[];
  workersCount: number;
  /** Null if no command is configured; undefined if the master does not report it. */
  command: MasterCommand | null | undefined;
}

/** The leader's command as the guard's supervisor reports it. */
export interface MasterCommand {
  kind: string;
  /** Resident memory of its processes. */
  memoryBytes?: number;
  [detail: string]: unknown;
}

/** This master's own status in the type that is used for other masters. */
export function ownStatus(
  { status, workersCount }: { status: NodeStatus; workersCount: number },
): MasterStatus {
  return { ...status, workersCount };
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
  options: { web?: WebClient; maxWorkers?: number; limitMs?: number; signal: AbortSignal },
): Promise<StatusAnswer> {
  const { web = new WebClient(), limitMs: timeoutMs = LIMIT_MS, signal, ...limits } = options;
  const name = formatHostPort(master);
  const request = (signal: AbortSignal) =>
    web.get(master, "/api/v1/status", { maxBytes: MAX_ANSWER_BYTES, signal });
  const act = `Requesting the status of ${name}`;
  const { status: httpStatus, body } = await withLimit(request, { act, timeoutMs, signal });
  return { httpStatus, status: parseMasterStatus(body, limits) };
}

const ROLES: readonly Role[] = ["starting", "standby", "leader", "stopping"];
const HEALTHS: readonly StateStatus["kind"][] = ["recovering", "healthy", "degraded"];
/** Twice as many as a leader accepts. */
const MAX_WORKERS = 20_000;
const MAX_BROKEN = 100;
const MAX_DETAILS = 20;
/** Enough for a path, the error and the remedy. */
const MAX_PROBLEM = 500;

/** Parses the response of any version; undefined if it is not from a master. */
export function parseMasterStatus(
  document: unknown,
  { maxWorkers = MAX_WORKERS }: { maxWorkers?: number } = {},
): MasterStatus | undefined {
  const { node, clusterId, role, leader, connection, workers, command, state } = fields(document);
  const { stateAccess, rejectedWorkers, virtualIpProblem, cannotLead } = fields(document);
  const { program, virtualIps } = fields(document);
  const access = parseStateAccess(fields(stateAccess));
  const { host, webuiPort, rpcPort, pid, version, startedAt, now, clockStepMs } = fields(node);
  if (!isText(host) || !isPort(webuiPort) || !Number.isSafeInteger(pid)) return undefined;
  if (!isText(clusterId) || !isText(role) || !Array.isArray(workers)) return undefined;
  return {
    node: {
      host: shortText(host),
      webuiPort,
      rpcPort: isPort(rpcPort) ? rpcPort : null,
      pid: pid as number,
      version: textOr("unknown", version),
      startedAt: textOr("unknown", startedAt),
      now: textOr(null, now),
      clockStepMs: isNumber(clockStepMs) ? clockStepMs : null,
    },
    clusterId: shortText(clusterId),
    role: ROLES.find((known) => known === role),
    leader: parseLeader(fields(leader)),
    connection: parseConnection(fields(connection)),
    workers: workers.slice(0, maxWorkers).map((worker) => parseWorker(fields(worker))),
    workersCount: workers.length,
    command: command === null ? null : parseCommand(fields(command)),
    ...(isText(program) && { program: shortText(program) }),
    ...(Array.isArray(virtualIps) &&
      { virtualIps: virtualIps.slice(0, MAX_DETAILS).map((ip) => textOr("?", ip)) }),
    state: parseState(fields(state)),
    ...(access === undefined ? {} : { stateAccess: access }),
    ...(isText(virtualIpProblem)
      ? { virtualIpProblem: shortText(virtualIpProblem, MAX_PROBLEM) }
      : {}),
    ...(isText(cannotLead) ? { cannotLead: shortText(cannotLead, MAX_PROBLEM) } : {}),
    ...(isNumber(rejectedWorkers) ? { rejectedWorkers } : {}),
    ...parseFailsafe(fields(fields(document).failsafe)),
  };
}

function parseFailsafe(
  { kind, members, problem }: Record<string, unknown>,
): Pick<MasterStatus, "failsafe"> {
  if (kind !== "ready" && kind !== "active" && kind !== "off") return {};
  const names = Array.isArray(members) ? members.filter(isText).slice(0, MAX_DETAILS) : [];
  const why = isText(problem) ? { problem: shortText(problem, MAX_PROBLEM) } : {};
  return { failsafe: { kind, members: names.map((name) => shortText(name)), ...why } };
}

function parseLeader(leader: Record<string, unknown>): LeaderStatus | null {
  const { address, leaderSessionId, epoch, own, leaseLeftMs } = leader;
  if (!isText(address) || !isText(leaderSessionId)) return null;
  return {
    address: shortText(address),
    leaderSessionId: shortText(leaderSessionId),
    epoch: isText(epoch) && /^\d{1,19}$/.test(epoch) ? epoch : null,
    own: own === true,
    leaseLeftMs: isNumber(leaseLeftMs) ? leaseLeftMs : null,
  };
}

function parseConnection(
  { kind, sessionId, sessionTimeoutMs, lastZxid, lastError }: Record<string, unknown>,
): MasterStatus["connection"] {
  return {
    kind: textOr("unknown", kind),
    ...(isText(sessionId) ? { sessionId: shortText(sessionId) } : {}),
    ...(isText(lastZxid) && /^0x[0-9a-f]{1,16}$/.test(lastZxid) && { lastZxid }),
    ...(isNumber(sessionTimeoutMs) ? { sessionTimeoutMs } : {}),
    ...(isText(lastError) ? { lastError: shortText(lastError) } : {}),
  };
}

function parseWorker(worker: Record<string, unknown>): WorkerStatus {
  const { workerId, host, address, pid, millisecondsSinceHeartbeat } = worker;
  return {
    workerId: textOr("unknown", workerId),
    host: textOr("unknown", host),
    ...(isText(address) ? { address: shortText(address) } : {}),
    pid: countOr(0, pid),
    millisecondsSinceHeartbeat: countOr(0, millisecondsSinceHeartbeat),
  };
}

function parseState(state: Record<string, unknown>): StateStatus | null {
  const { kind, entries, broken, brokenCount, lastError, files } = state;
  const health = HEALTHS.find((known) => known === kind);
  if (health === undefined) return null;
  const named = Array.isArray(broken) ? broken.slice(0, MAX_BROKEN) : [];
  return {
    kind: health,
    entries: countOr(null, entries),
    broken: named.map(fields).map(({ name, problem }) => (
      { name: textOr("?", name), problem: textOr("?", problem) }
    )),
    brokenCount: countOr(named.length, brokenCount),
    ...(isText(lastError) ? { lastError: shortText(lastError) } : {}),
    ...(files ? { files: parseFiles(fields(files)) } : {}),
  };
}

function parseFiles(
  { count, bytes, saveAgeMs, limitPercent }: Record<string, unknown>,
): StateStatus["files"] {
  return {
    count: countOr(0, count),
    bytes: countOr(0, bytes),
    saveAgeMs: countOr(0, saveAgeMs),
    ...(isNumber(limitPercent) && { limitPercent }),
  };
}

function parseStateAccess(
  { kind, isNeeded, problem, files }: Record<string, unknown>,
): StateAccess | undefined {
  if (kind !== "readable" && kind !== "unreadable") return undefined;
  const text = isText(problem) ? { problem: shortText(problem, MAX_PROBLEM) } : {};
  return { kind, isNeeded: isNeeded === true, ...text, ...parseStandbyFiles(fields(files)) };
}

function parseStandbyFiles({ kind, problem }: Record<string, unknown>): Pick<StateAccess, "files"> {
  const known = STANDBY_FILES_KINDS.find((known) => known === kind);
  return known && isText(problem)
    ? { files: { kind: known, problem: shortText(problem, MAX_PROBLEM) } }
    : {};
}

function parseCommand(command: Record<string, unknown>): MasterCommand | undefined {
  const { kind, memoryBytes, ...details } = command;
  if (!isText(kind)) return undefined;
  return {
    kind: shortText(kind),
    ...plainDetails(details, 2),
    ...(isNumber(memoryBytes) ? { memoryBytes } : {}),
  };
}

/** Limits an object to what can be displayed: few fields, short texts, no deep nesting. */
function plainDetails(details: Record<string, unknown>, depth: number): Record<string, unknown> {
  const plain: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(details).slice(0, MAX_DETAILS)) {
    if (!/^[A-Za-z]{1,40}$/.test(name)) continue;
    if (isText(value)) plain[name] = shortText(value);
    else if (value === null || typeof value !== "object") plain[name] = value;
    else if (depth > 1) plain[name] = plainDetails(fields(value), depth - 1);
  }
  return plain;
}

function countOr<T>(otherwise: T, value: unknown): number | T {
  return isNumber(value) && value >= 0 ? value : otherwise;
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function isNumber(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value);
}
