/** What masterd knows about the files in conf/ocf. Only examples/ocf/ocf-run.sh interprets them. */

import { isOcfUnit } from "../unit_name.ts";

export const OCF_DIRECTORY = "ocf";
export const OCF_RUNNER = "/usr/local/sbin/ocf-run";
/** Has a copy of the file of each resource that this host has started and not stopped. */
export const OCF_MARKS = "/var/lib/ocf-run";

/** Also within a value, as in `options=user=ann,password=x`, and for the login in a URL. */
const SECRET_LINE =
  /passw|passphrase|(?<![a-z])(?:pass|pwd?|psk)(?![a-z])|secret|token|credential|key(?![a-z])|:\/\/[^/\s]*:[^/\s]*@/i;

export function ocfNamesOf(units: readonly string[] = []): string[] {
  return units.filter(isOcfUnit).map((unit) => unit.slice("ocf@".length, -".service".length));
}

/** The files of the listed resources, relative to `conf`. */
export function ocfFilesOf(units: readonly string[] = []): string[] {
  return ocfNamesOf(units).map((name) => `${OCF_DIRECTORY}/${name}`);
}

/** Whether setup installs this program for these units, so that a host need not have it before. */
export function isInstalledRunner(program: string, units: readonly string[] = []): boolean {
  return [OCF_RUNNER, "ocf-run"].includes(program) && units.some(isOcfUnit);
}

/** `path` is relative to the installation. */
export function isOcfFile(path: string): boolean {
  return path.startsWith(`conf/${OCF_DIRECTORY}/`);
}

/** The lines that set a parameter. */
export function ocfLines(text: string): { secret: string[]; open: string[] } {
  const lines = text.split("\n").map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  const { secret = [], open = [] } = Object.groupBy(
    lines,
    (line) => SECRET_LINE.test(line) ? "secret" : "open",
  );
  return { secret, open };
}
