import type { EndCause } from "./guard/guard_protocol.ts";

/** How a command that had started ended. */
export interface CommandEnd {
  /** The cause from the guard, or the failure of the guard after which the daemon killed the command. */
  cause: EndCause | "guard-died" | "guard-frozen";
  code: number | null;
  signal: string | null;
  /** The number of processes that survived SIGKILL. */
  leftovers: number;
  /** False if some of its processes are, or may be, alive, or if the after-stop hook failed. */
  isGone: boolean;
  /** It did not stop in time, and got SIGKILL. */
  wasKilled?: boolean;
  /** What went wrong, where the exit code does not show it. */
  error?: string;
}

/** Logged with `wasKilled`. The stop scripts look for it, because the daemon has exited when they learn of the end. */
export const KILLED_MESSAGE = "the command did not stop in time and was killed";
/** The stop scripts look for this, too. */
export const CLEANUP_DUE_MESSAGE =
  "the after-stop hook has not succeeded; the next start repeats it";

/** A command that did not start. */
export interface StartFailure {
  cause: "not-started";
  error: string;
  /** False if some of its processes may be running. */
  isGone: boolean;
}

/** How a run of the command ended, whether or not it had started. */
export type RunEnd = CommandEnd | StartFailure;

/** Why a command did not start: the command itself, its guard, or a deadline that had already passed. */
export type StartProblem = "command" | "guard" | "deadline";

/** The command was not started; none of its processes run unless `isGone` is false. */
export class CommandStartError extends Error {
  override readonly name = "CommandStartError";
  readonly problem: StartProblem;
  /** True if a retry cannot help: the program does not exist or is not executable. */
  readonly isPermanent: boolean;
  readonly isGone: boolean;

  constructor(
    message: string,
    what: { problem: StartProblem; isPermanent?: boolean; isGone?: boolean; cause?: unknown },
  ) {
    super(message, { cause: what.cause });
    this.problem = what.problem;
    this.isPermanent = what.isPermanent ?? false;
    this.isGone = what.isGone ?? true;
  }
}

/** Why a master lets another one run the command, if one can. */
export type GiveUpReason = "crash-loop" | "cannot-start" | "not-ready" | "unhealthy";

/** The runs before the current one. */
export interface PastRuns {
  /** Since this leadership began. */
  restarts: number;
  lastEnd: RunEnd | undefined;
  /** Why the master would give up if another could lead; absent once the command is ready again. */
  reason?: GiveUpReason;
  /** Why the last check has failed, with the output of an `exec:` check; absent once the command is ready again. */
  checkError?: string;
}

/** The state of a command, as the HTTP API shows it. */
export type CommandState =
  | { kind: "idle" }
  | { kind: "starting" } & PastRuns
  | {
    kind: "running";
    pid: number;
    /** Wall clock time, for display only. */
    startedAt: string;
    isReady: boolean;
    /** The limit of this start, once half of it has passed. */
    readyTimeoutMs?: number;
  } & PastRuns
  /** A hot standby that waits for its activation. */
  | { kind: "standby"; pid: number } & PastRuns
  /** `unhealthyMs`: the time since it last passed a check, if it is stopped for failing them. */
  | { kind: "stopping"; pid: number; unhealthyMs?: number } & Partial<PastRuns>
  /** `hasRestartFailed`: with a `reason`, a restart has not helped, or a start has used up its timeout. */
  | { kind: "waiting"; pauseMs: number; lastEnd: RunEnd; hasRestartFailed?: true } & PastRuns
  | { kind: "cooling-down"; coolDownMs: number; reason: GiveUpReason; lastEnd: RunEnd }
    & Pick<PastRuns, "checkError">;
