import { TimeLimit } from "../../base/async/time_limit.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Cleanup, HookCall } from "../command_options.ts";
import { cleanUpUnits, killUnits } from "../units/cleanup.ts";
import { isMount } from "../units/presence.ts";
import { runScript, type ScriptOptions } from "./script.ts";
import {
  afterStopOf,
  killWorkload,
  processesLeft,
  type Remains,
  type Suspicion,
  suspicionOf,
  type Workload,
} from "./workload.ts";

interface HookOptions extends Pick<ScriptOptions, "onSpawn" | "onExit" | "signal"> {
  /** The MASTERD_WORKLOAD_ID of its processes. */
  id: string;
  logger: Logger;
}

interface CleanUpOptions extends Pick<HookOptions, "logger" | "onSpawn"> {
  /** A guard makes the first attempt, and the lease has no time for a read that blocks. */
  isGuard?: boolean;
}

/** Runs a hook with the privileges of this process; returns the problem, with the end of its output, if it fails. */
export async function runHook(
  name: "before-start" | "after-stop",
  hook: HookCall,
  { logger, ...options }: HookOptions,
): Promise<string | undefined> {
  const error = await runScript(hook, {
    ...options,
    isPartOfCommand: name === "before-start",
    onLine: (line) => logger.info("hook output", { hook: name, line }),
  });
  if (error === undefined) logger.info("hook succeeded", { hook: name });
  else logger.error("hook failed", { hook: name, error });
  return error && `the ${name} hook failed: ${error}`;
}

/** Ends the units of a workload whose processes were killed, and runs its hook, if it has these. */
export async function runAfterStop(
  workload: Workload,
  options: CleanUpOptions,
): Promise<Remains | undefined> {
  const { afterStop } = workload;
  if (!afterStop?.units) return await runAfterStopHook(workload, options);
  const { units, argv, timeoutMs } = afterStop;
  const deadline = monotonicNow() + timeoutMs;
  using limit = new TimeLimit({
    ms: timeoutMs,
    reason: new Error("after-stop-timeout has passed"),
  });
  let remains = await cleanUpUnits(units, limit.signal);
  if (argv !== undefined) {
    const hook = { ...afterStop, timeoutMs: Math.max(1, Math.round(deadline - monotonicNow())) };
    const failed = await runAfterStopHook({ ...workload, afterStop: hook }, options);
    // The hook may have ended a container that kept a mount busy.
    remains = remains && await cleanUpUnits(units, limit.signal) || failed;
  }
  if (remains) options.logger.error("the cleanup of the units failed", { reason: remains.reason });
  return remains;
}

async function runAfterStopHook(
  { id, cgroup, afterStop }: Workload,
  { logger, onSpawn, isGuard }: CleanUpOptions,
): Promise<Remains | undefined> {
  if (afterStop?.argv === undefined) return undefined;
  const hook = { ...afterStop, argv: afterStop.argv };
  const attempts = afterStopOf({ id });
  // An attempt that continues could later undo the work of the next before-start hook.
  const killAttempts = (isSuspect?: Suspicion) =>
    killWorkload(attempts, { isSuspect }).catch((error) =>
      logger.warn("cannot kill a hook", { error })
    );
  await killAttempts(isGuard ? () => false : suspicionOf({ id, cgroup }));
  let hasHookExited = false;
  const onExit = () => hasHookExited = true;
  const reason = await runHook("after-stop", hook, { ...attempts, logger, onSpawn, onExit });
  if (reason === undefined) return undefined;
  await killAttempts();
  return { kind: "hook-failed", reason, hasHookExited };
}

/** Kills the processes of a workload and runs its hook; never rejects. `left` is undefined if the search failed. */
export async function cleanUpWorkload(
  workload: Workload,
  { logger, kill, afterStop = runAfterStop, ...options }: CleanUpOptions & {
    kill: () => Promise<{ left: number }>;
    afterStop?: typeof runAfterStop;
  },
): Promise<{ left: number | undefined; remains?: Remains; hasHookFailed?: true }> {
  const killAll = () =>
    kill().then(({ left }) => left, (error) => {
      logger.error("cannot search for processes of the command", { error });
      return undefined;
    });
  // Before the search, which takes time. The cleanup below repeats this, and reports a failure.
  if (workload.afterStop?.units) {
    await Promise.try(killUnits, workload.afterStop.units).catch(() => {});
  }
  let left = await killAll();
  // Also if processes survive, because the hook may have the means to stop them.
  const failed = await afterStop(workload, { logger, ...options });
  if (left !== 0 && workload.afterStop) left = await killAll();
  const remains = processesLeft(left) ?? failed;
  if (failed) return { left, remains, hasHookFailed: true };
  if (remains !== undefined || workload.untracked === undefined) return { left, remains };
  const reason = `the guard of the command is dead, and ${workload.untracked}`;
  return { left, remains: { kind: "untracked", reason } };
}

/** Whether a cleanup has a part that no guard can enforce. */
export function needsMoreThanKill({ argv, units = [] }: Partial<Cleanup> = {}): boolean {
  return argv !== undefined || units.some(isMount);
}

/**
 * Gives the workload of a dead daemon the hook of the current configuration, in which the operator may have corrected
 * or removed it. The units to end remain those that were started.
 */
export function withCurrentHook(workload: Workload, current: Cleanup | undefined): Workload {
  const { units, timeoutMs = 0, environment = {} } = workload.afterStop ?? {};
  if (!units && !current?.argv) return { ...workload, afterStop: undefined };
  return { ...workload, afterStop: { timeoutMs, ...current, units, environment, cwd: Deno.cwd() } };
}
