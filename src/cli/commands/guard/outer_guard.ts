import { abortable } from "../../../base/async/abortable.ts";
import { sleep } from "../../../base/async/delay.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { LineWriter, readChunks } from "../../../base/text/lines.ts";
import { KillTimer } from "../../../os/kill_timer.ts";
import { DaemonLog } from "../../../os/log/daemon_log.ts";
import { enterGuardScope } from "../../../supervisor/release/guard_scope.ts";
import {
  BEFORE_STOP_POST_MS,
  peekRecord,
  prepareRelease,
  releaseSession,
} from "../../../supervisor/release/release_session.ts";
import { killAfterGuard } from "../../../supervisor/units/late_kill.ts";
import { runAddressGuard } from "../../../supervisor/virtual_ip/address_guard.ts";
import type { CommandContext } from "../../command_context.ts";

/** The next leader starts its units within this time. An exit would take processor time from a server on this host. */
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
    await runAddressGuard(readChunks(Deno.stdin), new LineWriter(Deno.stdout), {
      killTimer,
      endProgram: (signal) => endUnits(sessionFile, signal),
    });
    const limits = { isOutsideUnit: true, isAfterKill: true, closeLimitMs: BEFORE_STOP_POST_MS };
    await releaseSession(sessionFile, { ...limits, logger, signal });
    await sleep(FAILOVER_MS, signal);
  } finally {
    finished.abort();
    await Promise.all(preparing);
  }
}

/** The session file of a daemon unit is in /run. */
async function endUnits(sessionFile: string, signal: AbortSignal): Promise<void> {
  const { workloads = [] } = await abortable(peekRecord(sessionFile), signal) ?? {};
  for (const { afterStop } of workloads) {
    if (afterStop?.units) await killAfterGuard(afterStop.units, signal);
  }
}
