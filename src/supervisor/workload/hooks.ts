import { abortAfter } from "../../base/async/time_limit.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import type { Cleanup, HookCall } from "../command_options.ts";
import { HostResource } from "../drbd/resource.ts";
import { cleanUpUnits, killUnits } from "../units/cleanup.ts";
import { HostUnits } from "../units/host_units.ts";
import { announceStops } from "../units/ocf/stop_times.ts";
import type { UnitSystem } from "../units/system.ts";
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
  /** The leader cannot stay, so a listed disk may be freed by force. */
  isForced?: boolean;
  unitSystem?: UnitSystem;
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
  const { units, argv, drbd, timeoutMs, sparesDiskUsers } = afterStop;
  const deadline = monotonicNow() + timeoutMs;
  const leftMs = (): number => Math.max(1, Math.round(deadline - monotonicNow()));
  const endUnits = (hasHook: boolean): Promise<Remains | undefined> => {
    const host = new HostUnits(units, options.unitSystem);
    announceStops(host, { timeoutMs: leftMs(), hasLaterStep: hasHook || drbd !== undefined });
    return cleanUpUnits(host, {
      timeoutMs: leftMs(),
      isForced: options.isForced && !sparesDiskUsers,
      hasHook,
      logger: options.logger,
    });
  };
  let remains = await endUnits(argv !== undefined);
  let failed: Remains | undefined;
  if (argv !== undefined) {
    failed = await runAfterStopHook({
      ...workload,
      afterStop: { ...afterStop, timeoutMs: leftMs() },
    }, options);
    // The hook may have ended a container that kept a mount busy.
    if (remains && monotonicNow() < deadline) remains = await endUnits(false);
    if (failed?.hasSurvivor) return failed;
  }
  if (drbd !== undefined) remains ??= await demote(drbd, leftMs());
  if (remains) options.logger.error("the cleanup of the units failed", { reason: remains.reason });
  return remains ?? failed;
}

function demote(resource: string, ms: number): Promise<Remains | undefined> {
  return abortAfter({ ms }, (signal) => new HostResource(resource).demote(signal)).then(
    () => undefined,
    (error) => ({ kind: "hook-failed", reason: describeError(error), isUnderWay: true }),
  );
}

async function runAfterStopHook(
  { id, cgroup, afterStop }: Workload,
  { logger, onSpawn, isGuard }: CleanUpOptions,
): Promise<Remains | undefined> {
  if (afterStop?.argv === undefined) return undefined;
  const hook = { ...afterStop, argv: afterStop.argv };
  const attempts = afterStopOf({ id });
  // An attempt that continues could later undo the work of the next before-start hook.
  const survivesKill = (isSuspect?: Suspicion): Promise<boolean | void> =>
    killWorkload(attempts, { isSuspect }).then(
      ({ killed, left }) => killed > 0 && left > 0,
      (error) => logger.warn("cannot kill a hook", { error }),
    );
  const surviving = { kind: "hook-failed", isUnderWay: true, hasSurvivor: true } as const;
  // umount removes the mount point before it writes the data, so another attempt would find nothing to do.
  if (await survivesKill(isGuard ? () => false : suspicionOf({ id, cgroup }))) {
    return {
      ...surviving,
      reason: "an earlier attempt of the after-stop hook still waits in the kernel",
    };
  }
  let hasHookExited = false;
  const onExit = () => hasHookExited = true;
  const reason = await runHook("after-stop", hook, { ...attempts, logger, onSpawn, onExit });
  if (reason === undefined) return undefined;
  return await survivesKill()
    ? { ...surviving, reason }
    : { kind: "hook-failed", reason, hasHookExited };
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
  const { units, timeoutMs = 0, argv, drbd } = workload.afterStop ?? {};
  if (units) {
    await Promise.try(() => {
      const host = new HostUnits(units, options.unitSystem);
      announceStops(host, { timeoutMs, hasLaterStep: (argv ?? drbd) !== undefined });
      killUnits(host);
    }).catch(() => {});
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
export function needsMoreThanKill({ argv, units, drbd }: Partial<Cleanup> = {}): boolean {
  const members = units ? new HostUnits(units).members : [];
  return (argv ?? drbd) !== undefined ||
    members.some(({ kind }) => kind === "mount" || kind === "resource");
}

/**
 * Gives the workload of a dead daemon the hook of the current configuration, in which the operator may have corrected
 * or removed it. The units and the DRBD resource remain those that were started.
 */
export function withCurrentHook(workload: Workload, current: Cleanup | undefined): Workload {
  const { units, drbd, timeoutMs = 0, environment = {} } = workload.afterStop ?? {};
  if (!units && !current?.argv) return { ...workload, afterStop: undefined };
  const afterStop = { timeoutMs, ...current, units, environment, cwd: Deno.cwd() };
  return { ...workload, afterStop: drbd ?? current?.drbd ? { ...afterStop, drbd } : afterStop };
}
