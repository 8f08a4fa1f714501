/** What a master reports about the units of the program. */

/** `changing`: systemd starts, reloads or stops it. `stray`: it is active although this master has not started it. */
export const UNIT_STATES = ["active", "changing", "inactive", "failed", "stray"] as const;

export interface UnitStatus {
  name: string;
  state: typeof UNIT_STATES[number];
}

export interface UnitFailure {
  unit: string;
  error: string;
}

/** The start or stop for which this master is waiting. The unit can also be one that depends on a listed one. */
export interface UnitStep {
  unit: string;
  kind: "starting" | "stopping";
  forMs: number;
}

/**
 * - `unsafe`: setup would refuse it now.
 * - `unprotected`: it depends on a listed unit, and has no drop-in file.
 * - `outdated`: its drop-in file, or the runner of OCF agents, differs from what setup would write now.
 * - `escaped`: its main process is outside its cgroup.
 * - `empty`: this oneshot service has lost all its lasting processes, and there is no health check.
 * - `stray`: it depends on a listed unit, or is a shared disk that one pulls in, and is active although this master does not run the units.
 * - `unprobed`: this OCF resource was started before the boot, and is not known to be stopped.
 * - `stalled`: the device of this mount has requests in flight, and completes none.
 * - `missing`: this standby lacks the device of this mount, and nothing would provide it at the start.
 * - `unstartable`: the file, the agent or the runner of this OCF resource is missing or wrong.
 * - `edited`: an operator has changed the runner of OCF agents, so masterd does not upgrade it.
 * - `needs-cleanup`: a kill may not end it, although the times of the configuration count on that.
 */
export const UNIT_PROBLEMS = [
  "unsafe",
  "unprotected",
  "outdated",
  "escaped",
  "stray",
  "unprobed",
  "stalled",
  "missing",
  "needs-cleanup",
  "empty",
  "unstartable",
  "edited",
] as const;

export interface UnitProblem {
  kind: typeof UNIT_PROBLEMS[number];
  unit: string;
  /** Continues a sentence that begins with the unit. For `unsafe` and `needs-cleanup`, it ends with the remedy. */
  detail: string;
}

/** What would fail the start on a standby. It still tries in a failover, which has nothing to lose. */
export function findStartProblem({ unitProblems }: UnitReport = {}): UnitProblem | undefined {
  return unitProblems?.find(({ kind }) => kind === "missing" || kind === "unstartable");
}

/** The file system of a listed mount, which the kernel of a host has, or below which its stop actions are about to run. */
export interface HeldDisk {
  unit: string;
  device: string;
}

/** A file system that a listed unit pulls in. Its UUID tells whether the hosts share it. */
export interface UnlistedDisk {
  unit: string;
  uuid: string;
}

/** All fields are absent if the program is a command. */
export interface UnitReport {
  units?: readonly UnitStatus[];
  unitStep?: UnitStep;
  unitProblems?: readonly UnitProblem[];
  heldDisks?: readonly HeldDisk[];
  unlistedDisks?: readonly UnlistedDisk[];
  /** This elected master starts nothing while these other masters have a disk. */
  awaitedDisks?: readonly (HeldDisk & { master: string })[];
}
