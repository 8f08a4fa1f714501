import type { GiveUpReason } from "./command_state.ts";

/** Determines when a command is restarted after its exit, and when the master gives up. */
export interface RestartOptions {
  /** The delay after the first exit. */
  initialDelayMs: number;
  /** The delay doubles up to this value. */
  maxDelayMs: number;
  /** The master gives up after this many consecutive quick exits; never with Infinity. */
  attempts: number;
  /** The exit of a command that ran for at least this time does not count as quick. */
  stableAfterMs: number;
}

/** The end of a run, with the data for the decision. */
export type RunOutcome =
  | { kind: "ended" | "unhealthy"; ranMs: number }
  /** It was never stable, however long it ran. */
  | { kind: "not-ready" }
  | { kind: "not-started"; isPermanent: boolean };

export interface RestartDecision {
  pauseMs: number;
  quickEnds: number;
  /** Why another master should run the command, if one can. */
  reason?: GiveUpReason;
}

/**
 * Decides when to restart the command after a run, with `quickEnds` consecutive quick exits before it. The
 * exit code does not matter, because a command is expected to keep running. A stop at the deadline counts, too: on a
 * slow link to ZooKeeper, a leader can keep its lease and still have to stop its command every few seconds.
 */
export function nextRestart(
  quickEnds: number,
  outcome: RunOutcome,
  options: RestartOptions,
): RestartDecision {
  const { initialDelayMs, maxDelayMs, stableAfterMs } = options;
  const count = "ranMs" in outcome && outcome.ranMs >= stableAfterMs ? 0 : quickEnds + 1;
  const pauseMs = Math.min(initialDelayMs * 2 ** Math.max(count - 1, 0), maxDelayMs);
  const reason = reasonToGiveUp(count, outcome, options);
  return { pauseMs, quickEnds: count, ...(reason && { reason }) };
}

function reasonToGiveUp(
  quickEnds: number,
  outcome: RunOutcome,
  { attempts }: RestartOptions,
): GiveUpReason | undefined {
  if (attempts === Infinity) return undefined;
  switch (outcome.kind) {
    case "ended":
      return quickEnds >= attempts ? "crash-loop" : undefined;
    case "not-started":
      return outcome.isPermanent || quickEnds >= attempts ? "cannot-start" : undefined;
    default:
      return outcome.kind;
  }
}
