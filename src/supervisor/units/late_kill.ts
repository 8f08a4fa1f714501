import { poll } from "../../base/async/delay.ts";
import { killUnits } from "./cleanup.ts";
import { HostUnits } from "./host_units.ts";

/** The guard of the units has had its turn by then. systemd's watchdog kills it together with the daemon. */
const GUARD_TURN_MS = 10;

/**
 * Kills the units of a dead daemon unless their guard does, and returns when they are gone or the signal aborts. It
 * asks only the kernel. Members that need more than a kill are left to the cleanup, whose order they depend on.
 */
export async function killAfterGuard(
  listed: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const host = new HostUnits(listed);
  const areGone = (): Promise<boolean> =>
    Promise.resolve(!host.gates.arePrepared() && !host.members.some((one) => host.isPresent(one)));
  if (await poll(areGone, Boolean, { timeoutMs: GUARD_TURN_MS, intervalMs: 1, signal })) return;
  if (host.endWithKill) killUnits(host);
  await poll(areGone, Boolean, { timeoutMs: Infinity, intervalMs: 1, signal });
}
