/**
 * Lets a running master compare its unit with the configuration on disk, so that status shows a mismatch before the
 * next start.
 * @module
 */
import { access, constants } from "node:fs/promises";
import { join } from "node:path";
import { abortable } from "../../base/async/abortable.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Environment } from "../../config/environment.ts";
import { loadConfiguration } from "../../config/read_configuration.ts";
import type { ConfigurationSource } from "../../config/sources.ts";
import { fileVersion } from "../../os/files.ts";
import type { UnitMismatch } from "../../os/systemd/service_manager.ts";
import { findMismatches, readUnitSettings, watchdogMismatch } from "./mismatches.ts";
import { masterNeeds } from "./needs.ts";
import { Systemd } from "./systemd.ts";

interface UnitWatchOptions {
  readonly name: string;
  readonly webPort: number | undefined;
  readonly source: ConfigurationSource;
  readonly environment: Environment;
  readonly logger: Logger;
  readonly onResult: (mismatch: UnitMismatch | undefined) => void;
}

const INTERVAL_MS = 2000;
/** Without D-Bus, systemd never answers an ordinary user. */
const MAX_ATTEMPTS = 3;

/** Compares at the start and after each change, until the signal aborts. In between, it starts no program. */
export async function watchUnit(options: UnitWatchOptions, signal: AbortSignal): Promise<void> {
  const { source: { confDir }, environment, logger, onResult } = options;
  const isUserUnit = (environment.MANAGERPID ?? "1") !== "1";
  const systemd = new Systemd(isUserUnit ? "user" : "system", environment);
  const paths = [
    ...["flink-conf.yaml", "config.yaml", "zoo.cfg"].map((name) => join(confDir, name)),
    // Each daemon-reload creates the directories of the generators in it again.
    isUserUnit ? `/run/user/${Deno.uid()}/systemd` : "/run/systemd",
  ];
  for (let seen = "", attemptsLeft = 0;; await delay(untilTickMs(INTERVAL_MS), { signal })) {
    let current = "";
    // One after the other, because each concurrent call keeps a thread of its own alive.
    for (const path of paths) {
      current += await abortable(Deno.stat(path).then(fileVersion, () => "-"), signal);
    }
    if (current !== seen) [seen, attemptsLeft] = [current, MAX_ATTEMPTS];
    if (attemptsLeft === 0) continue;
    try {
      const problems = await abortable(compare(systemd, options), signal);
      onResult(problems.length > 0 ? { problems, isUserUnit } : undefined);
      attemptsLeft = 0;
    } catch (error) {
      signal.throwIfAborted();
      if (--attemptsLeft > 0) continue;
      logger.warn("cannot compare the unit with the configuration", { error: error as Error });
    }
  }
}

async function compare(
  systemd: Systemd,
  { name, webPort, source, environment }: UnitWatchOptions,
): Promise<string[]> {
  const needs = await masterNeeds(await loadConfiguration(source), { ...source, webPort });
  const mayWriteDevice = needs.device !== undefined &&
    await access(needs.device, constants.W_OK).then(() => true, () => false);
  const next = findMismatches(needs, await readUnitSettings({ name, systemd }), { mayWriteDevice });
  // A corrected unit does not help until it is restarted.
  const running = watchdogMismatch(needs, Number(environment.WATCHDOG_USEC ?? 0) / 1000);
  return next.length === 0 && running ? [`still ${running}`] : next;
}
