import { EXIT_FAILED, EXIT_NO_PROGRAM } from "../base/exit_codes.ts";
import type { Environment } from "../config/environment.ts";
import { type InstalledPackage, programDirOf } from "../os/own_program.ts";
import type { ConfiguredDaemon, Host } from "./host.ts";
import type { HostCommand, Output } from "./host_calls.ts";
import { type HostFailure, runShell, type SshSettings } from "./ssh.ts";
import { quoted } from "../base/text/shell_word.ts";

/** An installation, which has the same directories on all hosts. */
export interface Installation {
  readonly homeDir: string;
  readonly confDir: string;
  readonly package?: InstalledPackage;
  /** The version that a host must have to start a daemon. */
  readonly version: string;
  /** `key=value` for all daemons that are started. */
  readonly properties: readonly string[];
  /** The environment of the operator's shell. */
  readonly environment: Environment;
}

/** What every operation on the hosts of a cluster needs. */
export interface Operation {
  readonly installation: Installation;
  readonly ssh: SshSettings;
  readonly output: Output;
  readonly signal: AbortSignal;
}

/** Hosts are called through their scripts, which have the same interface in all versions. */
const SCRIPTS = { master: "jobmanager.sh", worker: "taskmanager.sh", server: "zookeeper.sh" };

/** The command that starts or stops a daemon. `stop-all` stops all daemons of its kind on its host. */
export function daemonCommand(
  verb: "start" | "stop" | "stop-all",
  daemon: ConfiguredDaemon,
  installation: Installation,
): HostCommand {
  const { kind, host } = daemon;
  const { variables, args } = verb === "stop-all" ? { variables: [], args: [] } : identify(daemon);
  if (verb === "start") {
    variables.push(
      "MASTERD_DAEMON_OF_CLUSTER=yes",
      `MASTERD_DAEMON_VERSION=${installation.version}`,
    );
    if (kind !== "server") args.push(...installation.properties.flatMap((text) => ["-D", text]));
  }
  const script = `${programDirOf(installation)}/bin/${SCRIPTS[kind]}`;
  const argv = [
    `MASTERD_DAEMON_HOST=${host.name}`,
    ...variables,
    "bash",
    "-p",
    script,
    verb,
    ...args,
  ];
  return {
    host,
    precondition: requireInstallation(installation),
    command: inCluster(argv, installation),
    ...kind === "master" && verb !== "start" && { stopsMaster: true },
  };
}

/** The shell command that runs the masterd of a host. */
export function masterdCommand(args: readonly string[], installation: Installation): string {
  const script = 'source "$0" && find_binary && exec "$MASTERD_BIN" "$@"';
  const argv = ["bash", "-pc", script, configScript(installation), ...args];
  return `${requireInstallation(installation)}; ${inCluster(argv, installation)}`;
}

/** Checks that a host has the installation, with a valid configuration and the same version. */
export async function checkInstallation(
  host: Host,
  { installation, ssh, signal }: Operation,
): Promise<HostFailure | undefined> {
  const command = masterdCommand(["script-env"], installation);
  const { output, failure } = await runShell(host, command, { ssh, signal });
  const version = output.findLast((line) => line.startsWith("version\t"))?.split("\t")[1];
  if (failure !== undefined || version === installation.version) return failure;
  const reason = `The masterd in ${programDirOf(installation)} on host ${host.name} is version ` +
    `${version ?? "unknown"}, but the cluster is started with version ${installation.version}: ` +
    sameVersionAdvice(installation);
  return { exitCode: EXIT_FAILED, reason };
}

export function sameVersionAdvice(installation: Pick<Installation, "package">): string {
  return installation.package
    ? "install the same package on all hosts."
    : "bin/deploy-cluster.sh installs the same version on all hosts.";
}

/** A shell command that ends the call if the host has no installation. */
export function requireInstallation(installation: Installation): string {
  const message = `[ERROR] There is no installation in ${programDirOf(installation)}: ` +
    (installation.package
      ? sameVersionAdvice(installation)
      : "bin/deploy-cluster.sh copies it to the hosts.");
  return `[[ -e ${quoted(configScript(installation))} ]] || ` +
    `{ echo ${quoted(message)} >&2; exit ${EXIT_NO_PROGRAM}; }`;
}

/** How the scripts tell a daemon from the others of its kind. */
function identify(daemon: ConfiguredDaemon): { variables: string[]; args: string[] } {
  if (daemon.kind === "server") return { variables: [], args: [`${daemon.id}`] };
  if (daemon.kind === "master" && daemon.port !== undefined) {
    return { variables: [], args: [daemon.host.name, `${daemon.port}`] };
  }
  const instance = daemon.kind === "worker" ? daemon.instance : 0;
  return { variables: [`MASTERD_DAEMON_INSTANCE=${instance}`], args: [] };
}

/**
 * The variables that decide which cluster a daemon joins come from the operator's shell. Those of a login profile,
 * for example for a Flink on the same host, would start a master outside the cluster: a second leader.
 */
export function inCluster(argv: readonly string[], installation: Installation): string {
  const { confDir, environment } = installation;
  const shared = ["HIGH_AVAILABILITY", "CONTAINER_ID"];
  const words = [
    ...shared.flatMap((name) => ["-u", name]),
    ...shared.flatMap((name) => environment[name] ? [`${name}=${environment[name]}`] : []),
    ...(installation.package ? [`MASTERD_HOME=${installation.homeDir}`] : []),
    `MASTERD_CONF_DIR=${confDir}`,
    ...(environment.FLINK_CONF_DIR ? [`FLINK_CONF_DIR=${confDir}`] : []),
    ...argv,
  ];
  return `env ${words.map(quoted).join(" ")}`;
}

function configScript(installation: Installation): string {
  return `${programDirOf(installation)}/bin/config.sh`;
}
