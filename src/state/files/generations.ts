/**
 * Which earlier saves are kept. Generations are ordered from the oldest to the newest.
 * @module
 */
import type { Manifest } from "./archive.ts";

export type Generation = Manifest & { replacedAtMs: number };

type Size = Pick<Manifest, "count" | "bytes">;

export const MAX_GENERATIONS = 24;
/** During an outage, this many of its own generations may exceed that limit. */
const OUTAGE_GENERATIONS = 4;
const MIN_DISTANCE_MS = 10_000;
const PROTECTION_MS = 3_600_000;
/** A directory that is emptied again and again must not fill all places with protected generations. */
const PROTECTION_DISTANCE_MS = 600_000;
/** The gap that the oldest generation is taken to leave. It lets that one survive for a few days. */
const OLDEST_GAP_MS = 86_400_000;

/** Whether more than half of the files or of their bytes are gone. */
export function hasShrunk(before: Size | undefined, { count = 0, bytes = 0 }: Size): boolean {
  return 2 * count < (before?.count ?? 0) || 2 * bytes < (before?.bytes ?? 0);
}

/** The generation that a save becomes when `next` replaces it; undefined if it is not kept. */
export function asGeneration(
  replaced: Manifest,
  { next, generations, nowMs }: {
    next: Manifest;
    generations: readonly Generation[];
    nowMs: number;
  },
): Generation | undefined {
  const ageOf = (generation?: Generation) => nowMs - (generation?.replacedAtMs ?? -Infinity);
  const isLoss = hasShrunk(replaced, next) ||
    replaced.paths.keys().some((path) => !next.paths.has(path));
  const isDue = ageOf(generations.at(-1)) >= MIN_DISTANCE_MS || replaced.writer !== next.writer ||
    next.outage !== undefined && next.outage !== replaced.outage;
  if (!isDue && !isLoss) return undefined;
  const isProtected = isLoss &&
    ageOf(generations.findLast(({ isProtected }) => isProtected)) >= PROTECTION_DISTANCE_MS;
  return { ...replaced, replacedAtMs: nowMs, isProtected };
}

/**
 * The generation to delete next, if there are too many or `isShortOfSpace`. Failing starts can change the files for
 * days, so their generations go first, and no others are deleted while the outage lasts.
 */
export function surplus(
  generations: readonly Generation[],
  { nowMs, isInOutage, isShortOfSpace }: {
    nowMs: number;
    isInOutage: boolean;
    isShortOfSpace: boolean;
  },
): Generation | undefined {
  if (!isShortOfSpace && generations.length <= MAX_GENERATIONS) return undefined;
  const changed = generations.filter(({ outage }) => outage === "changed");
  if (isInOutage) {
    return changed.length > (isShortOfSpace ? 0 : OUTAGE_GENERATIONS)
      ? leastUseful(changed, nowMs)
      : undefined;
  }
  return changed.find(({ isProtected }) => !isProtected) ?? leastUseful(generations, nowMs);
}

/** The generation that leaves the smallest gap in relation to its age, so that distances grow with age. */
export function leastUseful(generations: readonly Generation[], nowMs: number): Generation {
  const values = generations.map(({ replacedAtMs, isProtected }, index) => {
    const ageMs = nowMs - replacedAtMs;
    if (isProtected && ageMs < PROTECTION_MS) return Infinity;
    const gapMs = index === 0 ? OLDEST_GAP_MS : replacedAtMs - generations[index - 1]!.replacedAtMs;
    return gapMs / (ageMs + MIN_DISTANCE_MS);
  });
  return generations[values.indexOf(Math.min(...values))]!;
}
