import { resolve } from "node:path";
import { endGuardScope } from "../../../supervisor/release/guard_scope.ts";
import {
  BEFORE_STOP_POST_MS,
  prepareRelease,
  type ReleaseOutcome,
  releaseSession,
} from "../../../supervisor/release/release_session.ts";
import { DaemonLog } from "../../../os/log/daemon_log.ts";
import { createLogger, describeError, type Logger } from "../../../base/log/logger.ts";
import { isWorkloadId, killWorkload } from "../../../supervisor/workload/workload.ts";
import type { CommandContext } from "../../command_context.ts";
import {
  EXIT_OK,
  EXIT_PROCESSES_LEFT,
  EXIT_STILL_HELD,
  EXIT_UNREACHABLE,
  EXIT_UNUSABLE_FILE,
} from "../../../base/exit_codes.ts";
import { UsageError } from "../../errors.ts";

/**
 * systemd restarts a daemon only after this command, and a leader in failsafe mode needs the promises of the new one
 * within about 2 s. If ZooKeeper needs longer than this, the new daemon closes the session.
 */
const BEFORE_RESTART_MS = 300;
/**
 * Nobody needs the promises of a dead leader, but its failover would wait for that restart. The service is already gone
 * when this time begins, so it need not fit into the lease.
 */
const BEFORE_LEADER_RESTART_MS = 2000;

/** Closes the session of a dead daemon and prints the result in one line. */
export async function release(context: CommandContext): Promise<number> {
  const { options } = context;
  const file = options.text("session-file");
  const id = options.text("workload");
  if (id !== undefined) {
    if (!isWorkloadId(id)) throw new UsageError("--workload needs a value of MASTERD_WORKLOAD_ID");
    const { left } = await killWorkload({ id });
    if (file === undefined) return left === 0 ? EXIT_OK : EXIT_PROCESSES_LEFT;
  }
  if (file === undefined) throw new UsageError("--session-file FILE is missing");
  // A blocked standard error must not delay the failover.
  await using log = new DaemonLog();
  const logger = createLogger("release", { write: log.write });
  const path = resolve(context.workingDirectory, file);
  const { signal } = new AbortController();
  // Only ExecStopPost= has this variable, so the daemon is dead.
  if (context.environment.SERVICE_RESULT) await endGuardScope(signal);
  const outcome = options.flag("wait")
    ? await releaseAtExit(path, logger)
    : await releaseSession(path, {
      logger,
      signal,
      ...delaysRestart(context) &&
        { closeLimitMs: BEFORE_RESTART_MS, leaderCloseLimitMs: BEFORE_LEADER_RESTART_MS },
    });
  await log.flush();
  const [code, message] = resultOf(outcome);
  const json = () => JSON.stringify({ outcome: outcome.kind, message });
  context.print(options.flag("json") ? json() : `${outcome.kind}: ${message}`);
  return code;
}

/** systemd kills the guard together with the daemon, and ExecStopPost= has yet to start. This process is ready. */
async function releaseAtExit(path: string, logger: Logger): Promise<ReleaseOutcome> {
  const finished = new AbortController();
  const { signal } = finished;
  const preparing = prepareRelease(path, signal);
  try {
    const limits = { lockLimitMs: Infinity, closeLimitMs: BEFORE_STOP_POST_MS };
    return await releaseSession(path, { ...limits, isOutsideUnit: true, logger, signal });
  } finally {
    finished.abort();
    await preparing;
  }
}

/** Whether this is ExecStopPost= of one of masterd's units after a crash. No restart follows a stop that timed out. */
function delaysRestart({ environment: { MASTERD_UNIT, SERVICE_RESULT } }: CommandContext): boolean {
  return Boolean(MASTERD_UNIT && SERVICE_RESULT) && SERVICE_RESULT !== "timeout";
}

function resultOf(outcome: ReleaseOutcome): [exitCode: number, message: string] {
  switch (outcome.kind) {
    case "released":
      return [EXIT_OK, "the session is closed"];
    case "already-over":
      return [EXIT_OK, "the session had already ended, or was never started"];
    case "no-file": {
      const reason = "the daemon was shut down, or its session was already closed";
      return [EXIT_OK, `there is no session file: ${reason}`];
    }
    case "still-held": {
      const fact = "the daemon is running and holds the lock on the session file";
      return [EXIT_STILL_HELD, `${fact}; nothing was changed`];
    }
    case "left-to-unit":
      return [EXIT_STILL_HELD, `the daemon's unit does the release, because ${outcome.reason}`];
    case "processes-left":
    case "hook-failed":
    case "untracked": {
      const fact = "the session was not closed, because the command may still be running";
      return [EXIT_PROCESSES_LEFT, `${fact}: ${outcome.reason}`];
    }
    case "address-left": {
      const fact = "the virtual IP address cannot be removed; it will expire, and then the session";
      return [EXIT_PROCESSES_LEFT, `${fact}: ${describeError(outcome.error)}`];
    }
    case "unreachable": {
      const fact = "the session cannot be closed and will expire";
      return [EXIT_UNREACHABLE, `${fact}: ${describeError(outcome.error)}`];
    }
    case "unusable":
      return [EXIT_UNUSABLE_FILE, `the session file cannot be used: ${outcome.reason}`];
  }
}
