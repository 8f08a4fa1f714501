import { join } from "node:path";
import { EXIT_CONFIGURATION } from "../base/exit_codes.ts";
import { ConfigError, type Place, type Problem, ProblemList } from "../base/config_error.ts";
import { listed } from "../base/text/phrases.ts";
import type { Environment } from "../config/environment.ts";
import { KEYS } from "../config/keys.ts";
import { type LoadedConfiguration, readConfiguration } from "../config/read_configuration.ts";
import {
  type ConfigurationSource,
  fromDynamicProperties,
  type MainFile,
} from "../config/sources.ts";
import { loadMasters, loadWorkers } from "../config/syntax/conf_file.ts";
import { formatHostPort, type HostPort } from "../config/values/host_port.ts";
import { isLoopback } from "../net/locality.ts";
import { OperationError } from "../hosts/errors.ts";
import { findProgramProblem } from "../supervisor/launch/program_check.ts";
import { type FlinkVersion, flinkVersion } from "./distribution.ts";
import { readFlinkFile } from "./main_file.ts";

/** A Flink distribution with its configuration. It has the same directories on all hosts. */
export interface FlinkInstallation extends LoadedConfiguration {
  readonly homeDir: string;
  readonly confDir: string;
  readonly version: FlinkVersion;
  /** Lets other code load the configuration as Flink reads it. */
  readonly reading: Pick<ConfigurationSource, "mainFile" | "environment">;
  /** The lines of the main file with which no daemon may start. Running ones can still be shown and stopped. */
  readonly refusals: readonly Problem[];
  readonly environment: Environment;
  /** All settings as text, including those that only Flink knows. */
  readonly values: ReadonlyMap<string, string>;
  readonly valuePlaces: ReadonlyMap<string, Place>;
  /** `key=value` of the command line. */
  readonly properties: readonly string[];
  /** The lines of conf/masters, with the port of the REST API. */
  readonly jobManagers: readonly HostPort[];
  /** The lines of conf/workers. */
  readonly workerHosts: readonly string[];
}

/** All other values are Flink's business, such as a storage that masterd does not support. */
const USED_KEY =
  /^(?:masterd\.|rest\.|env\.(?:ssh|pid|log\.dir)|high-availability\.(?:cluster-id|zookeeper\.(?!storageDir)))/;

const MODE_KEY = "high-availability.type";
/** The modes in which Flink does have high availability, but not by its own ZooKeeper services. */
const OTHER_SERVICES = /^(?:kubernetes|[\w$]+(?:\.[\w$]+)+)$/i;

/** @throws {ConfigError} also if Flink does not use ZooKeeper */
export async function loadFlink(source: ConfigurationSource): Promise<FlinkInstallation> {
  const { homeDir, confDir, dynamicProperties, zookeeperNamespace } = source;
  const version = flinkVersion(homeDir);
  const properties = [
    ...dynamicProperties,
    ...zookeeperNamespace === undefined ? [] : [`${KEYS.clusterId.name}=${zookeeperNamespace}`],
  ];
  const { own, effective, refusals, surprises } = await readFlinkFile(confDir, version);
  const { file } = own;
  // Flink's daemons do not read these.
  const environment = { ...source.environment, HIGH_AVAILABILITY: "", CONTAINER_ID: "" };
  // A line of another key that Flink rejects, too, must not prevent a stop.
  const isHarmless = (problem: Problem): boolean =>
    refusals.length > 0 && own.isComplete && own.problems.includes(problem) &&
    !own.settings.some(({ key, isUnreadable }) => isUnreadable && USED_KEY.test(key));
  const resolve = async (mainFile: MainFile) => {
    const reading = { mainFile, environment };
    const { problems: all, ...loaded } = await readConfiguration({ ...source, ...reading });
    const given = [...mainFile.settings, ...fromDynamicProperties(properties, new ProblemList())];
    const values = new Map(given.map(({ key, value }) => [key, value]));
    const relevant = all.filter((one) =>
      one.key === undefined ? !isHarmless(one) : USED_KEY.test(one.key)
    );
    const problems = relevant.length > 0 ? relevant : modeProblems(loaded, { values, file });
    return { loaded, given, values, problems, reading };
  };
  const asFlink = await resolve(effective);
  // Daemons can run from before the change of the file.
  const { loaded, given, values, problems, reading } = asFlink.problems.length > 0
    ? await resolve(own)
    : asFlink;
  // These name the line at which a mistake begins, and its correction.
  const ofSyntax = own.problems.filter((one) => one.key === undefined && isHarmless(one));
  const first = effective === own && ofSyntax.length > 0 ? ofSyntax : [...refusals, ...ofSyntax];
  const allRefusals = [
    ...first,
    ...asFlink.problems.filter(({ line }) => !line || !first.some((one) => one.line === line)),
  ];
  if (problems.length > 0) throw new ConfigError(effective === own ? problems : allRefusals);
  const { configuration, places } = loaded;
  const { env } = configuration;
  // The log directory is the only one of a distribution that is certain to be writable.
  const pidDir = places.has(KEYS.pidDir.name) ? env.pidDir : join(env.logDir, "run");
  const jobManagers = await loadJobManagers(loaded);
  const workerHosts = (await loadWorkers(confDir)).map(({ host }) => host);
  const hosts = new Set([...jobManagers.map(({ host }) => host), ...workerHosts]);
  const isDistributed = hosts.size > 1 && ![...hosts].some(isLoopback);
  return {
    ...loaded,
    configuration: { ...configuration, env: { ...env, pidDir } },
    warnings: [
      ...surprises,
      ...loaded.warnings.filter(({ key }) =>
        key?.startsWith("masterd.") || key === KEYS.clusterId.name
      ),
      ...isDistributed ? loopbackWarnings(values, file) : [],
    ],
    homeDir,
    confDir,
    version,
    reading,
    refusals: allRefusals,
    environment: source.environment,
    values,
    valuePlaces: new Map(given.map(({ key, place }) => [key, place])),
    properties,
    jobManagers,
    workerHosts,
  };
}

/** Call this before a daemon is started, or stopped for a restart. */
export function requireUsableFile({ refusals }: FlinkInstallation): void {
  if (refusals.length > 0) throw new ConfigError(refusals);
}

/** Throws unless this host has the Java that Flink's scripts would choose. */
export async function requireJava(
  { values, homeDir }: FlinkInstallation,
  environment: Environment,
): Promise<void> {
  const home = values.get("env.java.home") || environment.JAVA_HOME;
  const hasHome = home && await Deno.stat(home).then(({ isDirectory }) => isDirectory, () => false);
  const java = hasHome ? join(home, "bin/java") : "java";
  const problem = await findProgramProblem(java, { cwd: homeDir });
  if (problem === undefined) return;
  throw new OperationError(
    `Flink needs Java, but host ${Deno.hostname()} cannot run ${java}: ${problem}. ` +
      "Install it (apt-get install default-jre-headless), or set JAVA_HOME or env.java.home.",
    { exitCode: EXIT_CONFIGURATION },
  );
}

function modeProblems(
  { configuration, places }: LoadedConfiguration,
  { values, file }: { values: ReadonlyMap<string, string>; file: string },
): Problem[] {
  if (configuration.highAvailability.mode.kind === "zookeeper") return [];
  const { name, oldNames = [] } = KEYS.highAvailability;
  const mode = [MODE_KEY, name, ...oldNames].map((key) => values.get(key)?.trim()).find(Boolean);
  const missing = [KEYS.quorum, KEYS.storageDir].map(({ name }) => name)
    .filter((key) => !places.has(key) && !values.has(key));
  const reason = mode && OTHER_SERVICES.test(mode)
    ? `masterd reads the leader and the jobs from the nodes of Flink's own ZooKeeper services, ` +
      `and cannot follow the election of ${mode.includes(".") ? `the factory class ${mode}` : mode}`
    : "masterd needs Flink's high availability";
  return [{
    ...places.get(name) ?? { file },
    key: MODE_KEY,
    message: `must be zookeeper, because ${reason}` +
      (missing.length > 0 ? `; also set ${listed(missing)}` : ""),
  }];
}

async function loadJobManagers(
  { configuration: { confDir, rest } }: LoadedConfiguration,
): Promise<HostPort[]> {
  const bindPorts = [...rest.bindPort?.ports() ?? []];
  const entries = await loadMasters(confDir, { defaultPort: rest.port });
  return entries.map(({ host, webuiPort = rest.port }) => {
    const port = bindPorts.length === 1 ? bindPorts[0]! : webuiPort;
    if (port !== 0 && (bindPorts.length === 0 || bindPorts.includes(port))) return { host, port };
    throw new ConfigError([{
      file: join(confDir, "masters"),
      message: `the REST port of ${formatHostPort({ host, port })} is not known; ` +
        "write a port other than 0 that rest.bind-port allows",
    }]);
  });
}

/** Flink is shipped with `localhost` in these keys. */
function loopbackWarnings(values: ReadonlyMap<string, string>, file: string): Problem[] {
  const message = "is a loopback address, which the other hosts cannot reach; write ";
  return [
    "jobmanager.bind-host",
    "taskmanager.bind-host",
    "taskmanager.host",
    "rest.address",
    "rest.bind-address",
  ]
    .filter((key) => values.has(key) && isLoopback(values.get(key)!))
    .map((key) => ({
      file,
      key,
      message: message + (key.includes("bind") ? "0.0.0.0" : "the name of each host"),
    }));
}
