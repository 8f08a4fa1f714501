/** Bounds the gaps that no master has measured. The bounds compare the wall clocks of two hosts, and are for display only. */
import { formatHost } from "../net/ip_address.ts";
import type { Outage, PastLeadership } from "./history.ts";

export type BoundedLeadership = PastLeadership & {
  /** The longest that the gap before it can have been. Present only if `gapMs` is unknown, or lacks a part. */
  maxGapMs?: number;
  /** If the program was stopped before it and stayed stopped: when that was. Its oldest outage then includes the gap. */
  stoppedAt?: string;
  /** The master to which the previous leader has handed over, and which did not come to serve. */
  failedTarget?: string;
};

/** Two masters date the start of one outage differently, by a heartbeat and by the offset of their clocks. */
const SAME_START_MS = 2000;
/** A master reads its clock twice, for its publication and for an outage that exists by then. */
const SAME_MOMENT_MS = 100;

/** Readers calculate the bounds, because a former leader can complete its entry long after its successor has begun. */
export function withGapBounds(history: readonly PastLeadership[]): BoundedLeadership[] {
  return history.map((recorded, index) => {
    const previous = history[index + 1];
    if (previous === undefined) return recorded;
    const one = { ...recorded, ...failedSwitchover(previous, recorded) };
    const stoppedAt = inheritedStop(history, index);
    if (stoppedAt !== undefined) return { ...one, stoppedAt };
    // The gap before a leadership that has never served is shown only as a part of this one.
    const earlierStop = wasNeverUp(previous) && inheritedStop(history, index + 1);
    const fromMs = earlierStop ? Date.parse(earlierStop) : lastServiceMs(previous);
    const maxGapMs = Date.parse(one.publishedAt) - fromMs;
    if (earlierStop && maxGapMs > (one.gapMs ?? 0)) return { ...one, maxGapMs };
    if (one.gapMs === null) return maxGapMs > 0 ? { ...one, maxGapMs } : one;
    const mayLackPart = previous.ending === null && openOutage(previous) && !one.omitted;
    return mayLackPart && maxGapMs > one.gapMs + SAME_START_MS ? { ...one, maxGapMs } : one;
  });
}

/** A target that fails never enters the history, and may be dead, so only its absence shows the failure. */
function failedSwitchover(
  { target, ending }: PastLeadership,
  next: PastLeadership,
): Pick<BoundedLeadership, "failedTarget"> {
  // Otherwise the target may have led, without an entry.
  const isSuccessor = next.cause === ending && next.omitted === undefined;
  const isTarget = target === `${formatHost(next.host)}:${next.port}`;
  return target !== undefined && isSuccessor && !isTarget ? { failedTarget: target } : {};
}

/** When the program was stopped, if that stop has lasted from an earlier leadership into the one at this index. */
function inheritedStop(history: readonly PastLeadership[], index: number): string | undefined {
  const [one, previous] = [history[index]!, history[index + 1]];
  const first = one.outages?.at(-1);
  const last = previous && openOutage(previous);
  if (one.omitted || first?.cause !== "command stopped" || last?.cause !== first.cause) return;
  if (!beginsWith(one, first)) return;
  return wasNeverUp(previous!) && inheritedStop(history, index + 1) || last.from;
}

function beginsWith({ publishedAt }: PastLeadership, { from }: Outage): boolean {
  return Date.parse(from) - Date.parse(publishedAt) < SAME_MOMENT_MS;
}

function wasNeverUp(past: PastLeadership): boolean {
  const outage = openOutage(past);
  return outage !== undefined && beginsWith(past, outage);
}

/** The outage that has not ended in this leadership. */
export function openOutage({ outages }: PastLeadership): Outage | undefined {
  return outages?.find(({ until }) => until === null);
}

/** When a leadership is last known to have served, since 1970; NaN if its times are invalid. */
export function lastServiceMs(past: PastLeadership): number {
  const { lastServedAt = openOutage(past)?.from, ending, endedAt, stopMs = 0 } = past;
  if (lastServedAt === undefined && ending !== null && endedAt !== null) {
    return Date.parse(endedAt) - stopMs;
  }
  const upSince = past.outages?.[0]?.until ?? past.publishedAt;
  return Math.max(Date.parse(upSince), Date.parse(lastServedAt ?? upSince));
}

/** The gap before a leadership, for a table. */
export function gapText(
  { gapMs, maxGapMs }: Pick<BoundedLeadership, "gapMs" | "maxGapMs">,
): string {
  if (maxGapMs !== undefined) return `at most ${Math.ceil(maxGapMs)} ms`;
  return gapMs === null ? "-" : `${Math.round(gapMs)} ms`;
}
