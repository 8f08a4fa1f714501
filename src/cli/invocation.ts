import { existsSync } from "node:fs";
import { join } from "node:path";
import { quoted } from "../base/text/shell_word.ts";
import { SYSTEM } from "../os/own_program.ts";
import type { CommandContext } from "./command_context.ts";
import type { Directories } from "./configuration_files.ts";

/** Whether this is the service of the installed package. */
export function usesPackageUser(directories: Directories): boolean {
  return directories.package?.kind === "system" && directories.confDir === SYSTEM.confDir;
}

/** What the operator must type before the name of a command, to reach the same cluster again. */
export function invocation(
  place: Directories,
  { workingDirectory, isSingleBinary, programFile }: CommandContext,
): string {
  const { confDir, homeDir } = place;
  const isDefault = place.package
    ? usesPackageUser(place) || confDir === join(workingDirectory, "conf")
    : confDir === join(homeDir, "conf") || confDir === SYSTEM.confDir && homeDir === SYSTEM.homeDir;
  const isHere = workingDirectory === homeDir;
  const lacksScripts = isSingleBinary && !existsSync(join(homeDir, "bin/config.sh"));
  const variable = isDefault && !lacksScripts ? "" : `MASTERD_CONF_DIR=${quoted(confDir)} `;
  const program = place.package
    ? "masterd"
    : lacksScripts
    ? `MASTERD_HOME=DIRECTORY ${quoted(programFile!)}`
    : isHere
    ? "./masterd"
    : quoted(join(homeDir, "masterd"));
  return variable + program;
}
