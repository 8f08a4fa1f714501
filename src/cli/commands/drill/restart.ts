import { join } from "node:path";
import { withLimit } from "../../../base/async/abortable.ts";
import type { DrilledLeader } from "./rounds.ts";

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
    const { code } = await new Deno.Command(script, {
      args: ["start", host, String(port), ...args],
      stdin: "null",
      stdout: "null",
      signal,
    }).spawn().status;
    if (code !== 0) onFailure(`${script} exited with code ${code}`);
  };
  try {
    await withLimit(run, { act: script, timeoutMs: TIMEOUT_MS });
  } catch (error) {
    onFailure(`Cannot restart ${host}:${port}: ${(error as Error).message}`);
  }
}

/** Whether the scripts started this process: then a PID file of a master contains it. */
async function isInPidFile(pid: number, pidDir: string): Promise<boolean> {
  try {
    for await (const { name, isFile } of Deno.readDir(pidDir)) {
      if (!isFile || !name.endsWith("-standalonesession.pid")) continue;
      const lines = (await Deno.readTextFile(join(pidDir, name))).split("\n");
      if (lines.some((line) => line.startsWith(`${pid}\t`))) return true;
    }
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return false;
}
