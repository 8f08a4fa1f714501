import { abortable } from "../../../base/async/abortable.ts";
import { sleep } from "../../../base/async/delay.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { LineWriter, readChunks } from "../../../base/text/lines.ts";
import { KillTimer } from "../../../os/kill_timer.ts";
import { DaemonLog } from "../../../os/log/daemon_log.ts";
import { enterGuardScope, holdBackStopPost } from "../../../supervisor/release/guard_scope.ts";
import {
  BEFORE_STOP_POST_MS,
  peekRecord,
  prepareRelease,
  releaseSession,
} from "../../../supervisor/release/release_session.ts";
import { killAfterGuard } from "../../../supervisor/units/late_kill.ts";
import { runAddressGuard } from "../../../supervisor/virtual_ip/address_guard.ts";
import type { CommandContext } from "../../command_context.ts";

/** The next leader starts its units within this time. An exit or a restart would take processor time from ZooKeeper here. */
const FAILOVER_MS = 200;

/**
 * Guards the addresses of a master with program units, and cleans up after its death. The units and the addresses go
 * first, because that needs neither a disk nor the lock, which a dead daemon keeps while one of its threads waits for one.
 */
export async function guardOutsideUnit(
  context: CommandContext,
  sessionFile: string,
): Promise<void> {
  await using log = new DaemonLog(context.environment.MASTERD_LOG_FILE);
  const logger = createLogger("guard", { write: log.write });
  const finished = new AbortController();
  const { signal } = finished;
  const preparing = [enterGuardScope({ logger, signal }), prepareRelease(sessionFile, signal)];
  try {
    using killTimer = new KillTimer();
    let isServiceGone = false;
    await runAddressGuard(readChunks(Deno.stdin), new LineWriter(Deno.stdout), {
      killTimer,
      endProgram: async (signal) => void (isServiceGone = await endUnits(sessionFile, signal)),
    });
    using _ = isServiceGone ? await holdBackStopPost(sessionFile, signal) : undefined;
    const limits = { isOutsideUnit: true, isAfterKill: true, closeLimitMs: BEFORE_STOP_POST_MS };
    const { kind } = await releaseSession(sessionFile, { ...limits, logger, signal });
    if (kind === "released" || kind === "no-file") await sleep(FAILOVER_MS, signal);
  } finally {
    finished.abort();
    await Promise.all(preparing);
  }
}

/** Returns whether nothing of the program is left to release. The session file of a daemon unit is in /run. */
async function endUnits(sessionFile: string, signal: AbortSignal): Promise<boolean> {
  const { workloads = [], watchdog } = await abortable(peekRecord(sessionFile), signal) ?? {};
  const results = await Promise.all(workloads.map(async ({ afterStop }) => {
    const { units, argv, drbd } = afterStop ?? {};
    return units !== undefined && await killAfterGuard(units, signal) && !argv && !drbd;
  }));
  return results.length > 0 && results.every(Boolean) && watchdog === undefined;
}
