import { parseSession, type SessionText } from "../../zookeeper/relay/session_text.ts";
import type { HookCall, RelayedEnsemble } from "../command_options.ts";
import { isWorkloadId } from "../workload/workload.ts";

/**
 * Messages from the daemon to the stdin of a guard, one JSON document per line. Times are those of the guard's
 * own `monotonicNow()`, which "clock" requests; a deadline of null means no limit.
 */
export type GuardOrder =
  | { kind: "clock"; id: number }
  | RunOrder
  | ActivateOrder
  | { kind: "deadline"; deadline: number | null }
  | { kind: "signal"; signal: string }
  | { kind: "stop"; graceMs: number };

/** A standby gets its hooks with its activation. */
export interface Hooks {
  beforeStart?: HookCall;
  afterStop?: HookCall;
}

/** Starts the command. A guard runs only one. */
export interface RunOrder extends Hooks {
  kind: "run";
  command: readonly string[];
  /** Added to the environment of the guard; names must be valid in a shell. */
  environment: Readonly<Record<string, string>>;
  cwd?: string;
  logFile: string;
  logMaxBytes: number;
  logKept: number;
  deadline: number | null;
  stopGraceMs: number;
  stopSignal?: Deno.Signal;
  /** Daemons of earlier versions reject the report "untracked". */
  reportsUntracked?: boolean;
  /** The command connects to this ensemble through a relay in the guard. */
  relay?: RelayedEnsemble;
  /** The standard input of the command stays open for its activation. */
  isStandby?: boolean;
}

/** Gives a standby a deadline, and then sends the variables to it. */
export interface ActivateOrder
  extends Hooks, Pick<RunOrder, "environment" | "deadline" | "stopGraceMs"> {
  kind: "activate";
}

/** Why a command ended: it exited, it was stopped, or its deadline passed. */
export type EndCause = "exit" | "stop" | "deadline";

/**
 * Messages from a guard on its stdout, one JSON document per line. The first is "ready" and identifies the
 * workload to come. The last is "ended" or "not-started". A guard that exits without either was killed: then
 * the command is only dead after killWorkload(). `leftovers` is the number of processes that survived so far,
 * or null if the search failed; the guard exits only when it has killed them. `remains` is the reason why
 * leadership must not be released yet.
 */
export type GuardReport =
  | { kind: "ready"; workloadId: string; cgroup?: string }
  | { kind: "clock"; id: number; now: number }
  | { kind: "started"; pid: number }
  | { kind: "activated" }
  | { kind: "not-started"; error: string; isPermanent: boolean; isLate?: boolean; remains?: string }
  /** `Workload.untracked` has changed. */
  | { kind: "untracked"; reason?: string }
  /** All sessions that the command has open through the relay; sent when they change. */
  | { kind: "sessions"; sessions: readonly SessionText[] }
  | { kind: "expiring" }
  | {
    kind: "ended";
    code: number | null;
    signal: string | null;
    cause: EndCause;
    leftovers: number | null;
    remains?: string;
    wasKilled?: boolean;
    error?: string;
  };

/** A line is not a valid message. */
export class GuardProtocolError extends Error {
  override readonly name = "GuardProtocolError";
}

/** Encodes a message as one line, including the line break. */
export function encodeLine(document: GuardOrder | GuardReport): string {
  return `${JSON.stringify(document)}\n`;
}

/** Decodes a line from the daemon; throws a GuardProtocolError. */
export function decodeOrder(line: string): GuardOrder {
  return decode<GuardOrder>(line, "order", ORDERS);
}

/** Decodes a line from a guard; throws a GuardProtocolError. */
export function decodeReport(line: string): GuardReport {
  return decode<GuardReport>(line, "report", REPORTS);
}

interface FieldType {
  name: string;
  holds: (value: unknown) => boolean;
}

type Fields = Readonly<Record<string, FieldType>>;

const text: FieldType = {
  name: "a string",
  holds: (value) => typeof value === "string" && !value.includes("\0"),
};
const flag: FieldType = { name: "true or false", holds: (value) => typeof value === "boolean" };
const number: FieldType = { name: "a number", holds: (value) => Number.isFinite(value) };
const whole: FieldType = {
  name: "an integer of at least 0",
  holds: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
};
const positive: FieldType = {
  name: "an integer of at least 1",
  holds: (value) => Number.isSafeInteger(value) && Number(value) >= 1,
};
const span: FieldType = {
  name: "a number of at least 0",
  holds: (value) => Number.isFinite(value) && Number(value) >= 0,
};
const words: FieldType = {
  name: "a list of strings, the first of which is not empty",
  holds: (value) => Array.isArray(value) && value.every(text.holds) && Boolean(value[0]),
};
const variables: FieldType = {
  name: "an object of strings whose names are valid in a shell",
  holds: (value) =>
    isObject(value) && Object.values(value).every(text.holds) &&
    Object.keys(value).every((name) => /^[A-Za-z_][A-Za-z0-9_]*$/.test(name)),
};
const workloadId: FieldType = {
  name: "a workload ID (letters, digits, dashes and underscores, without a dash at the start)",
  holds: isWorkloadId,
};
const signal: FieldType = {
  name: "the name of a signal",
  holds: (value) => typeof value === "string" && /^SIG[A-Z0-9]+$/.test(value),
};
const cause: FieldType = {
  name: "exit, stop or deadline",
  holds: (value) => value === "exit" || value === "stop" || value === "deadline",
};

const relay: FieldType = {
  name: "an object with a quorum and a port",
  holds: (value) => isObject(value) && text.holds(value.quorum) && whole.holds(value.port),
};
const sessions: FieldType = {
  name: "a list of sessions",
  holds: (value) => Array.isArray(value) && value.every(isSession),
};

const hook = optional({ name: "a hook", holds: isHookCall });

export function isHookCall(value: unknown): value is HookCall {
  return isObject(value) && words.holds(value.argv) && span.holds(value.timeoutMs) &&
    variables.holds(value.environment) && text.holds(value.cwd);
}

const ORDERS: Readonly<Record<GuardOrder["kind"], Fields>> = {
  "clock": { id: whole },
  "run": {
    command: words,
    environment: variables,
    cwd: optional(text),
    logFile: text,
    logMaxBytes: positive,
    logKept: whole,
    deadline: orNull(number),
    stopGraceMs: span,
    stopSignal: optional(signal),
    reportsUntracked: optional(flag),
    beforeStart: hook,
    afterStop: hook,
    relay: optional(relay),
    isStandby: optional(flag),
  },
  "activate": {
    environment: variables,
    deadline: orNull(number),
    stopGraceMs: span,
    beforeStart: hook,
    afterStop: hook,
  },
  "deadline": { deadline: orNull(number) },
  "signal": { signal },
  "stop": { graceMs: span },
};

const REPORTS: Readonly<Record<GuardReport["kind"], Fields>> = {
  "clock": { id: whole, now: number },
  "ready": { workloadId, cgroup: optional(text) },
  "started": { pid: whole },
  "activated": {},
  "not-started": {
    error: text,
    isPermanent: flag,
    isLate: optional(flag),
    remains: optional(text),
  },
  "untracked": { reason: optional(text) },
  "sessions": { sessions },
  "expiring": {},
  "ended": {
    code: orNull(whole),
    signal: orNull(signal),
    cause,
    leftovers: orNull(whole),
    remains: optional(text),
    wasKilled: optional(flag),
    error: optional(text),
  },
};

function orNull({ name, holds }: FieldType): FieldType {
  return { name: `${name}, or null`, holds: (value) => value === null || holds(value) };
}

function optional({ name, holds }: FieldType): FieldType {
  return { name, holds: (value) => value === undefined || holds(value) };
}

function decode<T>(line: string, what: string, kinds: Readonly<Record<string, Fields>>): T {
  const document = parseObject(line, what);
  const { kind } = document;
  if (typeof kind !== "string" || !Object.hasOwn(kinds, kind)) {
    throw new GuardProtocolError(`Unknown ${what} ${JSON.stringify(kind)}: ${excerpt(line)}`);
  }
  for (const [name, type] of Object.entries(kinds[kind]!)) {
    if (type.holds(document[name])) continue;
    throw new GuardProtocolError(
      `In the ${what} "${kind}", ${name} is not ${type.name}: ${excerpt(line)}`,
    );
  }
  return document as T;
}

function parseObject(line: string, what: string): Record<string, unknown> {
  try {
    const document: unknown = JSON.parse(line);
    if (isObject(document)) return document;
  } catch (cause) {
    throw new GuardProtocolError(`The ${what} is not JSON: ${excerpt(line)}`, { cause });
  }
  throw new GuardProtocolError(`The ${what} is not a JSON object: ${excerpt(line)}`);
}

function isSession(value: unknown): boolean {
  try {
    parseSession(value);
    return true;
  } catch {
    return false;
  }
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function excerpt(line: string): string {
  return JSON.stringify(line.length > 200 ? `${line.slice(0, 200)}...` : line);
}
