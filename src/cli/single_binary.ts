/**
 * Turns the single binary into the installation that a tarball would give, so that all operations on hosts work with
 * one layout.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { listed } from "../base/text/phrases.ts";
import { quoted } from "../base/text/shell_word.ts";
import {
  installFile,
  readBundledFiles,
  writeBundledFiles,
  writeJars,
} from "../hosts/bundled_files.ts";
import { realPath } from "../hosts/daemons/settings.ts";
import { sha256Of } from "../hosts/deploy/manifest.ts";
import { PATH_COPY_FILE } from "../hosts/deploy/path_copy.ts";
import { OperationError } from "../hosts/errors.ts";
import { ifExists } from "../os/files.ts";
import { isProgramDirectory, isSystemDirectory, SYSTEM } from "../os/own_program.ts";
import type { CommandContext } from "./command_context.ts";
import { findDirectories, isConfDir } from "./configuration_files.ts";
import { JARS_DIRECTORY } from "../zookeeper_daemon/shipped_jars.ts";

/** Writes what the installation lacks, if this is the single binary. `isNew`: the caller will write a configuration. */
export async function completeInstallation(
  context: CommandContext,
  { isNew = false } = {},
): Promise<void> {
  if (!context.isSingleBinary || context.flink) return;
  const { homeDir, confDir } = findDirectories(context);
  const isSourceTree = existsSync(join(homeDir, "tools/masterd.sh"));
  // A command in the wrong working directory must not start the example cluster there.
  if (isSourceTree || !isNew && !isConfDir(confDir) && !isInside(homeDir, context)) return;
  const hasScripts = existsSync(join(homeDir, "bin/config.sh"));
  const wasComplete = hasScripts &&
    (Boolean(context.environment.MASTERD_BIN) || existsSync(join(homeDir, "masterd")));
  if (!isOwnDirectory(context, { hasScripts })) {
    if (wasComplete) return;
    const message = `masterd needs a directory of its own for its scripts, and ${homeDir} has ` +
      `other purposes. Set MASTERD_HOME to a new directory, or use --config-dir ${SYSTEM.confDir}.`;
    // Daemons in the foreground need only the configuration.
    if (isNew) return context.printError(`[WARN] ${message}`);
    throw new OperationError(message);
  }
  try {
    if (await provideBinary(homeDir, context)) await provideFiles(homeDir, context);
  } catch (cause) {
    const message = `Cannot write the files of masterd in ${homeDir}: ${(cause as Error).message}.`;
    const mayOwnOnlyConf = isNew && cause instanceof Deno.errors.PermissionDenied;
    if (!wasComplete && !mayOwnOnlyConf) throw new OperationError(message, { cause });
    // A full disk must not prevent a start.
    context.printError(`[WARN] ${message}`);
  }
}

function isInside(homeDir: string, { programFile }: CommandContext): boolean {
  return dirname(programFile!) === realPath(homeDir);
}

/** Deployments replace the whole `bin`, so it must not be that of the system or of a user. */
function isOwnDirectory(context: CommandContext, { hasScripts }: { hasScripts: boolean }): boolean {
  const { homeDir, confDir } = findDirectories(context);
  const { HOME, MASTERD_HOME } = context.environment;
  if (isSystemDirectory(homeDir) || isInside(join(homeDir, "bin"), context)) return false;
  if (existsSync(join(homeDir, "bin/flink"))) return false;
  if (homeDir === HOME && !hasScripts && existsSync(join(homeDir, "bin"))) return false;
  // Otherwise it is merely the parent of the configuration directory.
  return hasScripts || Boolean(MASTERD_HOME) || isInside(homeDir, context) ||
    confDir === join(homeDir, "conf") || homeDir === SYSTEM.homeDir;
}

/** Returns whether the daemons run this build. If not, its files may not suit them. */
async function provideBinary(homeDir: string, context: CommandContext): Promise<boolean> {
  const program = context.programFile!;
  const installed = join(homeDir, "masterd");
  if (realPath(context.environment.MASTERD_BIN || installed) === program) return true;
  if (!existsSync(installed)) {
    if (isProgramDirectory(dirname(program))) {
      installFile(join(homeDir, PATH_COPY_FILE), { text: `${program}\n` });
    }
    installFile(installed, { program });
    return true;
  }
  if (Deno.statSync(installed).isDirectory) {
    throw new Error(`${installed} is a directory; run the command there, or in an empty one`);
  }
  if (await sha256Of(installed) === await sha256Of(program)) return true;
  context.printError(
    `[WARN] The daemons run ${installed}, which differs from this binary. ` +
      `To replace it, run: ${quoted(program)} upgrade ${quoted(program)}`,
  );
  return false;
}

async function provideFiles(homeDir: string, { printError }: CommandContext): Promise<void> {
  // A deployed version is complete, and must keep its checksums for a rollback.
  if (ifExists(() => Deno.lstatSync(join(homeDir, "bin")))?.isSymlink) return;
  const { written, kept, outdated } = writeBundledFiles(await readBundledFiles(), homeDir);
  writeJars(join(homeDir, JARS_DIRECTORY));
  const directories = [...new Set(written.map((path) => path.split("/")[0]!))];
  if (written.length > 0) printError(`Unpacked ${listed(directories)} in ${homeDir}.`);
  // An outdated script can break a command, so each one names it. Other files are named once, after an upgrade.
  const named = written.length > 0 ? kept : outdated.filter((path) => path.startsWith("bin/"));
  for (const path of named) {
    printError(
      `[WARN] Kept your ${
        join(homeDir, path)
      }. For that of this version, move it away and repeat the command.`,
    );
  }
}
