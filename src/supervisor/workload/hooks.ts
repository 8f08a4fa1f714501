import { abandonAfter } from "../../base/async/abortable.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { trySignal } from "../../os/processes.ts";
import type { HookCall } from "../command_options.ts";
import { killWorkload, processesLeft, type Remains, type Workload } from "./workload.ts";

/** The output goes to the log of the daemon. The standard output of a guard carries its reports. */
const HOOK_SCRIPT = 'unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID; exec "$@" >&2';

interface HookOptions {
  /** The MASTERD_WORKLOAD_ID of its processes. */
  id: string;
  onSpawn?: (pid: number) => void;
  logger: Logger;
  signal?: AbortSignal;
}

/** Runs a hook with the privileges of this process; returns the problem if it fails. */
export async function runHook(
  name: "before-start" | "after-stop",
  hook: HookCall,
  options: HookOptions,
): Promise<string | undefined> {
  try {
    const { code, signal } = await statusOf(hook, options);
    if (signal !== null) throw new Error(`it was killed by ${signal}`);
    if (code !== 0) throw new Error(`its exit code is ${code}`);
    options.logger.info("hook succeeded", { hook: name });
  } catch (error) {
    options.logger.error("hook failed", { hook: name, error: error as Error });
    return `the ${name} hook failed: ${describeError(error)}`;
  }
}

/** Runs the hook of a workload whose processes were killed, if it has one. */
async function runAfterStop(
  { id, afterStop }: Workload,
  { logger, onSpawn }: Pick<HookOptions, "logger" | "onSpawn">,
): Promise<Remains | undefined> {
  if (afterStop === undefined) return undefined;
  const attempts = { id: `${id}-after-stop` };
  // An attempt that continues could later undo the work of the next before-start hook.
  const killAttempts = () =>
    killWorkload(attempts).catch((error) => logger.warn("cannot kill a hook", { error }));
  await killAttempts();
  const reason = await runHook("after-stop", afterStop, { ...attempts, logger, onSpawn });
  if (reason === undefined) return undefined;
  await killAttempts();
  return { kind: "hook-failed", reason };
}

/** Kills the processes of a workload and runs its hook; never rejects. `left` is undefined if the search failed. */
export async function cleanUpWorkload(
  workload: Workload,
  { logger, onSpawn, kill }: Pick<HookOptions, "logger" | "onSpawn"> & {
    kill: () => Promise<{ left: number }>;
  },
): Promise<{ left: number | undefined; remains?: Remains }> {
  const killAll = () =>
    kill().then(({ left }) => left, (error) => {
      logger.error("cannot search for processes of the command", { error });
      return undefined;
    });
  let left = await killAll();
  // Also if processes survive, because the hook may have the means to stop them.
  const failed = await runAfterStop(workload, { logger, onSpawn });
  if (left !== 0 && workload.afterStop) left = await killAll();
  const remains = processesLeft(left) ?? failed;
  if (remains !== undefined || workload.untracked === undefined) return { left, remains };
  const reason = `the guard of the command is dead, and ${workload.untracked}`;
  return { left, remains: { kind: "untracked", reason } };
}

async function statusOf(
  { argv, environment, cwd, timeoutMs }: HookCall,
  { id, onSpawn, signal }: HookOptions,
): Promise<Deno.CommandStatus> {
  signal?.throwIfAborted();
  const child = new Deno.Command("sh", {
    args: ["-c", HOOK_SCRIPT, "masterd-hook", ...argv],
    env: { ...environment, MASTERD_WORKLOAD_ID: id },
    cwd,
    detached: true,
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn();
  onSpawn?.(child.pid);
  try {
    return await abandonAfter(() => child.status, { act: "it", timeoutMs, signal });
  } catch (error) {
    trySignal(-child.pid, "SIGKILL");
    throw error;
  }
}
