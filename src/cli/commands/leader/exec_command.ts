import { abandonAfter } from "../../../base/async/abortable.ts";
import { LatestValue } from "../../../base/async/latest_value.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { signalChild } from "../../../os/processes.ts";
import { shellSettings } from "../../../os/shell_settings.ts";
import { LocalFileError } from "../../errors.ts";
import { leaderEnvironment } from "./leader_text.ts";

export interface ExecOptions {
  /** Program and arguments; no shell. */
  argv: readonly string[];
  /** Timeout of one run. */
  timeoutMs: number;
  /** Called for each run that fails. */
  onFailure: (message: string) => void;
}

/** The time to exit after SIGTERM, before SIGKILL is sent. */
const STOP_GRACE_MS = 5000;

interface Change {
  leader: LeaderInformation | undefined;
}

/** Runs a command for each change of the leader, one run at a time. Several changes during a run cause only one run. */
export class ExecCommand {
  readonly #options: ExecOptions;
  readonly #latest = new LatestValue<Change | undefined>(undefined);

  constructor(options: ExecOptions) {
    this.#options = options;
  }

  changed(leader: LeaderInformation | undefined): void {
    this.#latest.set({ leader });
  }

  /**
   * Runs until the signal aborts. Then stops the current run of the command.
   * @throws {LocalFileError} if the program cannot be started
   */
  async run(signal: AbortSignal): Promise<void> {
    for await (const change of this.#latest.changes({ signal })) {
      if (change !== undefined) await this.#runOnce(change, signal);
    }
  }

  async #runOnce({ leader }: Change, signal: AbortSignal): Promise<void> {
    const { argv, timeoutMs, onFailure } = this.#options;
    const child = start(argv, leaderEnvironment(leader));
    try {
      const act = `${argv[0]} for ${leader?.address ?? "no leader"}`;
      const { code } = await abandonAfter(() => child.status, { act, timeoutMs, signal });
      if (code !== 0) onFailure(`${argv[0]} exited with code ${code}`);
    } catch (error) {
      await stop(child);
      if (!signal.aborted) onFailure(`${(error as Error).message} and was stopped`);
    }
  }
}

function start([program, ...args]: readonly string[], env: Record<string, string>) {
  try {
    // deno-lint-ignore masterd/run-tool -- the user's command keeps directory and terminal
    return new Deno.Command(program!, { args, env: { ...shellSettings(), ...env }, stdin: "null" })
      .spawn();
  } catch (cause) {
    throw new LocalFileError(`Cannot start ${program}: ${(cause as Error).message}`, { cause });
  }
}

async function stop(child: Deno.ChildProcess): Promise<void> {
  signalChild(child, "SIGTERM");
  if (await exitsWithin(child, STOP_GRACE_MS)) return;
  signalChild(child, "SIGKILL");
  // A process that hangs in a system call does not exit even after SIGKILL.
  await exitsWithin(child, STOP_GRACE_MS);
}

function exitsWithin(child: Deno.ChildProcess, timeoutMs: number): Promise<boolean> {
  return abandonAfter(() => child.status, { act: "Exiting", timeoutMs }).then(
    () => true,
    () => false,
  );
}
