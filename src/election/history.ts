import { fields, isPort, parseObject } from "../base/json_document.ts";

/** Why a leader gave up leadership deliberately. */
export type Ending = "switchover" | "stopped" | "command failed";

/** Why a leadership started: the reason for the end of the previous one. */
export type LeadershipCause =
  | Ending
  | "first"
  | "crashed"
  | "expired"
  | "zookeeper unavailable"
  | "unknown";

/** A leadership in the history. All times are for display only. */
export interface PastLeadership {
  /** Decimal digits. */
  epoch: string;
  host: string;
  port: number;
  publishedAt: string;
  /**
   * When another master noticed the end, by its clock; null for the current leadership, and if
   * nobody noticed.
   */
  endedAt: string | null;
  /** Null unless the leader recorded a reason before it gave up leadership. */
  ending: Ending | null;
  /** How long its command had been stopping or down when it gave up leadership. */
  stopMs?: number;
  /** Its command did not stop in time, and got SIGKILL. */
  wasKilled?: boolean;
  /** The time without service before it, including `stopMs` of the previous one; null if unknown. */
  gapMs: number | null;
  cause: LeadershipCause;
  /** The leader's process and session, from which others can determine later how it ended. */
  process: { pid: number; startedAt: string; sessionId: string } | null;
}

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
const MAX_LEADERSHIPS = 50;
/** Limits texts that anyone with write access can store. */
const MAX_TEXT = 255;

const CAUSES: readonly LeadershipCause[] = [
  "switchover",
  "stopped",
  "command failed",
  "first",
  "crashed",
  "expired",
  "zookeeper unavailable",
  "unknown",
];
const ENDINGS: readonly Ending[] = ["switchover", "stopped", "command failed"];

/** Encodes the newest leaderships as JSON, newest first. */
export function encodeHistory(leaderships: readonly PastLeadership[]): Uint8Array {
  const newest = leaderships.slice(0, MAX_LEADERSHIPS);
  return new TextEncoder().encode(JSON.stringify({ format: FORMAT, leaderships: newest }));
}

/** Decodes untrusted data; ignores invalid entries. */
export function decodeHistory(bytes: Uint8Array): HistoryDocument {
  const { format, leaderships } = parseObject(bytes);
  if (typeof format === "number" && format !== FORMAT) return { kind: "other-format" };
  if (format !== FORMAT || !Array.isArray(leaderships)) return { kind: "garbage" };
  const newest = leaderships.slice(0, MAX_LEADERSHIPS);
  return {
    kind: "readable",
    leaderships: newest.flatMap((entry) => decodeLeadership(entry) ?? []),
  };
}

/**
 * Adds a new leadership, unless it is already in the history. The previous one ends at the time
 * that the new leader noticed, unless its end is already recorded.
 */
export function withBegun(
  leaderships: readonly PastLeadership[],
  begun: PastLeadership,
  seen: { endedAt: string | null },
): readonly PastLeadership[] {
  if (leaderships.some(({ epoch }) => epoch === begun.epoch)) return leaderships;
  const [newest, ...older] = leaderships;
  if (newest === undefined) return [begun];
  return [begun, { ...newest, endedAt: newest.endedAt ?? seen.endedAt }, ...older];
}

/** Records the end of a leadership, if it is in the history. */
export function withEnded(
  leaderships: readonly PastLeadership[],
  { epoch, ...end }: {
    epoch: string;
    endedAt: string;
    ending: Ending;
    stopMs?: number;
    wasKilled?: boolean;
  },
): readonly PastLeadership[] {
  return leaderships.map((one) => one.epoch === epoch ? { ...one, ...end } : one);
}

function decodeLeadership(entry: unknown): PastLeadership | undefined {
  const { epoch, host, port, publishedAt, endedAt, ending, gapMs, cause, process } = fields(entry);
  const { stopMs, wasKilled } = fields(entry);
  if (typeof epoch !== "string" || !/^\d{1,19}$/.test(epoch)) return undefined;
  if (!isText(host) || !isPort(port) || !isText(publishedAt)) return undefined;
  return {
    epoch,
    host,
    port,
    publishedAt,
    endedAt: isText(endedAt) ? endedAt : null,
    ending: ENDINGS.find((known) => known === ending) ?? null,
    ...(typeof stopMs === "number" && stopMs >= 0 && { stopMs }),
    ...(wasKilled === true && { wasKilled }),
    gapMs: typeof gapMs === "number" && gapMs >= 0 ? gapMs : null,
    cause: CAUSES.find((known) => known === cause) ?? "unknown",
    process: decodeProcess(process),
  };
}

function decodeProcess(value: unknown): PastLeadership["process"] {
  const { pid, startedAt, sessionId } = fields(value);
  if (typeof pid !== "number" || !isText(startedAt) || !isText(sessionId)) return null;
  return { pid, startedAt, sessionId };
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "" && value.length <= MAX_TEXT;
}
