import * as v from "valibot";
import { SessionText } from "../../zookeeper/relay/session_text.ts";
import type { CleanupCall, HookCall, RelayedEnsemble } from "../command_options.ts";
import { RESOURCE_NAME } from "../drbd/setup.ts";
import { UNIT_NAME } from "../units/unit_name.ts";
import { isWorkloadId } from "../workload/workload.ts";
import { Amount, Count, Finite } from "../../base/schema.ts";
import { asObject, fields, parseJson } from "../../base/json_document.ts";

const Text = named("a string", v.pipe(v.string(), v.excludes("\0")));
const Flag = named("true or false", v.boolean());
const Time = named("a number", Finite);
const Deadline = named("a number, or null", v.nullable(Finite));
const Whole = named("an integer of at least 0", Count);
const Span = named("a number of at least 0", Amount);
const Signal = named("the name of a signal", v.pipe(v.string(), v.regex(/^SIG[A-Z0-9]+$/)));
const Texts = v.array(Text);
const Words = named(
  "a list of strings, the first of which is not empty",
  v.custom<readonly string[]>((value) => v.is(Texts, value) && Boolean(value[0])),
);
const Variables = named(
  "an object of strings whose names are valid in a shell",
  // v.record() would accept arrays, and skip names such as `constructor`.
  v.custom<Readonly<Record<string, string>>>((value) =>
    asObject(value) !== undefined &&
    Object.entries(value!).every(([name, text]) => /^[A-Za-z_]\w*$/.test(name) && v.is(Text, text))
  ),
);
const Relay = v.object({ quorum: Text, port: Whole });
const HookFields = v.object({
  argv: Words,
  timeoutMs: Span,
  environment: Variables,
  cwd: Text,
  units: v.optional(v.array(v.pipe(Text, v.regex(UNIT_NAME)))),
  drbd: v.optional(v.pipe(Text, v.regex(RESOURCE_NAME))),
  sparesDiskUsers: v.optional(Flag),
});
const Hook = named("a hook", v.custom<HookCall>((value) => v.is(HookFields, value)));
const CleanupFields = v.partial(HookFields, ["argv"]);
export const Cleanup = named(
  "a hook",
  v.custom<CleanupCall>((value) => v.is(CleanupFields, value)),
);

/**
 * Sends and stores a cleanup that has only units with the program `true`. The previous release rejects a cleanup without
 * a program, and then stops no units.
 */
export function encodeCleanup<T extends { afterStop?: CleanupCall }>(owner: T): T {
  const { afterStop } = owner;
  return afterStop && !afterStop.argv
    ? { ...owner, afterStop: { ...afterStop, argv: ["true"] } }
    : owner;
}

export function decodeCleanup<T extends { afterStop?: CleanupCall }>(owner: T): T {
  if (!owner.afterStop?.units) return owner;
  const { argv, ...afterStop } = owner.afterStop;
  return argv?.join() === "true" ? { ...owner, afterStop } : owner;
}

/** How before-start has exited, if the command is known not to have run after it. */
const BeforeStart = v.optional(v.picklist(["failed", "succeeded"]));

const ACTIVATION = {
  /** Added to the environment of the guard. */
  environment: Variables,
  deadline: Deadline,
  stopGraceMs: Span,
  beforeStart: v.optional(Hook),
  afterStop: v.optional(Cleanup),
};

const ORDERS = [
  message("clock", { id: Whole }),
  message("run", {
    command: Words,
    ...ACTIVATION,
    cwd: v.optional(Text),
    logFile: Text,
    logMaxBytes: named("an integer of at least 1", v.pipe(Count, v.minValue(1))),
    logKept: Whole,
    stopSignal: v.optional(Signal as v.GenericSchema<unknown, Deno.Signal>),
    /** Only a guard of the previous release reads it, and withholds the report "untracked" without it. */
    reportsUntracked: v.optional(Flag),
    /** The command connects to this ensemble through a relay in the guard. */
    relay: v.optional(named<RelayedEnsemble>("an object with a quorum and a port", Relay)),
    /** The standard input of the command stays open for its activation. */
    isStandby: v.optional(Flag),
  }),
  message("activate", ACTIVATION),
  message("deadline", { deadline: Deadline }),
  message("relay-deadline", { deadline: Deadline }),
  message("signal", { signal: Signal }),
  message("stop", { graceMs: Span }),
] as const;

const REPORTS = [
  message("ready", {
    workloadId: named("a workload ID", v.custom<string>(isWorkloadId)),
    cgroup: v.optional(Text),
  }),
  message("clock", { id: Whole, now: Time }),
  message("started", { pid: Whole }),
  message("activated", {}),
  message("not-started", {
    error: Text,
    isPermanent: Flag,
    isLate: v.optional(Flag),
    beforeStart: BeforeStart,
    remains: v.optional(Text),
  }),
  // `Workload.untracked` has changed.
  message("untracked", { reason: v.optional(Text) }),
  // All sessions that the command has open through the relay; sent when they change.
  message("sessions", {
    sessions: named<readonly SessionText[]>("a list of sessions", v.array(SessionText)),
    /** Confirms `relay.hasLease`. A supervisor publishes no lease without it. */
    hasLease: v.optional(Flag),
  }),
  // Those of them that have a connection; only with `relay.hasLease`.
  message("connected", { sessionIds: Texts }),
  message("expiring", {}),
  message("ended", {
    code: v.nullable(Whole),
    signal: v.nullable(Signal),
    cause: named("exit, stop or deadline", v.picklist(["exit", "stop", "deadline"])),
    leftovers: v.nullable(Whole),
    remains: v.optional(Text),
    wasKilled: v.optional(Flag),
    beforeStart: BeforeStart,
    error: v.optional(Text),
  }),
] as const;

/**
 * Messages from the daemon to the stdin of a guard, one JSON document per line. Times are those of the guard's
 * own `monotonicNow()`, which "clock" requests; a deadline of null means no limit.
 */
export type GuardOrder = v.InferOutput<typeof ORDERS[number]>;
/** Starts the command. A guard runs only one. */
export type RunOrder = Extract<GuardOrder, { kind: "run" }>;
/** Gives a standby a deadline, and then sends the variables to it. */
export type ActivateOrder = Extract<GuardOrder, { kind: "activate" }>;
/** A standby gets its hooks with its activation. */
export type Hooks = Pick<RunOrder, "beforeStart" | "afterStop">;

/**
 * Messages from a guard on its stdout, one JSON document per line. The first is "ready" and identifies the
 * workload to come. The last is "ended" or "not-started". A guard that exits without either was killed: then
 * the command is only dead after killWorkload(). `leftovers` is the number of processes that survived so far,
 * or null if the search failed; the guard exits only when it has killed them. `remains` is the reason why
 * leadership must not be released yet.
 */
export type GuardReport = v.InferOutput<typeof REPORTS[number]>;
/** Why a command ended: it exited, it was stopped, or its deadline passed. */
export type EndCause = Extract<GuardReport, { kind: "ended" }>["cause"];

/** A line is not a valid message. */
export class GuardProtocolError extends Error {
  override readonly name = "GuardProtocolError";
}

/** Encodes a message as one line, including the line break. */
export function encodeLine(document: GuardOrder | GuardReport): string {
  return `${JSON.stringify(document.kind === "run" ? encodeCleanup(document) : document)}\n`;
}

/** Decodes a line from the daemon; throws a GuardProtocolError. */
export function decodeOrder(line: string): GuardOrder {
  const order = decode<GuardOrder>(line, "order", ORDERS);
  return order.kind === "run" ? decodeCleanup(order) : order;
}

/** Decodes a line from a guard; throws a GuardProtocolError. */
export function decodeReport(line: string): GuardReport {
  return decode<GuardReport>(line, "report", REPORTS);
}

function message<const Kind extends string, Fields extends v.ObjectEntries>(
  kind: Kind,
  fields: Fields,
) {
  return v.object({ kind: v.literal(kind), ...fields });
}

/** Describes the valid values for error messages. */
function named<T>(expects: string, schema: v.GenericSchema<unknown, T>): typeof schema {
  return { ...schema, expects };
}

/** Returns the document itself, including the fields that no schema checks. */
function decode<T>(line: string, what: string, kinds: readonly { entries: v.ObjectEntries }[]): T {
  const invalid = (problem: string) => new GuardProtocolError(`${problem}: ${excerpt(line)}`);
  const json = parseJson(line);
  if (json === undefined) throw invalid(`The ${what} is not JSON`);
  const document = fields(json);
  const schema = kinds.find(({ entries }) => v.is(entries.kind!, document.kind));
  if (schema === undefined) throw invalid(`Unknown ${what} ${JSON.stringify(document.kind)}`);
  for (const [name, field] of Object.entries(schema.entries)) {
    if (v.is(field, document[name])) continue;
    throw invalid(`In the ${what} "${document.kind}", ${name} is not ${field.expects}`);
  }
  return document as T;
}

function excerpt(line: string): string {
  return JSON.stringify(line.length > 200 ? `${line.slice(0, 200)}...` : line);
}
