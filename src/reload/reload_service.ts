import { readdir, rm } from "node:fs/promises";
import { abortable } from "../base/async/abortable.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { asError, describeError, type Logger } from "../base/log/logger.ts";
import { replaceInBackground } from "../os/background_file.ts";
import { FileUpdates } from "../os/file_updates.ts";
import { readStartTime } from "../os/processes.ts";
import type { LiveConfiguration } from "./live_configuration.ts";
import {
  pidOfReloadFile,
  readReloadFile,
  reloadFile,
  type ReloadRecord,
  type ReloadResult,
} from "./reload_file.ts";

/** Reloads whenever the number of requests grows, until the signal aborts. Requests during a reload cause one more. */
export async function serveReloads(
  live: LiveConfiguration,
  { requests, logger }: { requests: LatestValue<number>; logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const { confDir, env: { pidDir } } = live.applied.value.configuration;
  const { pid } = Deno;
  const daemon = { role: live.origin.role, pid, startTime: readStartTime(pid), confDir };
  const path = reloadFile(pidDir, pid);
  const updates = new FileUpdates(path);
  const write = (progress: Pick<ReloadRecord, "serial" | "result">) =>
    updates.run(() =>
      replaceInBackground(path, JSON.stringify({ ...daemon, ...progress }), { mode: 0o600 })
    ).catch((error) =>
      logger.warn("masterd reload cannot find this daemon; SIGHUP works", { error: asError(error) })
    );
  for await (const serial of requests.changes({ signal })) {
    await write({ serial });
    if (serial > 0) await write({ serial, result: await reload(live, { logger, signal }) });
    else {await abortable(removeStaleFiles(pidDir), signal).catch((error) =>
        logger.debug("cannot remove stale reload files", { error: asError(error) })
      );}
  }
  // Readers ignore a file that remains.
  await updates.run(() => rm(path)).catch(() => {});
}

async function reload(
  live: LiveConfiguration,
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<ReloadResult> {
  logger.info("reloading the configuration", { signal: "SIGHUP" });
  try {
    const { applied, needsRestart } = await live.reload(signal);
    logger.info("configuration reloaded", { applied: applied.join() || "nothing" });
    if (needsRestart.length > 0) {
      logger.warn("changes need a restart", { keys: needsRestart.join() });
    }
    return { kind: "reloaded", applied, needsRestart };
  } catch (error) {
    const problems = describeError(error).split("\n");
    for (const problem of problems) {
      logger.error("reload rejected: nothing has changed", { problem });
    }
    return { kind: "rejected", problems };
  }
}

/** Removes the files that killed daemons of this host have left. */
async function removeStaleFiles(pidDir: string): Promise<void> {
  for (const pid of (await readdir(pidDir)).flatMap((name) => pidOfReloadFile(name) ?? [])) {
    const path = reloadFile(pidDir, pid);
    const record = await readReloadFile(path);
    if (record && record.startTime !== readStartTime(pid)) await rm(path, { force: true });
  }
}
