/**
 * What a host may still hold, such as a process or a mount, and what follows from that for its leadership. The state
 * changes only through `nextHoldings()`, and all functions here are pure.
 * @module
 */
import type { Remains, Workload } from "./workload/workload.ts";

/** A workload whose command has ended, but that may still be active. */
export interface Unfinished {
  workload: Workload;
  reason: string;
}

/** The details of `Remains` are known once this process has repeated the cleanup. */
export type Leftover = Unfinished & Partial<Remains> & {
  /** Its units or its after-stop hook are not known to be finished. */
  isCleanupDue: boolean;
};

/** The latest run. A hot standby holds nothing until its activation. */
type Run =
  | { kind: "none" }
  | { kind: "active"; keptReason?: string }
  /** `isRefused`: a start was refused because of it. */
  | { kind: "unfinished"; leftover: Leftover; isRefused: boolean };

type Term =
  | { kind: "none" }
  /** `ending`: nothing is started any more. `needsCleanup`: only a cleanup releases resources, and no watchdog. */
  | { kind: "leading" | "ending"; needsCleanup: boolean; isExpiring?: boolean }
  /** A forced leadership has ended, and the ordinary one that follows it gets its resources. */
  | { kind: "between" };

export interface Holdings {
  /** Since the last successful cleanup, a command or unit has started, or before-start has not exited with an error. */
  readonly hasAcquired: boolean;
  /** A file system that before-start has mounted is still there. */
  readonly hasHookMounts?: boolean;
  readonly term: Term;
  readonly run: Run;
  /** An earlier run whose resources the next one takes over. Its cleanup stays due until then. */
  readonly kept?: Leftover;
  /** The latest run was stopped because of its health checks. */
  readonly hasFailedChecks?: boolean;
}

export type HoldingsEvent =
  | { kind: "term-began"; needsCleanup: boolean }
  | { kind: "term-ending" | "term-continues" | "term-ended" }
  | { kind: "activated" | "acquired" | "failed-checks" | "start-refused" }
  /** A guard has got the hooks of a new run, whose cleanup replaces that of the kept one. */
  | { kind: "taken-over" }
  /** Whether only the time for the cleanup is left of the lease. */
  | { kind: "lease-seen"; isExpiring: boolean }
  | { kind: "mounts-seen"; hasHookMounts: boolean }
  | { kind: "ended"; unfinished?: Unfinished }
  | { kind: "cleaned"; workload: Workload; remains?: Remains; isCleanupDue: boolean }
  | { kind: "kept"; workload: Workload };

const NONE = { kind: "none" } as const;

/** `unfinished` is what the previous daemon has left. */
export function firstHoldings(unfinished?: Unfinished): Holdings {
  return nextHoldings({ term: NONE, run: NONE, hasAcquired: true }, { kind: "ended", unfinished });
}

export function nextHoldings(state: Holdings, event: HoldingsEvent): Holdings {
  const next = afterEvent(state, event);
  return holdsNothing(next) && next.hasAcquired ? { ...next, hasAcquired: false } : next;
}

function afterEvent(state: Holdings, event: HoldingsEvent): Holdings {
  const { term, run, kept } = state;
  switch (event.kind) {
    case "term-began":
      return { ...state, term: { kind: "leading", needsCleanup: event.needsCleanup } };
    case "term-ending":
      return term.kind === "leading" ? { ...state, term: { ...term, kind: "ending" } } : state;
    case "term-continues":
      return { ...state, term: { kind: "between" } };
    case "term-ended":
      return { ...state, term: NONE };
    case "activated":
      return {
        ...state,
        run: { kind: "active", keptReason: kept?.reason },
        hasFailedChecks: false,
      };
    case "lease-seen":
      return "needsCleanup" in term
        ? { ...state, term: { ...term, isExpiring: event.isExpiring } }
        : state;
    case "acquired":
      return { ...state, hasAcquired: true };
    case "mounts-seen":
      return { ...state, hasHookMounts: event.hasHookMounts };
    case "failed-checks":
      return { ...state, hasFailedChecks: true };
    case "start-refused":
      return run.kind === "unfinished" ? { ...state, run: { ...run, isRefused: true } } : state;
    case "taken-over":
      return { ...state, kept: undefined };
    case "ended":
      return { ...state, run: afterEnd(event.unfinished) };
    case "cleaned":
      return afterCleanup(state, event);
    case "kept":
      if (run.kind !== "unfinished" || run.leftover.workload !== event.workload) return state;
      return { ...state, run: NONE, kept: run.leftover };
  }
}

function afterEnd(unfinished: Unfinished | undefined): Run {
  if (unfinished === undefined) return { ...NONE };
  const isCleanupDue = unfinished.workload.afterStop !== undefined;
  return { kind: "unfinished", leftover: { ...unfinished, isCleanupDue }, isRefused: false };
}

function afterCleanup(
  state: Holdings,
  { workload, remains, isCleanupDue }: HoldingsEvent & { kind: "cleaned" },
): Holdings {
  const { run, kept } = state;
  const leftover = remains && { workload, ...remains, isCleanupDue };
  if (kept?.workload === workload) return { ...state, kept: leftover };
  if (run.kind !== "unfinished" || run.leftover.workload !== workload) return state;
  return { ...state, run: leftover ? { ...run, leftover } : { ...NONE } };
}

/** What a cleanup must still end, the latest first. No cleanup runs while a command is active. */
export function leftoversOf({ run, kept }: Holdings): Leftover[] {
  if (run.kind === "active") return [];
  return [run.kind === "unfinished" ? run.leftover : [], kept ?? []].flat();
}

export function holdsNothing({ run, kept }: Holdings): boolean {
  return run.kind === "none" && kept === undefined;
}

export function isCleanupFailing(state: Holdings): boolean {
  return leftoversOf(state).some(({ isCleanupDue }) => isCleanupDue);
}

/** Whether a failing cleanup can leave something behind. A hook that has nothing to undo cannot. */
function canHold(state: Holdings): boolean {
  return state.hasAcquired || state.hasHookMounts === true ||
    leftoversOf(state).some(({ kind = "hook-failed", isUnderWay }) =>
      kind !== "hook-failed" || isUnderWay
    );
}

export const UNFINISHED = "the cleanup has not finished";

/** Why this host cannot say that it has let go. */
export function whyHolding(state: Holdings): string | undefined {
  if (state.run.kind === "active") return UNFINISHED;
  return canHold(state) ? leftoversOf(state)[0]?.reason : undefined;
}

/** Whether the leftovers cancel a move. One for a defect ends an outage, and so accepts more. */
export function cancelsMove(state: Holdings, { isForDefect }: { isForDefect: boolean }): boolean {
  if (isForDefect) return isCleanupFailing(state) && canHold(state);
  return leftoversOf(state).length > 0 && canHold(state);
}

/** Whether another master takes over whatever this one holds, so that a disk must be freed by force. */
export function mustLeave({ term }: Holdings): boolean {
  return term.kind === "none" || term.kind !== "between" && term.isExpiring === true;
}

export function isReleaseUnderWay(state: Holdings): boolean {
  return leftoversOf(state).some(({ isUnderWay }) => isUnderWay);
}

/** Whether this leader must see its cleanup succeed before it gives up by itself. */
export function needsCleanup({ term }: Holdings): boolean {
  return "needsCleanup" in term && term.needsCleanup;
}

/** The failure of the cleanup because of which this leader must not give up by itself. */
export function unreleasedOf(state: Holdings): string | undefined {
  return needsCleanup(state) && cancelsMove(state, { isForDefect: true })
    ? leftoversOf(state)[0]!.reason
    : undefined;
}

/** Whether a failing cleanup holds up a move now, or has failed before the active run. */
export function blocksMove(state: Holdings): boolean {
  const { run } = state;
  if (run.kind === "active") {
    return needsCleanup(state) && run.keptReason !== undefined && canHold(state);
  }
  return unreleasedOf(state) !== undefined;
}

/** Whether the leftovers may pass to another run. Only the next start shows whether they do. */
export function expectsRestart({ term, run }: Holdings): boolean {
  const isRefused = run.kind === "unfinished" && run.isRefused;
  return term.kind === "between" || term.kind === "leading" && !isRefused;
}

/**
 * Whether the next run may start with what the cleanup could not release. `unless-healthy`: if the health check still
 * passes, the service runs outside the command, for example in a container. A cancelled move accepts any failure of
 * the hook, so that it does not end a service that worked, but it does not lift an earlier refusal.
 */
export function mayKeep(
  { term, run, hasFailedChecks }: Holdings,
  { isMoveCancelled }: { isMoveCancelled: boolean },
): "yes" | "no" | "unless-healthy" {
  if (
    run.kind !== "unfinished" || run.leftover.kind !== "hook-failed" || run.leftover.hasSurvivor
  ) return "no";
  if (term.kind !== "leading" && term.kind !== "between") return "no";
  // A check that had already failed cannot tell a container that has ended from one that hangs.
  if (hasFailedChecks && run.leftover.workload.afterStop?.argv) return "no";
  if (isMoveCancelled && !run.isRefused) return "yes";
  return run.leftover.hasHookExited ? "unless-healthy" : "no";
}
