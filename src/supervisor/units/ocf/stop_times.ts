/** Tells the runner when a cleanup needs the stop of each OCF resource to end. Agents decide by that when to use force. */
import { readKernelFile } from "../../../os/libc.ts";
import type { HostUnits } from "../host_units.ts";
import { isListed, type Member } from "../members.ts";
import { isOcfUnit } from "../unit_name.ts";

interface CleanupTime {
  timeoutMs: number;
  /** A hook, or the demotion of DRBD, follows within the same time. */
  hasLaterStep: boolean;
}

/** For each stop that follows, and for the end of this one. */
const STOP_MARGIN_MS = 1000;
/** A cleanup turns to the disks for this part of its time, whether or not a stop has ended. */
export const DISK_SHARE = 0.25;

/** For each listed OCF resource, the time from the start of the cleanup. The runner knows the least useful one. */
export function stopTimes(
  members: readonly Member[],
  { timeoutMs, hasLaterStep }: CleanupTime,
): Map<string, number> {
  return new Map(members.flatMap((member, index) => {
    if (!isListed(member) || !isOcfUnit(member.name)) return [];
    const later = members.slice(0, index).filter(({ kind }) =>
      kind === "mount" || kind === "resource"
    );
    const marginMs = Math.max(
      (1 + later.length + Number(hasLaterStep)) * STOP_MARGIN_MS,
      later.some(({ kind }) => kind === "mount") ? DISK_SHARE * timeoutMs + STOP_MARGIN_MS : 0,
    );
    return [[member.name, timeoutMs - marginMs] as const];
  }));
}

/** Call this before the gates are removed, because a stop that is under way then reads its time. Never throws. */
export function announceStops({ members, gates }: HostUnits, time: CleanupTime): void {
  for (const [unit, ms] of stopTimes(members, time)) {
    gates.write(unit, "stop-by", `${Math.max(1, Math.round(uptimeMs() + ms))}`);
  }
}

/** The only steady clock that a shell can read. A container can have one of its own. */
function uptimeMs(): number {
  try {
    return 1000 * parseFloat(readKernelFile("/proc/uptime") ?? "0");
  } catch {
    // The agents then get the shortest time.
    return 0;
  }
}
