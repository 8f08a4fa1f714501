/**
 * Lets systemd start a unit only on the leader. A drop-in file makes the unit depend on a file in /run, its gate. The
 * guard creates the directory of that file, and removes it before it kills the unit. The daemon only writes into the
 * directory, so a daemon that is late cannot open a gate again.
 * @module
 */

import { ifExists, replaceFile } from "../../os/files.ts";
import { isMount } from "./presence.ts";

/** It sorts after the override.conf of `systemctl edit`. */
export const DROP_IN = "zz-masterd.conf";
/** Precedes the configuration directory of the cluster that has listed the unit. */
export const OWNER_PREFIX = "# Listed in ";

export function dropInPath(unit: string): string {
  return `/etc/systemd/system/${unit}.d/${DROP_IN}`;
}

/** The drop-in file that protects a unit. `master` is the unit of the daemon. */
export function protectionText(
  unit: string,
  { confDir, master }: { confDir: string; master: string },
): string {
  return [
    OWNER_PREFIX + confDir,
    "# masterd starts this unit on the leader only. masterd remove-units deletes this file.",
    "[Unit]",
    // An assertion would fail the boot and the scripts of packages.
    `ConditionPathExists=${gateOf(unit)}`,
    // In a shutdown, the master stops first, and stops the units in their order.
    `Before=${master}`,
    "StartLimitIntervalSec=0",
    // systemd reads this file for each process, which also ends a start that has passed the condition.
    ...isMount(unit) ? [] : ["[Service]", `EnvironmentFile=${gateOf(unit)}`, "Restart=no"],
    "",
  ].join("\n");
}

/** Only a guard may call this. /run is in memory, so these calls do not block. */
export function prepareGates(units: readonly string[]): void {
  for (const unit of units) Deno.mkdirSync(directoryOf(unit), { recursive: true, mode: 0o700 });
}

/** Throws if the guard has removed the gate. */
export function openGate(unit: string, environment: Readonly<Record<string, string>>): void {
  const lines = Object.entries(environment).map(([name, value]) =>
    `${name}="${value.replace(/["\\`$]/g, "\\$&")}"\n`
  );
  replaceFile(gateOf(unit), lines.join(""));
}

/** Until `openGate()`, neither a socket nor a dependency starts the unit. */
export function closeGate(unit: string): void {
  ifExists(() => Deno.removeSync(gateOf(unit)));
}

/** Returns false if it must be repeated, because the daemon has just written the file. */
export function removeGate(unit: string): boolean {
  try {
    ifExists(() => Deno.removeSync(directoryOf(unit), { recursive: true }));
    return true;
  } catch {
    return false;
  }
}

function gateOf(unit: string): string {
  return `${directoryOf(unit)}/environment`;
}

function directoryOf(unit: string): string {
  return `/run/masterd-units/${unit.replaceAll("\\", "+")}`;
}
