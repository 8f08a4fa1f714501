// Nearly every command loads this file, so it avoids node:fs, which is slow to load.
import { basename, dirname, join, resolve } from "node:path";
import { ConfigError, ProblemList } from "../base/config_error.ts";
import type { Configuration } from "../config/configuration.ts";
import { loadConfiguration, type LoadedConfiguration } from "../config/read_configuration.ts";
import type { ConfigurationSource } from "../config/sources.ts";
import { exists, resolvePath } from "../config/values/path_value.ts";
import { type InstalledPackage, isSystemDirectory, SYSTEM } from "../os/own_program.ts";
import { featuresOf } from "./permissions.ts";
import type { CommandContext } from "./command_context.ts";

/** The directories of an installation. */
export interface Directories {
  /** The configuration directory, as an absolute path. */
  confDir: string;
  /** The installation directory, as an absolute path. Relative paths in the configuration start here. */
  homeDir: string;
  package?: InstalledPackage;
}

/** A directory is used only if it contains one of these files, because other programs also have a `conf`. */
const CONF_FILES = ["flink-conf.yaml", "config.yaml", "masters", "workers", "zoo.cfg"];
/** The commands that call `completeInstallation()`. */
const INSTALLING_COMMANDS = [
  "init",
  "install-units",
  "apply",
  "deploy-cluster",
  "start-cluster",
  "start-zookeeper-quorum",
];

/**
 * Finds the directories: those in the options or the environment variables of masterd and Flink, or else the first
 * that exists of `conf` in the working directory, `conf` next to the program, and /etc/masterd. In a fresh tarball,
 * it is the `conf` that is to be created from `conf.example`.
 */
export function findDirectories(context: CommandContext): Directories {
  if (context.flink) return { confDir: context.flink.confDir, homeDir: context.flink.homeDir };
  const directories = searchDirectories(context);
  return context.package ? { ...directories, package: context.package } : directories;
}

function searchDirectories(context: CommandContext): Directories {
  const { options, environment: { MASTERD_CONF_DIR, FLINK_CONF_DIR } } = context;
  const { workingDirectory } = context;
  const isPackaged = context.package !== undefined;
  // An upgrade replaces the directory of a package, so it must not get configuration or state.
  const programFile = isPackaged ? undefined : context.programFile;
  const home = homeFromEnvironment(context);
  const hasSystemConf = home === SYSTEM.homeDir &&
    (isPackaged || !isConfDir(join(home, "conf")) && isConfDir(SYSTEM.confDir));
  const named = options.text("config-dir") || MASTERD_CONF_DIR || FLINK_CONF_DIR ||
    (hasSystemConf ? SYSTEM.confDir : home && join(home, "conf"));
  if (named) {
    const confDir = resolve(workingDirectory, named);
    const isSystem = confDir === SYSTEM.confDir && (isPackaged || usesSystemHome(context));
    return { confDir, homeDir: home || (isSystem ? SYSTEM.homeDir : dirname(confDir)) };
  }
  const candidates = [
    directoriesIn(workingDirectory),
    ...(programFile === undefined ? [] : [directoriesIn(installationOf(programFile))]),
    SYSTEM,
  ];
  return candidates.find(({ confDir }) => isConfDir(confDir)) ??
    (context.package?.kind === "system" ? SYSTEM : undefined) ??
    candidates.find(({ confDir }) => isConfDir(`${confDir}.example`)) ??
    (context.isSingleBinary ? newDirectories(context) : candidates[0]!);
}

/** Without an installation, the relative paths of /etc/masterd start at /etc. Data there must not be left behind. */
function usesSystemHome({ isSingleBinary, command = "" }: CommandContext): boolean {
  if (exists("/etc/state")) return false;
  return isSingleBinary && INSTALLING_COMMANDS.includes(command) ||
    exists(join(SYSTEM.homeDir, "masterd"));
}

/** Where the single binary creates an installation: beside itself if it is alone, or else in the working directory. */
function newDirectories({ programFile, workingDirectory }: CommandContext): Directories {
  const programDir = dirname(programFile!);
  if (!isSystemDirectory(programDir) && hasOneFile(programDir)) return directoriesIn(programDir);
  return isSystemDirectory(workingDirectory) ? SYSTEM : directoriesIn(workingDirectory);
}

function hasOneFile(directory: string): boolean {
  try {
    return [...Deno.readDirSync(directory)].length === 1;
  } catch {
    // A directory that this user cannot list is no place for an installation.
    return false;
  }
}

function homeFromEnvironment(
  { environment: { MASTERD_HOME, HOME }, workingDirectory }: CommandContext,
): string | undefined {
  if (!MASTERD_HOME) return undefined;
  const problems = new ProblemList();
  const read = () => resolvePath(MASTERD_HOME, { homeDir: workingDirectory, userHome: HOME });
  const home = problems.attempt({ origin: "environment MASTERD_HOME" }, read);
  problems.throwIfAny();
  return home;
}

function directoriesIn(homeDir: string): Directories {
  return { confDir: join(homeDir, "conf"), homeDir };
}

/** The installation directory. bin/deploy-cluster.sh installs the program in its subdirectory versions/ID. */
function installationOf(programFile: string): string {
  const directory = dirname(programFile);
  return basename(dirname(directory)) === "versions" ? resolve(directory, "../..") : directory;
}

export function isConfDir(path: string): boolean {
  return CONF_FILES.some((name) => {
    try {
      return !Deno.statSync(join(path, name)).isDirectory;
    } catch {
      // If the file exists but cannot be accessed, the command that reads it reports the error.
      return false;
    }
  });
}

/** Loads the configuration, revokes the permissions that it does not need, and checks the access to ZooKeeper's key. */
export async function loadFor(context: CommandContext): Promise<LoadedConfiguration> {
  const loaded = context.flink ?? await loadConfiguration(sourceFor(context));
  context.limitTo?.(featuresOf(loaded.configuration));
  if (loaded.configuration.zookeeper.tls) {
    await (await import("./key_access.ts")).requireKey(loaded.configuration, context);
  }
  return loaded;
}

/** Returns the configuration if the mode is `zookeeper`. Otherwise the error contains `reason`. */
export function requireZooKeeper(
  { configuration, places }: LoadedConfiguration,
  reason: string,
): Configuration {
  if (configuration.highAvailability.mode.kind === "zookeeper") return configuration;
  const key = "high-availability";
  const message = `must be zookeeper: otherwise ${reason}`;
  throw new ConfigError([{ ...places.get(key), key, message }]);
}

export function sourceFor(context: CommandContext): ConfigurationSource {
  return {
    ...findDirectories(context),
    environment: context.environment,
    dynamicProperties: context.options.list("property"),
    zookeeperNamespace: context.options.text("zookeeperNamespace"),
    ...context.flink?.reading,
  };
}
