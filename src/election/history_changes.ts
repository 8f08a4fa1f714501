/**
 * How the history changes. Lists have the newest item first. A change that was already applied returns the same list,
 * so it can be repeated after a write with an unknown outcome.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type Fencing,
  isFailure,
  MAX_FENCINGS,
  MAX_OUTAGES,
  type Outage,
  type PastLeadership,
  REPEAT_MS,
} from "./history.ts";

type History = readonly PastLeadership[];

/** Adds a new leadership. What its leader has `seen` of the previous one counts only where that has recorded nothing. */
export function withBegun(
  history: History,
  begun: PastLeadership,
  seen: Pick<PastLeadership, "endedAt" | "lastServedAt" | "afterStop">,
): History {
  if (history.some(({ epoch }) => epoch === begun.epoch)) return history;
  const [newest, ...older] = history;
  if (newest === undefined) return [begun];
  return [
    begun,
    ...folded([{ ...seen, ...newest, endedAt: newest.endedAt ?? seen.endedAt }, ...older]),
  ];
}

/** Updates what only the leader itself knows about a leadership, if that is in the history. */
export function withOwnFacts(history: History, own: PastLeadership): History {
  const index = history.findIndex((one) => isSameLeadership(one, own));
  const stored = history[index];
  if (stored === undefined) return history;
  const { isDown: _, ...rest } = stored;
  const { gapMs, cause } = stored;
  const updated = { ...rest, ...own, gapMs, cause, endedAt: stored.endedAt ?? own.endedAt };
  return isDeepStrictEqual(updated, stored) ? history : history.with(index, updated);
}

/** Inserts a leadership that ended before it could be recorded. Changes nothing until its successor is in the history. */
export function withInserted(history: History, late: PastLeadership): History {
  if (history.some((one) => isSameLeadership(one, late))) return history;
  const index = history.findLastIndex((one) =>
    one.isForced || late.isForced
      ? one.publishedAt > late.publishedAt
      : BigInt(one.epoch) > BigInt(late.epoch)
  );
  const next = history[index];
  if (next === undefined) return history;
  // The successor has measured its gap, and looked for the cause, as if the late one had not existed.
  const corrected: PastLeadership = { ...next, gapMs: null, cause: late.ending ?? "unknown" };
  return history.toSpliced(index, 1, corrected, { ...late, cause: next.cause });
}

/**
 * Adds a fencing to the leadership before the term `epoch`, because that term may never be published. Without an earlier
 * one, the oldest gets it.
 */
export function withFencing(
  history: History,
  { fencing, epoch }: { fencing: Fencing; epoch: bigint },
): History {
  const isListed = history.some(({ fencings }) =>
    fencings?.some((one) => isDeepStrictEqual(one, fencing))
  );
  const index = history.findIndex((one) => BigInt(one.epoch) < epoch);
  const before = history.at(index);
  if (isListed || before === undefined) return history;
  return history.with(index, {
    ...before,
    fencings: [fencing, ...before.fencings ?? []].slice(0, MAX_FENCINGS),
  });
}

/** A forced leadership has the epoch of an earlier one. */
export function isSameLeadership(a: PastLeadership, b: PastLeadership): boolean {
  return a.epoch === b.epoch && a.publishedAt === b.publishedAt;
}

/**
 * Of failed leaderships in a row, keeps the first and the last, and only counts those between them. Otherwise, masters
 * that take turns in a long outage would push out everything else, including the start of that outage.
 */
function folded(history: History): History {
  const kept: PastLeadership[] = [];
  for (const [index, one] of history.entries()) {
    const [newer, older] = [kept.at(-1), history[index + 1]];
    if (
      newer === undefined || older === undefined || one.afterStop === "failed" || one.fencings ||
      ![newer, one, older].every(hasFailedSoon)
    ) {
      kept.push(one);
      continue;
    }
    const sum = (field: "count" | "servedMs"): number =>
      (newer.omitted?.[field] ?? 0) + (one.omitted?.[field] ?? 0);
    const omitted = {
      from: one.omitted?.from ?? one.publishedAt,
      count: sum("count") + 1,
      servedMs: sum("servedMs") + one.servedMs!,
    };
    kept[kept.length - 1] = { ...newer, omitted };
  }
  return kept;
}

function hasFailedSoon({ ending, isDown, servedMs = Infinity }: PastLeadership): boolean {
  return servedMs < REPEAT_MS && (ending === null ? isDown === true : isFailure(ending));
}

/** Adds an outage that has ended. A repetition joins the previous entry, and so do the oldest if there are too many. */
export function withOutage(
  outages: readonly Outage[],
  outage: Outage,
  { mayRepeat }: { mayRepeat: boolean },
): readonly Outage[] {
  const [previous, ...older] = outages;
  const isSame = previous?.cause === outage.cause && previous.failedTarget === outage.failedTarget;
  if (mayRepeat && isSame) return [joined(outage, previous), ...older];
  const all = [outage, ...outages];
  // One place stays free for an outage that has not ended.
  return all.length < MAX_OUTAGES ? all : [...all.slice(0, -2), joined(all.at(-2)!, all.at(-1)!)];
}

function joined(newer: Outage, older: Outage): Outage {
  const { failedTarget } = newer;
  return {
    from: older.from,
    until: newer.until,
    downMs: older.downMs! + newer.downMs!,
    count: older.count + newer.count,
    cause: older.cause === newer.cause ? newer.cause : "various",
    ...failedTarget !== undefined && failedTarget === older.failedTarget && { failedTarget },
  };
}
