/** The history of leaderships and outages, and its format in ZooKeeper. */
import * as v from "valibot";
import { encodeJson, parseObject } from "../base/json_document.ts";
import {
  Digits,
  NonEmpty,
  orAbsent,
  orNull,
  Port,
  Printable,
  tryParse,
  validItems,
} from "../base/schema.ts";

const FAILURES = [
  "command failed",
  "host check failed",
  "address failed",
  "storage failed",
  "host unfit",
] as const;

/** Why a leader gave up leadership deliberately. */
export type Ending = typeof ENDINGS[number];
const ENDINGS = [
  "switchover",
  "failback",
  "maintenance",
  "rolling restart",
  "drill",
  "forced takeover ended",
  "stopped",
  ...FAILURES,
] as const;

export function isFailure(ending: Ending): boolean {
  return FAILURES.some((failure) => failure === ending);
}

/** Why a leadership started: the reason for the end of the previous one. */
export type LeadershipCause = typeof CAUSES[number];
const CAUSES = [
  ...ENDINGS,
  "first",
  "crashed",
  "expired",
  "zookeeper unavailable",
  "unknown",
] as const;

/** Limits texts that anyone with write access can store. */
const Text = v.pipe(NonEmpty, v.maxLength(255));
const Span = v.pipe(v.number(), v.minValue(0));

/** A failure after less than this time of service counts as a repetition of the previous one. */
export const REPEAT_MS = 300_000;
/** For each leadership. */
export const MAX_OUTAGES = 10;

export type OutageCause = typeof OUTAGE_CAUSES[number];
const OUTAGE_CAUSES = [
  "command failed",
  "command stopped",
  "move cancelled",
  "host check failed",
  "address failed",
  "zookeeper unavailable",
  "various",
  "unknown",
] as const;

/** A time without service within one leadership, or `count` of them with service in between. */
export type Outage = v.InferOutput<typeof Outage>;
const Outage = v.object({
  from: Text,
  /** Null if the service has not returned in this leadership. The outage is then a part of the next gap. */
  until: orNull(Text),
  /** The sum of their lengths; null like `until`. */
  downMs: orNull(Span),
  count: Span,
  cause: v.fallback(v.picklist(OUTAGE_CAUSES), "unknown"),
  /** The master to which a cancelled move should have led. */
  failedTarget: orAbsent(Printable),
});

/** The remark on the gap or the outage that a failed switchover has caused; empty without one. */
export function describeFailedSwitchover({ failedTarget }: { failedTarget?: string }): string {
  return failedTarget === undefined ? "" : `the switchover to ${failedTarget} failed`;
}

/** For each leadership. */
export const MAX_FENCINGS = 5;

/** The proof on which the master `by` has relied, because a former leader's host gave none. */
export type Fencing = v.InferOutput<typeof Fencing>;
const Fencing = v.object({
  host: Printable,
  proof: v.picklist(["off", "operator", "watchdog"]),
  by: Printable,
  at: Printable,
});

export function describeFencing({ host, proof }: Pick<Fencing, "host" | "proof">): string {
  return {
    off: `${host} was fenced`,
    operator: `an operator has confirmed that ${host} is off`,
    watchdog: `${host} could not be fenced, so the fallback relied on its watchdog`,
  }[proof];
}

/** A leadership in the history. All times are for display only. */
export type PastLeadership = v.InferOutput<typeof PastLeadership>;
export const PastLeadership = v.object({
  /** Decimal digits. */
  epoch: Digits,
  host: Text,
  port: Port,
  publishedAt: Text,
  /**
   * When another master noticed the end, by its clock; null for the current leadership, and if
   * nobody noticed.
   */
  endedAt: orNull(Text),
  /** Null unless the leader recorded a reason before it gave up leadership. */
  ending: orNull(v.picklist(ENDINGS)),
  /** The master for which it gave up leadership in a switchover, as `host:port`. */
  target: orAbsent(Printable),
  /** The time from its last evidence of service until it gave up leadership. */
  stopMs: orAbsent(Span),
  /** Its newest outage has not ended. */
  isDown: orAbsent<boolean>(v.literal(true)),
  /** Newest first. May be absent in stored entries. */
  outages: orAbsent(validItems(Outage, MAX_OUTAGES)),
  /** Its time of service, when it was last down or ended. */
  servedMs: orAbsent(Span),
  /** The failed leaderships immediately before it that have no entry of their own. */
  omitted: orAbsent(v.object({ from: Text, count: Span, servedMs: Span })),
  /** It began with `takeover --force`. */
  isForced: orAbsent<boolean>(v.literal(true)),
  /** Its command did not stop in time, and got SIGKILL. */
  wasKilled: orAbsent<boolean>(v.literal(true)),
  /** A time at which it still served, as late as is known. Set after its end, to bound a gap that nobody has measured. */
  lastServedAt: orAbsent(Text),
  /** The state of its after-stop hook when another master could take over. Absent without a hook. */
  afterStop: orAbsent(v.picklist(["succeeded", "failed", "unconfirmed"])),
  /** Those after its end, newest first. */
  fencings: orAbsent(validItems(Fencing, MAX_FENCINGS)),
  /** The time without service before it, including `stopMs` of the previous one; null if unknown. */
  gapMs: orNull(Span),
  cause: v.fallback(v.picklist(CAUSES), "unknown"),
  /** The leader's process and session, from which others can determine later how it ended. */
  process: orNull(v.object({ pid: v.number(), startedAt: Text, sessionId: Text })),
});

/** A stored entry may have a rough `ending` or `cause`, and the exact one beside it. */
const StoredLeadership = v.pipe(
  v.object({
    ...PastLeadership.entries,
    exactEnding: orAbsent(v.picklist(ENDINGS)),
    exactCause: orAbsent(v.picklist(ENDINGS)),
  }),
  v.transform(({ exactEnding, exactCause, ...stored }): PastLeadership => ({
    ...stored,
    ending: exactEnding ?? stored.ending,
    cause: exactCause ?? stored.cause,
  })),
);

/**
 * The content of the history node. `other-format` must not be overwritten; `garbage` is replaced by
 * the next leader.
 */
export type HistoryDocument =
  | { kind: "readable"; leaderships: readonly PastLeadership[] }
  | { kind: "garbage" }
  | { kind: "other-format" };

/** The version of the format. */
const FORMAT = 1;
export const MAX_LEADERSHIPS = 50;

/** Encodes the newest leaderships as JSON, newest first. */
export function encodeHistory(leaderships: readonly PastLeadership[]): Uint8Array {
  return encodeJson({ format: FORMAT, leaderships: leaderships.slice(0, MAX_LEADERSHIPS) });
}

/** Decodes untrusted data; ignores invalid entries. */
export function decodeHistory(bytes: Uint8Array): HistoryDocument {
  const { format, leaderships } = parseObject(bytes);
  if (typeof format === "number" && format !== FORMAT) return { kind: "other-format" };
  const valid = format === FORMAT &&
    tryParse(validItems(StoredLeadership, MAX_LEADERSHIPS), leaderships);
  return valid ? { kind: "readable", leaderships: valid } : { kind: "garbage" };
}
