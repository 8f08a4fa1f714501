/**
 * How fit a master is to lead. Its parts only report defects; `who_leads.ts` decides what follows from them.
 * @module
 */

/** The rank of a master by its worst defect. Without a defect, its rank is its priority, which is 0 or more. */
export const RANKS = {
  /** It can serve, but has failed recently, or its hot standby is being restarted. */
  recovering: -1,
  /** Some of its virtual IP addresses are unreachable. */
  partial: -2,
  /** It fails its host check. */
  failing: -3,
  /** It serves nothing: its command fails, no address is reachable, or a takeover would fail. */
  down: -4,
  /** It must not lead: maintenance, newer files elsewhere, unrecoverable state, failed after-stop, no watchdog. */
  barred: -5,
} as const;

export type Level = keyof typeof RANKS;

/** Why leadership moves automatically. All but the first name the part that has a defect. */
export const MOVE_CAUSES = [
  "failback",
  "host-check",
  "command",
  "address",
  "storage",
  "host",
] as const;
export type MoveCause = typeof MOVE_CAUSES[number];

/** What rules read instead of the reason: the part that has the defect, or a case that they treat specially. */
export const DEFECT_CODES = [...MOVE_CAUSES, "state-access", "newer-files"] as const;
export type DefectCode = typeof DEFECT_CODES[number];

export interface Defect {
  level: Level;
  cause: Exclude<MoveCause, "failback">;
  /** By default, the cause. */
  code?: DefectCode;
  /** With `newer-files`, the master that has them. */
  awaits?: string;
  /** A clause about the master: `its command keeps exiting`. */
  reason: string;
  advice?: string;
  /** The command is being started or reloaded, or is stopped. Only the result shows whether the defect matters. */
  isPending?: boolean;
  /** A standby cannot test it again. So a master that gives up because of it counts as `down` for a cool-down. */
  needsCoolDown?: boolean;
}

/** The worst defect, as the status shows it. */
export interface Fitness {
  kind: "able" | "impaired" | "barred";
  level?: Level;
  code?: DefectCode;
  awaits?: string;
  reason?: string;
}

/** The first of those with the lowest rank. */
export function worstOf(defects: readonly Defect[]): Defect | undefined {
  return defects.toSorted((one, other) => RANKS[one.level] - RANKS[other.level])[0];
}

export function fitnessOf(defect: Defect | undefined): Fitness {
  if (defect === undefined) return { kind: "able" };
  const { level, reason, cause, code = cause, awaits } = defect;
  const kind = level === "barred" ? level : level === "recovering" ? "able" : "impaired";
  return { kind, level, code, reason, ...(awaits && { awaits }) };
}

/** Ends the steps of a leader that gives up. */
export class GiveUpError extends Error {
  override readonly name = "GiveUpError";

  constructor(readonly defect: Defect) {
    super(`Leadership was given up: ${defect.reason}`);
  }
}
