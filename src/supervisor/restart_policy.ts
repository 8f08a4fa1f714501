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
  | { kind: "ended"; ranMs: number }
  | { kind: "not-started"; isPermanent: boolean }
  /** Its deadline passed, which is not a failure of the command. */
  | { kind: "out-of-time" };

export type RestartDecision =
  | { kind: "restart"; pauseMs: number; quickEnds: number }
  | { kind: "give-up"; reason: "crash-loop" | "cannot-start" };

/**
 * Decides whether to restart the command after a run, with `quickEnds` consecutive quick exits before it. The
 * exit code does not matter, because a command is expected to keep running.
 */
export function nextRestart(
  quickEnds: number,
  outcome: RunOutcome,
  options: RestartOptions,
): RestartDecision {
  switch (outcome.kind) {
    case "out-of-time":
      return { kind: "restart", pauseMs: options.initialDelayMs, quickEnds };
    case "not-started":
      return afterNotStarted(quickEnds + 1, outcome.isPermanent, options);
    case "ended":
      return afterEnd(outcome.ranMs >= options.stableAfterMs ? 0 : quickEnds + 1, options);
  }
}

function afterNotStarted(
  quickEnds: number,
  isPermanent: boolean,
  options: RestartOptions,
): RestartDecision {
  const isHopeless = isPermanent && options.attempts !== Infinity;
  if (isHopeless || quickEnds >= options.attempts) {
    return { kind: "give-up", reason: "cannot-start" };
  }
  return restartAfter(quickEnds, options);
}

function afterEnd(quickEnds: number, options: RestartOptions): RestartDecision {
  if (quickEnds >= options.attempts) return { kind: "give-up", reason: "crash-loop" };
  return restartAfter(quickEnds, options);
}

function restartAfter(quickEnds: number, options: RestartOptions): RestartDecision {
  const { initialDelayMs, maxDelayMs } = options;
  const pauseMs = Math.min(initialDelayMs * 2 ** Math.max(quickEnds - 1, 0), maxDelayMs);
  return { kind: "restart", pauseMs, quickEnds };
}
