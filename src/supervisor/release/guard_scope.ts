/**
 * The scope of the outer guard. When a daemon dies or misses its watchdog, systemd kills all processes of its unit, and
 * ExecStopPost= needs the disk to start. So the address guard of a master with program units moves out of that unit.
 *
 * The scope depends on no unit: systemd would otherwise stop it during a graceful shutdown, when the address is still
 * needed. Its guard exits after the daemon, and whatever the daemon's unit starts next kills a guard that has not.
 * @module
 */
import { basename, dirname } from "node:path";
import { backoff } from "../../base/async/backoff.ts";
import { poll, sleep } from "../../base/async/delay.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { delegatedCgroup } from "../../os/cgroup.ts";
import { lockWithin } from "../../os/private_file.ts";
import { toolOutput } from "../../os/run_tool.ts";
import { LINUX } from "../units/system.ts";

/** After the name of the session file, it names the lock for which ExecStopPost= waits. */
export const TURN_SUFFIX = ".turn";

const MOVE_LIMIT_MS = 30_000;
const MOVE_PAUSES = { initialMs: 250, maxMs: 60_000 };
const EXIT = { timeoutMs: 200, intervalMs: 2 };

/** The prefix keeps it out of patterns such as `masterd-*`, which operators use for the daemons. */
export function guardScopeOf(unit: string): string {
  return `guard-${unit.replace(/\.service$/, "").replace("@", "-")}.scope`;
}

/** Moves this process out of its daemon's unit, and tries until the signal aborts. Never rejects. */
export async function enterGuardScope(
  { logger, signal }: { logger: Logger; signal: AbortSignal },
): Promise<void> {
  const [unit, cgroup] = [LINUX.ownUnit(), delegatedCgroup()];
  if (unit === undefined || cgroup === undefined || !LINUX.canKill()) return;
  const [scope, slice] = [guardScopeOf(unit), dirname(cgroup)];
  // The guard starts in the unit, so that the replacement of a dead one does not wait for systemd.
  const argv = [
    ...["systemd-run", "--quiet", "--collect", "--scope", `--unit=${scope}`],
    ...[`--slice=${basename(slice)}`, `--description=masterd guard for ${unit}`],
    ...["--property=Delegate=yes", "--property=DefaultDependencies=no"],
    ...["tee", `${slice}/${scope}/cgroup.procs`],
  ];
  const call = { act: "systemd-run", input: `${Deno.pid}\n`, timeoutMs: MOVE_LIMIT_MS, signal };
  const pauses = backoff(MOVE_PAUSES);
  for (let attempt = 1; !signal.aborted; attempt++) {
    try {
      return void await toolOutput(argv, call);
    } catch (error) {
      // At first, systemd may still have the scope of the previous guard.
      if (attempt > 1 && !signal.aborted) {
        logger.warn("cannot leave the daemon's unit, so a cleanup after a crash needs the disk", {
          error: asError(error),
        });
      }
      await sleep(pauses.next().value, signal);
    }
  }
}

/**
 * Makes ExecStopPost= wait briefly until the result is disposed of, because the start of `masterd release` takes more
 * processor time than the whole failover. Call this only when the units and the addresses are gone. Never rejects.
 */
export async function holdBackStopPost(
  sessionFile: string,
  signal: AbortSignal,
): Promise<Disposable | undefined> {
  const options = { write: true, create: true, mode: 0o600 };
  const file = await Deno.open(sessionFile + TURN_SUFFIX, options).catch(() => undefined);
  if (file) await lockWithin(file, EXIT.timeoutMs, signal).catch(() => {});
  return file;
}

/**
 * Kills the outer guard of this unit's previous daemon. It could otherwise hold the lock while it is frozen, clean up
 * beside this process, or wake up when the next daemon leads.
 */
export async function endGuardScope(signal: AbortSignal): Promise<void> {
  const unit = LINUX.ownUnit();
  if (unit === undefined) return;
  const scope = guardScopeOf(unit);
  LINUX.kill(scope);
  const isAlive = (): Promise<boolean> => Promise.resolve(LINUX.hasProcesses(scope));
  await poll(isAlive, (isAlive) => !isAlive, { ...EXIT, signal });
}
