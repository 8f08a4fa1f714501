import { OperationError } from "../errors.ts";
import { findDaemons, requireVerified } from "./discovery.ts";
import { type Instance, lockPidDirectory, updatePidFile } from "./pid_file.ts";
import { awaitExit, isSameProcess, sendSignal } from "./process_table.ts";
import { cleanUpAfter, cleanupError, KILL_TIMEOUT_MS } from "./remains.ts";
import { type DaemonSettings, logFileOf } from "./settings.ts";
import { logDuring, printStopWarnings } from "./stop_warnings.ts";

/** Stops all daemons in reverse order of their start, those with a name, or the one that was started last. */
export async function stopInstances(
  { isAll, name }: { isAll: boolean; name?: string },
  settings: DaemonSettings,
): Promise<void> {
  const { kind, host, output } = settings;
  using _lock = await lockPidDirectory(settings);
  const found = await findDaemons(settings);
  for (const pid of found.dead) {
    output.print(
      isAll
        ? `Skipping ${kind} daemon (pid: ${pid}), because it is not running anymore on ${host}.`
        : `No ${kind} daemon (pid: ${pid}) is running anymore on ${host}.`,
    );
  }
  const selected = found.running.toReversed()
    .filter((instance, index) => isAll || (name ? instance.name === name : index === 0));
  const failures: unknown[] = [];
  for (const instance of selected) {
    output.print(`Stopping ${kind} daemon (pid: ${instance.pid}) on host ${instance.host}.`);
    try {
      const isClean = await stopInstance(instance, settings);
      if (!isClean) failures.push(cleanupError(logFileOf(instance.name, settings), settings));
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
  if (isAll || selected.length === 0) requireVerified(found, settings);
  if (selected.length > 0) return;
  output.print(`No ${kind} daemon to stop on host ${host}.`);
  for (const other of found.others.filter((other) => other.kind === "separate")) {
    output.printError(
      `[WARN] A ${kind} daemon (pid: ${other.pid}) keeps running. To stop it, set ${other.variable}.`,
    );
  }
}

/** Stops a daemon if it is running, and removes it from its PID file. Needs the lock. Returns like `cleanUpAfter()`. */
export async function stopInstance(instance: Instance, settings: DaemonSettings): Promise<boolean> {
  const log = await logDuring(
    () => terminate(instance, settings),
    logFileOf(instance.name, settings),
  );
  printStopWarnings(log, settings);
  const isClean = await cleanUpAfter(instance, settings, log);
  await updatePidFile(
    instance.pidFile,
    (all) => all.filter((other) => !isSameProcess(other, instance)),
  );
  return isClean;
}

async function terminate(instance: Instance, settings: DaemonSettings): Promise<void> {
  const { kind, timeouts: { stopMs }, output } = settings;
  const failure = (reason: string) =>
    new OperationError(`Cannot stop the ${kind} daemon with pid ${instance.pid}: ${reason}.`);
  if (!await sendSignal(instance, "SIGTERM")) {
    throw failure("it belongs to another user. Run this command as that user or as root");
  }
  if (await awaitExit(instance, stopMs)) return;
  output.print(`Daemon ${kind} didn't stop within ${stopMs / 1000} seconds. Killing it.`);
  await sendSignal(instance, "SIGKILL");
  if (!await awaitExit(instance, KILL_TIMEOUT_MS)) {
    throw failure("it is still running after SIGKILL");
  }
}
