/**
 * Finds the daemons of a cluster that were started from another directory. PID files and units are named after the
 * real path of an installation, so a link that points to a new release hides the daemons of the old one.
 * @module
 */
import { dirname, isAbsolute, join, relative } from "node:path";
import { abandonAfter } from "../base/async/abortable.ts";
import { listed } from "../base/text/phrases.ts";
import { quoted } from "../base/text/shell_word.ts";
import {
  APACHE_MAIN_CLASS,
  confDirOf,
  DAEMON_COMMANDS,
  SHADED_MAIN_CLASS,
} from "../hosts/daemons/discovery.ts";
import { findProcesses, type ProcessDetails } from "../hosts/daemons/process_table.ts";
import { canonicalConfDir, type DaemonSettings, realPath } from "../hosts/daemons/settings.ts";
import { OperationError } from "../hosts/errors.ts";
import { findUnits } from "../hosts/units/unit.ts";
import { hostKey } from "../net/locality.ts";
import { isFlinkDistribution } from "./distribution.ts";
import { type FlinkInstallation, loadFlink } from "./installation.ts";
import { sharesMaster } from "./origin.ts";
import { isSupervised, type Kind, mainClassesOf } from "./processes.ts";

/** A supervisor, a server or a JVM of Flink's scripts, and the installation from which it was started. */
export interface DaemonElsewhere {
  daemon: ProcessDetails;
  flink: FlinkInstallation;
}

const LOAD_TIMEOUT_MS = 10_000;

/** Those of this host and kind that belong to the cluster of `flink`. */
export async function findDaemonsElsewhere(
  flink: FlinkInstallation,
  settings: DaemonSettings,
): Promise<DaemonElsewhere[]> {
  const kind = DAEMON_COMMANDS[settings.kind] as Kind;
  const servers = kind === "zookeeper" ? [APACHE_MAIN_CLASS, SHADED_MAIN_CLASS] : [];
  const { environment } = settings;
  const found: DaemonElsewhere[] = [];
  for (const daemon of await findProcesses([kind, ...mainClassesOf(kind), ...servers])) {
    const place = placeOf(daemon, kind);
    if (!place || place.homeDir === settings.homeDir && place.confDir === settings.confDir) {
      continue;
    }
    // Nothing shows that a daemon without a readable configuration belongs to this cluster.
    const other = await abandonAfter(
      () => loadFlink({ ...place, environment, dynamicProperties: propertiesOf(daemon) }),
      { act: "Reading the configuration", timeoutMs: LOAD_TIMEOUT_MS },
    ).catch(() => undefined);
    // It was started through a link that now leads here.
    const isLinked =
      canonicalConfDir(confDirOf(daemon) ?? "", settings.homeDir) === settings.confDir;
    if (other && hasSameNodes(other, flink) && (isLinked || sharesMaster(other, flink))) {
      found.push({ daemon, flink: other });
    }
  }
  return found;
}

/** The error of a command that cannot act on such a daemon. */
export async function runsElsewhere(
  { daemon, flink }: DaemonElsewhere,
  { kind, host, environment }: DaemonSettings,
): Promise<OperationError> {
  const hasUnits = (await findUnits({ ...flink, environment })).length > 0;
  const stop = kind === "zookeeper" ? "stop-zookeeper-quorum" : "stop-cluster";
  const commands = [stop, ...hasUnits ? ["remove-units"] : []];
  return new OperationError(
    `A ${DAEMON_COMMANDS[kind]} daemon (pid: ${daemon.pid}) of this cluster runs from ` +
      `${flink.homeDir} on host ${host}. Run ` +
      `${listed(commands.map((name) => `masterd ${name} ${optionsFor(flink)}`))}.`,
  );
}

/** The options with which a command acts on this installation. */
export function optionsFor({ homeDir, confDir }: FlinkInstallation): string {
  const isDefault = confDir === realPath(join(homeDir, "conf"));
  return ["--flink", homeDir, ...isDefault ? [] : ["--config-dir", confDir]].map(quoted).join(" ");
}

/** The real directories at the start of a daemon. Undefined for other processes. */
function placeOf(
  daemon: ProcessDetails,
  kind: Kind,
): { homeDir: string; confDir: string } | undefined {
  const { argv, environment = {} } = daemon;
  const valueOf = (option: string) =>
    argv.includes(option) ? argv[argv.indexOf(option) + 1] : undefined;
  const isOfScripts = mainClassesOf(kind).some((name) => argv.includes(name));
  const zooCfg = valueOf("--zkConfigFile");
  const confDir = zooCfg ? dirname(zooCfg) : confDirOf(daemon);
  if (confDir === undefined || !isAbsolute(confDir) || isSupervised(daemon)) return undefined;
  const isSupervisor = argv[argv.indexOf("--configDir") - 1] === kind && argv.includes("--flink");
  if (!isOfScripts && !isSupervisor && argv.includes(kind)) return undefined;
  // The arguments may contain the link, but these variables have the path to which it pointed.
  const given = valueOf("--flink");
  const homeDir = isOfScripts
    ? dirname(environment.FLINK_LIB_DIR ?? confDir)
    : environment.MASTERD_HOME ?? given;
  if (homeDir === undefined || !isFlinkDistribution(homeDir)) return undefined;
  const inHome = relative(given ?? homeDir, confDir);
  return {
    homeDir: realPath(homeDir),
    confDir: realPath(inHome.startsWith("..") ? confDir : join(homeDir, inHome)),
  };
}

function propertiesOf({ argv }: ProcessDetails): string[] {
  return argv.filter((_, index) => argv[index - 1] === "-D");
}

function hasSameNodes(one: FlinkInstallation, other: FlinkInstallation): boolean {
  const serversOf = ({ configuration: { zookeeper } }: FlinkInstallation) =>
    new Set(zookeeper.servers.map(({ host, port }) => `${hostKey(host)}:${port}`));
  return one.configuration.zookeeper.namespace === other.configuration.zookeeper.namespace &&
    !serversOf(one).isDisjointFrom(serversOf(other));
}
