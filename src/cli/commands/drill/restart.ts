import { join } from "node:path";
import { abandonAfter } from "../../../base/async/abortable.ts";
import type { DrilledLeader } from "./rounds.ts";
import { filesIn } from "../../../hosts/daemons/pid_file.ts";
import { ignoreMissing } from "../../../os/files.ts";

export interface RestartOptions {
  /** The directory that contains `bin`. */
  programDir: string;
  pidDir: string;
  /** The options `-D` and `-z` of the drill. */
  args: readonly string[];
  onFailure: (message: string) => void;
}

const TIMEOUT_MS = 60_000;

/** Restarts a killed master if the scripts had started it. Otherwise its service manager restarts it. */
export async function restartByScript(
  { pid, host, port }: DrilledLeader,
  { programDir, pidDir, args, onFailure }: RestartOptions,
): Promise<void> {
  if (!await isInPidFile(pid, pidDir)) return;
  const script = join(programDir, "bin", "jobmanager.sh");
  const run = async (signal: AbortSignal) => {
    // deno-lint-ignore masterd/run-tool -- the new daemon inherits directory and environment
    const { code } = await new Deno.Command(script, {
      args: ["start", host, String(port), ...args],
      stdin: "null",
      stdout: "null",
      signal,
    }).spawn().status;
    if (code !== 0) onFailure(`${script} exited with code ${code}`);
  };
  try {
    await abandonAfter(run, { act: script, timeoutMs: TIMEOUT_MS });
  } catch (error) {
    onFailure(`Cannot restart ${host}:${port}: ${(error as Error).message}`);
  }
}

/** Whether the scripts started this process: then a PID file of a master contains it. */
async function isInPidFile(pid: number, pidDir: string): Promise<boolean> {
  for (const file of await filesIn(pidDir)) {
    if (!file.endsWith("-standalonesession.pid")) continue;
    const text = await Deno.readTextFile(file).catch(ignoreMissing);
    if (text?.split("\n").some((line) => line.startsWith(`${pid}\t`))) return true;
  }
  return false;
}
