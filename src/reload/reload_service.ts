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
  RESTORE_INTERVAL_MS,
} from "./reload_file.ts";
import { delay, untilTickMs } from "../base/async/delay.ts";
import { runTogether } from "../base/async/run_together.ts";
import { NEED_TEXTS } from "../config/change_needs.ts";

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
  let progress: Pick<ReloadRecord, "serial" | "result"> = { serial: 0 };
  const save = () =>
    updates.run(() =>
      replaceInBackground(path, JSON.stringify({ ...daemon, ...progress, setup: live.record }), {
        mode: 0o600,
      })
    );
  const write = (next: typeof progress) => {
    progress = next;
    return save().catch((error) =>
      logger.warn("masterd reload cannot find this daemon; SIGHUP works", { error: asError(error) })
    );
  };
  const serve = async (signal: AbortSignal) => {
    for await (const serial of requests.changes({ signal })) {
      await write({ serial });
      if (serial > 0) await write({ serial, result: await reload(live, { logger, signal }) });
      else {
        await abortable(removeStaleFiles(pidDir), signal).catch((error) =>
          logger.debug("cannot remove stale reload files", { error: asError(error) })
        );
      }
    }
  };
  const restore = async (signal: AbortSignal) => {
    const exists = (path: string) =>
      abortable(Deno.stat(path).then(() => true, () => false), signal);
    while (true) {
      await delay(untilTickMs(RESTORE_INTERVAL_MS), { signal });
      // An installation that was removed must not come back. `write` reports a directory that is unwritable.
      if (!await exists(path) && await exists(confDir)) {
        await abortable(save().catch(() => {}), signal);
      }
    }
  };
  await runTogether([serve, restore], signal);
  // Readers ignore a file that remains.
  await updates.run(() => rm(path)).catch(() => {});
}

async function reload(
  live: LiveConfiguration,
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<ReloadResult> {
  logger.info("reloading the configuration", { signal: "SIGHUP" });
  try {
    const result = await live.reload(signal);
    const { applied, needsRestart, needsMore = [] } = result;
    logger.info("configuration reloaded", { applied: applied.join() || "nothing" });
    const keys = needsRestart.filter((key) => !needsMore.some(({ name }) => name === key));
    if (keys.length > 0) logger.warn("changes need a restart", { keys: keys.join() });
    for (const [need, changes] of Map.groupBy(needsMore, ({ needs }) => needs)) {
      logger.warn(`changes need ${NEED_TEXTS[need]}`, {
        keys: changes.map(({ name }) => name).join(),
      });
    }
    return { kind: "reloaded", ...result };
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
