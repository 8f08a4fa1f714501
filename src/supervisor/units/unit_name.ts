/** What the name of a systemd unit tells. */

import { unescape } from "node:querystring";

/** A unit that can be listed. Its name is safe as the name of a file, and is no pattern for systemctl. */
export const UNIT_NAME = /^[\w\\][\w:.@\\-]*\.(?:service|mount|socket|timer)$/;

const BOOT_TARGET = targetPattern(
  "basic cryptsetup default getty graphical local-fs machines multi-user network network-online nss-lookup " +
    "nss-user-lookup paths remote-cryptsetup remote-fs slices sockets swap sysinit time-set time-sync timers",
);
const LOGIN = /^(?:session-.*\.scope$|user(?:-runtime-dir)?@)/;
const VITAL = [
  BOOT_TARGET,
  targetPattern("emergency final halt kexec poweroff reboot rescue shutdown umount"),
  /^(?:sshd?|dropbear|dbus|dbus-broker|systemd-(?:logind|journald|user-sessions))(?:@.*)?\.(?:service|socket)$/,
  LOGIN,
  /^(?:\w+-)?getty@/,
  /^masterd(?:-.*)?-(?:jobmanager|taskmanager|zookeeper|release)[-@.]/,
];

/** A target of the boot, SSH, a login session or masterd itself. Without it, the host could not be repaired. */
export function isVital(unit: string): boolean {
  return VITAL.some((pattern) => pattern.test(unit));
}

/** logind creates these units for a login, and lets them require the mount of the home directory. */
export function isLogin(unit: string): boolean {
  return LOGIN.test(unit);
}

/** `dump@.service` for `dump@daily.service`. Any other name stays as it is. */
export function templateOf(unit: string): string {
  return unit.replace(/@.*\./, "@.");
}

/** systemd cannot load a template. This instance of it is examined and protected in its place, and never starts. */
export function standInOf(unit: string): string {
  return unit.replace(/@.*\./, "@masterd-template.");
}

export function isStandIn(unit: string): boolean {
  return unit.includes("@") && unit === standInOf(unit);
}

/** The name that the operator knows. */
export function shownName(unit: string): string {
  return isStandIn(unit) ? templateOf(unit) : unit;
}

/** One of systemd's own targets that an ordinary boot reaches. */
export function isBootTarget(unit: string): boolean {
  return BOOT_TARGET.test(unit);
}

export function typeOf(unit: string): string {
  return unit.slice(unit.lastIndexOf(".") + 1);
}

export function isMount(unit: string): boolean {
  return typeOf(unit) === "mount";
}

export function isOcfUnit(unit: string): boolean {
  return /^ocf@[^/\s]+\.service$/.test(unit);
}

/** The unit that systemd makes of a line of fstab. `path` is normalized. */
export function mountUnitOf(path: string): string {
  const escaped = path.slice(1).replace(
    /^\.|[^\w:./]/gu,
    (text) =>
      [...new TextEncoder().encode(text)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`)
        .join(""),
  );
  return `${escaped.replaceAll("/", "-") || "-"}.mount`;
}

export function fstabField(text: string): string {
  return text.replace(/[ \t\n\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`);
}

/** The name of a mount unit is its escaped path. */
export function mountPointOf(unit: string): string {
  return unescape(`/${unit.replace(/\.mount$/, "").replaceAll("-", "/").replaceAll("\\x", "%")}`);
}

function targetPattern(names: string): RegExp {
  return new RegExp(`^(?:${names.replaceAll(" ", "|")})(?:-pre)?\\.target$`);
}
