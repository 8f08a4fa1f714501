/** Ends the units of a workload. This is a part of after-stop, so guard, daemon and `masterd release` all do it. */

import { sleep } from "../../base/async/delay.ts";
import { describeError } from "../../base/log/logger.ts";
import { listed } from "../../base/text/phrases.ts";
import type { Remains } from "../workload/workload.ts";
import { removeGate } from "./gate.ts";
import {
  cgroupRoot,
  isDetached,
  isMount,
  isPresent,
  killService,
  mountPointOf,
} from "./presence.ts";
import { showUnits, STOP, systemctl } from "./systemctl.ts";

const POLL_MS = 10;

/** Kills the services, and keeps systemd from starting any unit again. Returns the units for which that is not complete. */
export function killUnits(units: readonly string[]): string[] {
  const open = units.filter((unit) => !removeGate(unit));
  const services = units.filter((unit) => !isMount(unit));
  services.toReversed().forEach(killService);
  return [...open, ...services.filter(isPresent)];
}

/** Returns what is left when the signal aborts, or when an unmount has failed. Never rejects. */
export async function cleanUpUnits(
  units: readonly string[],
  signal: AbortSignal,
): Promise<Remains | undefined> {
  try {
    if (cgroupRoot() === undefined) throw new Error("this process has no access to their cgroups");
    const left = await endServices(units, signal);
    if (left.length > 0) {
      return { kind: "processes-left", reason: `processes of ${listed(left)} survive SIGKILL` };
    }
    for (const unit of units.filter(isMount).toReversed()) {
      const reason = await unmount(unit, signal);
      if (reason) return { kind: "hook-failed", reason, hasHookExited: true };
    }
  } catch (error) {
    return { kind: "hook-failed", reason: `the units were not stopped: ${describeError(error)}` };
  }
}

async function endServices(units: readonly string[], signal: AbortSignal): Promise<string[]> {
  killUnits(units);
  const services = units.filter((unit) => !isMount(unit));
  // This cancels start jobs. After the answer, a process that systemd was just creating is in its cgroup.
  if (services.length > 0) {
    await systemctl([...STOP, "--no-block", "--", ...services], signal).catch(() => {});
  }
  while (true) {
    const left = killUnits(units);
    if (left.length === 0 || signal.aborted) return left;
    await sleep(POLL_MS, signal);
  }
}

/** A mount leaves the kernel's list before its data is written, so this needs the end of systemd's job. */
async function unmount(unit: string, signal: AbortSignal): Promise<string | undefined> {
  await systemctl([...STOP, "--", unit], signal).catch(() => signal.throwIfAborted());
  if (isPresent(unit)) return `${mountPointOf(unit)} is still mounted`;
  const [{ What: source = "" } = {}] = await showUnits([unit], { names: "What", signal });
  return await isDetached(source) ? `${source} is unmounted, but still in use` : undefined;
}
