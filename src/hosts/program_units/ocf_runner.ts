/** Installs, upgrades and removes the files that run OCF agents. It restarts no resource. */

import { existsSync } from "node:fs";
import { quoted } from "../../base/text/shell_word.ts";
import { DROP_IN, UNIT_DIRECTORY } from "../../supervisor/units/drop_in.ts";
import { OCF_MARKS, OCF_RUNNER } from "../../supervisor/units/ocf/files.ts";
import {
  judgeCopy,
  lacksExecuteBit,
  PROBE_LINK,
  PROBE_UNIT,
  readCopies,
  RUNNER_FILES,
} from "../../supervisor/units/ocf/runner.ts";
import type { Run } from "../../supervisor/units/systemctl.ts";
import { isOcfUnit } from "../../supervisor/units/unit_name.ts";
import type { DaemonSettings } from "../daemons/settings.ts";
import { Systemd } from "../units/systemd.ts";

/** Beside an edited file lies that of this version, with this suffix. */
const NEW = ".new";
const AS_ROOT = ["sh", "-c", '[ "$(id -u)" = 0 ] || set -- sudo -n "$@"; exec "$@"', "sh"];
/** Prints why the runner must stay. Arguments: the directory of the units, that of the marks, and the drop-in file. */
const FIND_USE =
  'for file in "$0"/ocf@*.service.d/"$2"; do [ ! -e "$file" ] || exec echo listed; done; ' +
  'for file in "$1"/*; do [ ! -e "$file" ] || echo "${file##*/}"; done';

/** Does nothing for a list without OCF resources. Returns whether this host has changed. */
export async function installOcfRunner(
  units: readonly string[],
  { host, environment, output }: Pick<DaemonSettings, "host" | "environment" | "output">,
): Promise<boolean> {
  if (!units.some(isOcfUnit)) return false;
  const systemd = new Systemd("system", environment);
  const read = async (path: string): Promise<string | undefined> =>
    existsSync(path)
      ? await Deno.readTextFile(path).catch(async () => `${await systemd.run(["cat", path])}\n`)
      : undefined;
  const written: string[] = [];
  for (const { path, text, mode, state } of await readCopies(read)) {
    if (state === "edited") {
      if (await read(path + NEW) !== text) await systemd.write(path + NEW, text, { mode });
      output.printError(
        `[WARN] Kept your edited ${path}, which may lack fixes. The file of this version is ${path}${NEW}.`,
      );
      continue;
    }
    if (state !== "current") {
      await systemd.write(path, text, { mode });
      written.push(path);
    }
    if (await read(path + NEW) === text) await systemd.run(["rm", "-f", path + NEW]);
  }
  if (await lacksExecuteBit()) {
    await systemd.run(["chmod", "755", OCF_RUNNER]);
    written.push(OCF_RUNNER);
  }
  const wasEnabled = existsSync(PROBE_LINK);
  if (written.length > 0) {
    await systemd.control(["daemon-reload"]);
    output.print(`On ${host}, wrote the runner of OCF agents: ${written.join(", ")}.`);
  }
  // The operator may have masked it.
  const isEnabled = wasEnabled || await systemd.control(["enable", PROBE_UNIT]).then(
    () => true,
    ({ message }) => output.printError(`[WARN] Cannot enable ${PROBE_UNIT}: ${message}`),
  );
  return written.length > 0 || Boolean(isEnabled) !== wasEnabled;
}

/** Removes the files on the host of `run`, unless a service there still lists a resource. Returns what to tell the operator. */
export async function removeOcfRunner(
  { run, signal }: { run: Run; signal: AbortSignal },
): Promise<string[]> {
  const asRoot = (...argv: string[]): Promise<string> => run([...AS_ROOT, ...argv], signal);
  const use = await asRoot("sh", "-c", FIND_USE, UNIT_DIRECTORY, OCF_MARKS, DROP_IN);
  if (use === "listed") return [];
  if (use !== "") {
    const commands = use.split("\n").map((name) => `ocf-run stop ${quoted(name)}`).join("; ");
    return [
      `the runner of OCF agents stays, because a resource may still be active; run ${commands}`,
    ];
  }
  const [paths, notes] = [[PROBE_LINK], ["removed the runner of OCF agents"]];
  for (const { path, text } of RUNNER_FILES) {
    const copy = await asRoot("sh", "-c", '[ ! -e "$0" ] || cat "$0"', path);
    if (copy !== "" && judgeCopy(`${copy}\n`, text) === "edited") {
      notes.push(`kept your edited ${path}`);
    } else paths.push(path);
    paths.push(path + NEW);
  }
  await asRoot("sh", "-c", 'rm -f "$@" && systemctl daemon-reload', "sh", ...paths);
  return notes;
}
