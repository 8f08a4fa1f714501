/** The drop-in file that makes a unit depend on its gate (gate.ts). It also works with a daemon of 0.4.0. */

import { isListed, type Member, type Survey } from "./members.ts";
import type { UnitProperties } from "./systemctl.ts";
import { typeOf } from "./unit_name.ts";

export const UNIT_DIRECTORY = "/etc/systemd/system";
export const RUN_DIRECTORY = "/run/masterd-units";
/** It sorts after the override.conf of `systemctl edit`. */
export const DROP_IN = "zz-masterd.conf";
/** Precedes the configuration directory of the cluster that has listed the unit. */
export const OWNER_PREFIX = "# Listed in ";

export function dropInPath(unit: string): string {
  return `${UNIT_DIRECTORY}/${unit}.d/${DROP_IN}`;
}

/** `variables` has the same content as `gate`, but outlasts it for the stop actions. */
export function gateFiles(
  unit: string,
  runDirectory = RUN_DIRECTORY,
): Record<"directory" | "gate" | "closed" | "variables", string> {
  const directory = `${runDirectory}/${unit.replaceAll("\\", "+")}`;
  return {
    directory,
    gate: `${directory}/environment`,
    closed: `${directory}/closed`,
    variables: `${directory}.variables`,
  };
}

/** A transient unit, as of `systemd-run`, is gone after its stop. */
export function protectableMembers({ members, units }: Survey): Member[] {
  return members.filter(({ name }) => units.get(name)!.Transient !== "yes");
}

/** `master` is the unit of the daemon. */
export function protectionText(
  member: Member,
  { confDir, master }: { confDir: string; master: string },
): string {
  const { gate, closed } = gateFiles(member.anchor);
  return [
    OWNER_PREFIX + confDir,
    "# This unit can start on the leader only. masterd remove-units deletes this file.",
    "[Unit]",
    // An assertion would fail the boot and the scripts of packages.
    `ConditionPathExists=${gate}`,
    `ConditionPathExists=!${closed}`,
    // In a shutdown, the master stops first, and stops the units in their order.
    ...isListed(member) ? [`Before=${master}`, "StartLimitIntervalSec=0"] : [],
    ...typeOf(member.name) === "service" ? ["[Service]", ...serviceLines(member)] : [],
    "",
  ].join("\n");
}

/** Whether systemd starts no process of this service without its gate, not even a stop action. */
export function requiresGate({ EnvironmentFiles = "" }: UnitProperties): boolean {
  return EnvironmentFiles.split("\n").some((line) =>
    line.startsWith(RUN_DIRECTORY) && line.endsWith("(ignore_errors=no)")
  );
}

/**
 * A start that has passed the condition must not create its process after the kill. systemd reads a required
 * EnvironmentFile= for each process, which prevents that, but also a stop action. A service that has one tests the gate
 * once more instead. A resource needs neither, because its release waits for systemd.
 */
function serviceLines(member: Member): string[] {
  const { gate, variables } = gateFiles(member.anchor);
  return [
    ...member.hasStopAction
      ? [`EnvironmentFile=-${variables}`, `EnvironmentFile=-${gate}`]
      : [`EnvironmentFile=${gate}`],
    ...member.hasStopAction && member.kind === "daemon"
      ? [`ExecStartPre=+/usr/bin/test -e ${gate}`]
      : [],
    ...isListed(member) ? ["Restart=no"] : [],
  ];
}
