import { rm } from "node:fs/promises";
import { abandonAfter } from "../../base/async/abortable.ts";
import { filesIn, type Instance } from "./pid_file.ts";
import { awaitExit, sendSignal } from "./process_table.ts";
import { type DaemonSettings, instanceFile, logFileOf } from "./settings.ts";
import { ignoreMissing } from "../../os/files.ts";
import { readReloadFile, reloadFile } from "../../reload/reload_file.ts";

export const KILL_TIMEOUT_MS = 5000;

/** Removes what remains of a daemon that is not running: its watch, its session and its files. */
export async function cleanUpAfter(
  instance: Instance,
  settings: DaemonSettings,
): Promise<void> {
  const { watch } = instance;
  if (watch && !await awaitExit(watch, settings.timeouts.releaseMs)) {
    await sendSignal(watch, "SIGKILL");
    await awaitExit(watch, KILL_TIMEOUT_MS);
  }
  // The watch may have been killed together with its daemon.
  await releaseSession(instance, settings);
  await removeFilesOf(instance, settings);
}

/** Removes the files of a daemon that is not running, except for its session file. */
export async function removeFilesOf(
  instance: Pick<Instance, "name" | "pidFile"> & Partial<Instance>,
  settings: DaemonSettings,
): Promise<void> {
  if (instance.pid !== undefined) {
    const path = reloadFile(settings.pidDir, instance.pid);
    // After a reboot, another daemon can have this PID.
    if ((await readReloadFile(path))?.startTime === instance.startTime) {
      await rm(path, { force: true });
    }
  }
  // Includes the temporary file that is renamed to the ready file.
  for (const file of await filesIn(settings.pidDir)) {
    if (file.startsWith(instanceFile(instance, "ready"))) await rm(file, { force: true });
  }
}

/** Lets a standby take over before the session timeout. `masterd release` has no effect on a running master. */
async function releaseSession(
  instance: Pick<Instance, "name" | "pidFile">,
  settings: DaemonSettings,
): Promise<void> {
  const { kind, program, timeouts, output } = settings;
  const file = instanceFile(instance, "session");
  if (!await Deno.lstat(file).catch(ignoreMissing)) return;
  const logFile = logFileOf(instance.name, settings);
  const release = (signal: AbortSignal) =>
    new Deno.Command("sh", {
      args: ["-c", 'exec "$0" release --session-file "$1" 2>>"$2"', program, file, logFile],
      stdin: "null",
      stdout: "null",
      signal,
    }).spawn().status;
  const limit = { act: "Releasing", timeoutMs: timeouts.releaseMs };
  if (await abandonAfter(release, limit).then(({ success }) => success, () => false)) return;
  output.printError(
    `[WARN] The session of ${kind} daemon ${instance.name} is not released: see ${logFile}`,
  );
}
