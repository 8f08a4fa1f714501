import { poll } from "../../base/async/delay.ts";
import { killUnits } from "./cleanup.ts";
import { HostUnits } from "./host_units.ts";

/** The guard of the units has had its turn by then. systemd's watchdog kills it together with the daemon. */
const GUARD_TURN_MS = 10;

/**
 * Kills the units of a dead daemon unless their guard does. It asks only the kernel, and rejects if the signal aborts
 * before they are gone. Returns false for members that need more than a kill, which are left to the cleanup.
 */
export async function killAfterGuard(
  listed: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const host = new HostUnits(listed);
  const areGone = (): Promise<boolean> =>
    Promise.resolve(!host.gates.arePrepared() && !host.members.some((one) => host.isPresent(one)));
  if (!await poll(areGone, Boolean, { timeoutMs: GUARD_TURN_MS, intervalMs: 1, signal })) {
    if (host.endWithKill) killUnits(host);
    await poll(areGone, Boolean, { timeoutMs: Infinity, intervalMs: 1, signal });
  }
  return host.endWithKill;
}
