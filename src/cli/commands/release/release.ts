import { resolve } from "node:path";
import {
  type ReleaseOutcome,
  releaseSession,
} from "../../../supervisor/release/release_session.ts";
import { createLogger, describeError } from "../../../base/log/logger.ts";
import { isWorkloadId, killWorkload } from "../../../supervisor/workload/workload.ts";
import type { CommandContext } from "../../command_context.ts";
import {
  EXIT_OK,
  EXIT_PROCESSES_LEFT,
  EXIT_STILL_HELD,
  EXIT_UNREACHABLE,
  EXIT_UNUSABLE_FILE,
} from "../../exit_code.ts";
import { UsageError } from "../../errors.ts";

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
  const outcome = await releaseSession(resolve(context.workingDirectory, file), {
    logger: createLogger("release"),
    signal: new AbortController().signal,
  });
  const message = messageOf(outcome);
  const json = () => JSON.stringify({ outcome: outcome.kind, message });
  context.print(options.flag("json") ? json() : `${outcome.kind}: ${message}`);
  return exitCodeOf(outcome);
}

function messageOf(outcome: ReleaseOutcome): string {
  switch (outcome.kind) {
    case "released":
      return "the session is closed";
    case "already-over":
      return "the session had already ended, or was never started";
    case "no-file":
      return "there is no session file: the daemon was shut down, or its session was already closed";
    case "still-held":
      return "the daemon is running and holds the lock on the session file; nothing was changed";
    case "processes-left":
    case "hook-failed":
    case "untracked":
      return `the session was not closed, because the command may still be running: ${outcome.reason}`;
    case "address-left":
      return `the virtual IP address cannot be removed; it will expire, and then the session: ${
        describeError(outcome.error)
      }`;
    case "unreachable":
      return `the session cannot be closed and will expire: ${describeError(outcome.error)}`;
    case "unusable":
      return `the session file cannot be used: ${outcome.reason}`;
  }
}

function exitCodeOf(outcome: ReleaseOutcome): number {
  switch (outcome.kind) {
    case "released":
    case "already-over":
    case "no-file":
      return EXIT_OK;
    case "still-held":
      return EXIT_STILL_HELD;
    case "processes-left":
    case "hook-failed":
    case "untracked":
    case "address-left":
      return EXIT_PROCESSES_LEFT;
    case "unreachable":
      return EXIT_UNREACHABLE;
    case "unusable":
      return EXIT_UNUSABLE_FILE;
  }
}
