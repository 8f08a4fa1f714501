import { poll } from "../../base/async/delay.ts";
import { hasOnlyExitingThreads } from "../../os/cgroup.ts";
import { ownNamespaces } from "../../os/processes.ts";
import { HostUnits } from "../units/host_units.ts";
import type { Workload } from "../workload/workload.ts";
import type { SessionRecord } from "./session_record.ts";

/** After this time, ExecStopPost= would be as fast. */
const GUARDS_LIMIT_MS = 200;

/**
 * Waits until a process outside the unit of a dead daemon may release its session, or returns why only ExecStopPost=
 * may. That runs with the daemon's settings, and after systemd has emptied the unit. The same proof needs:
 * - the daemon's view of addresses, processes and cgroups;
 * - dead guards: one that is killed later could first add an address or start a hook, and not undo it;
 * - a cgroup for each command, which the release sees empty.
 */
export async function whyUnitIsNeeded(
  { place, workloads, watchdog }: SessionRecord,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (place === undefined) return "the daemon has recorded no cgroup";
  if (place.namespaces !== ownNamespaces()) return "the daemon had other namespaces";
  if (workloads.some(({ cgroup }) => cgroup === undefined)) return "its command has no cgroup";
  if (workloads.some(({ afterStop }) => afterStop?.argv)) {
    return "its command has an after-stop hook";
  }
  if (!workloads.every(endsWithKill)) return "its units need more than a kill";
  if (watchdog !== undefined) return "only its unit has access to the watchdog";
  const hasGuards = await poll(
    () => Promise.resolve(!hasOnlyExitingThreads(place.cgroup)),
    (hasGuards) => !hasGuards,
    { timeoutMs: GUARDS_LIMIT_MS, intervalMs: 1, signal },
  );
  return hasGuards ? "its guards may be running" : undefined;
}

/** ExecStopPost= interrupts this process after a moment, which a stop action or an unmount must not have to suffer. */
function endsWithKill({ afterStop }: Workload): boolean {
  const { units, drbd } = afterStop ?? {};
  return drbd === undefined && (units === undefined || new HostUnits(units).endWithKill);
}
