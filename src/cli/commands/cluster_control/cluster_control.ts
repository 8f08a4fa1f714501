import type { Configuration } from "../../../config/configuration.ts";
import { KEYS } from "../../../config/keys.ts";
import { localHostTest } from "../../../config/local_host.ts";
import { loadZooCfg } from "../../../config/syntax/conf_file.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { requireLease } from "../../../diagnosis/preflight/lease_check.ts";
import {
  type ClusterDaemons,
  controlDaemons,
  startEach,
  stopDaemons,
  tryMasters,
} from "../../../hosts/cluster_control.ts";
import { type ClusterLeadership, monitorCluster } from "../../../hosts/cluster_monitor.ts";
import { clusterHosts, installOnNewHosts } from "../../../hosts/deploy/deploy.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { createConfFromExample } from "../../../hosts/example_conf.ts";
import {
  configuredMasters,
  configuredServers,
  configuredWorkers,
  type Host,
  type ServerDaemon,
} from "../../../hosts/host.ts";
import type { Operation } from "../../../hosts/installation.ts";
import { isInMaintenance, loadMaintenance } from "../../../hosts/maintenance.ts";
import { requireSafeUnits } from "../../../hosts/program_units/protection.ts";
import { completeUnits } from "../../../hosts/units/cluster_units.ts";
import { findOtherUsers } from "../../../hosts/zookeeper_users.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { EXIT_CONFIGURATION, EXIT_OK } from "../../../base/exit_codes.ts";
import { runOperation } from "../../host_operation.ts";
import { completeInstallation } from "../../single_binary.ts";
import type { Options } from "../../options.ts";
import { completeQuorumStart } from "../../server_start.ts";
import { reportConfiguration } from "../hosts/hosts.ts";
import { status } from "../status/status.ts";
import { scriptPath } from "../../../os/own_program.ts";
import type { Setup } from "../../../config/change_needs.ts";
import { mastersOfLines } from "../../../diagnosis/collect/configured_cluster.ts";
import { findDeployedDaemons } from "../../../hosts/deployed/running_daemons.ts";
import { HostCalls } from "../../../hosts/host_calls.ts";

/** Starts or stops servers on their hosts, and returns the exit code. */
type ServerControl = (
  verb: "start" | "stop",
  servers: readonly ServerDaemon[],
  operation: Operation,
) => Promise<number>;

/** Starts the masters and workers that are not running. */
export async function startCluster(
  context: CommandContext,
  prepareUnits = completeUnits,
): Promise<number> {
  const isWaiting = context.options.durationMs("wait") !== undefined;
  rejectScriptSettings(context.options);
  await ensureConf(context);
  const loaded = await loadFor(context);
  const { configuration } = loaded;
  requireLease(loaded);
  const code = await runOperation(context, configuration, async (operation) => {
    const masters = await configuredMasters(configuration);
    const workers = await configuredWorkers(configuration);
    const servers = await managedServers(configuration, operation);
    const problems = await reportConfiguration(context);
    const doubtsStorage = problems.some(({ key }) => key === KEYS.storageDir.name);
    await requireSafeUnits(configuration, operation);
    let maintenance = await loadMaintenance(configuration, operation.signal);
    const isInService = (daemon: { host: Host }) => !isInMaintenance(daemon, maintenance);
    const listHosts = async () =>
      (await clusterHosts(configuration, operation.installation)).filter((host) =>
        isInService({ host })
      );
    if (configuration.isManaged) await installOnNewHosts(await listHosts(), operation);
    await prepareUnits({ ...operation, listHosts });
    const started: ServerDaemon[] = [];
    const noteStarts: ServerControl = async (_, due) => {
      const { exitCode, withSign } = await startEach(due, { ...operation, sign: "Starting " });
      started.push(...withSign);
      return exitCode;
    };
    const control = doubtsStorage ? noteStarts : controlDaemons;
    // The other hosts can form a cluster without those that fail, so each step runs in any case.
    const startQuorum = () =>
      startServers(servers.filter(isInService), { operation, context, control });
    let serverCode = await startQuorum();
    if (maintenance === undefined && servers.length > 0) {
      maintenance = await loadMaintenance(configuration, operation.signal);
      // Only now is it known whether the host that has failed may be down.
      if (serverCode !== EXIT_OK && !servers.every(isInService)) serverCode = await startQuorum();
    }
    for (const { name } of maintenance ?? []) context.print(`Skipped: ${name} (in maintenance).`);
    if (maintenance === undefined && servers.length === 0 && !isWaiting) {
      const quorum = configuration.zookeeper.servers.map(formatHostPort).join(",");
      context.printError(
        `warning: cannot read ZooKeeper at ${quorum}; no master leads until a quorum is running`,
      );
    }
    const dueMasters = masters.filter(isInService);
    context.print(startMessage(configuration, dueMasters.length));
    const trial = doubtsStorage
      ? await tryMasters(dueMasters, { ...operation, sign: `masterd: ${KEYS.storageDir.name}: ` })
      : undefined;
    if (trial?.haveAllFailed) {
      await controlDaemons("stop", started, operation);
      throw new OperationError(
        "The cluster was not started, because no master can use the storage.",
        trial,
      );
    }
    const daemons = [...trial ? [] : dueMasters, ...workers.filter(isInService)];
    const daemonCode = await controlDaemons("start", daemons, operation);
    return serverCode || trial?.exitCode || daemonCode;
  });
  // If a start failed, the cluster cannot become healthy.
  return isWaiting && code === EXIT_OK ? await status(context) : code;
}

/** Stops all masters and workers. */
export async function stopCluster(context: CommandContext): Promise<number> {
  rejectScriptSettings(context.options);
  const { configuration } = await loadFor(context);
  return await runOperation(context, configuration, async (operation) => {
    const servers = await managedServers(configuration, operation);
    return await stopDeployed(
      {
        masters: await configuredMasters(configuration),
        workers: await configuredWorkers(configuration),
        ...servers.length > 0 && { servers },
      },
      { ...operation, configuration },
    );
  });
}

/** Stops these daemons, and those of their kinds that conf no longer lists. Returns the exit code. */
export async function stopDeployed(
  listed: ClusterDaemons,
  { configuration, ...operation }: Operation & { configuration: Configuration },
): Promise<number> {
  const calls = new HostCalls(operation);
  const daemons = await findDeployedDaemons(listed, { ...operation, calls });
  const { setup } = daemons;
  const { zookeeper } = setup?.configuration ?? configuration;
  // Without the roles, the order of the stop is not ideal, but the cluster must stop all the same.
  const readLeadership = () =>
    currentLeadership(setup ?? { configuration }, operation).catch(() => undefined);
  return await stopDaemons(daemons, {
    ...operation,
    calls,
    readLeadership,
    findOtherUsers: () => findOtherUsers(zookeeper, operation.signal),
  });
}

/** Starts the servers of conf/zoo.cfg. */
export async function startZooKeeperQuorum(
  context: CommandContext,
  control: ServerControl = controlDaemons,
): Promise<number> {
  await ensureConf(context);
  const { configuration } = await loadFor(context);
  return await runOperation(context, configuration, async (operation) => {
    const servers = await configuredServers(operation.installation);
    if (servers.length > 0) return await startServers(servers, { operation, context, control });
    context.printError(
      "conf/zoo.cfg has no server line, such as server.1=localhost:2888:3888. No server was started.",
    );
    if (context.flink) return EXIT_CONFIGURATION;
    context.printError(await withoutServersAdvice(configuration, operation));
    return EXIT_CONFIGURATION;
  });
}

/** A server without data on the port of a stopped one would let the masters lead without their state. */
async function withoutServersAdvice(
  { zookeeper: { servers }, isManaged }: Configuration,
  { installation }: Operation,
): Promise<string> {
  const { clientPort } = await loadZooCfg(installation.confDir, installation);
  const isLocal = localHostTest();
  // `init` writes a line for each server of its own.
  const mayBeOwn = !isManaged && servers.length <= 1 &&
    servers.every(({ host, port }) => isLocal(host) && port === clientPort);
  return mayBeOwn
    ? "Unless another installation runs that ZooKeeper, start a single server on this host with: " +
      `${scriptPath("zookeeper.sh")} start 0`
    : `This service uses ZooKeeper at ${servers.map(formatHostPort).join(",")}. ` +
      "Start it from the installation that runs it, which has its data.";
}

/** Stops the servers of conf/zoo.cfg. */
export async function stopZooKeeperQuorum(
  context: CommandContext,
  control?: ServerControl,
): Promise<number> {
  const { configuration } = await loadFor(context);
  return await runOperation(context, configuration, async (operation) => {
    const listed = await configuredServers(operation.installation);
    if (control) return await control("stop", listed, operation);
    const shared = { ...operation, calls: new HostCalls(operation) };
    const { servers, hasOtherServers } = await findDeployedDaemons({ servers: listed }, shared);
    return await controlDaemons(hasOtherServers ? "stop-all" : "stop", servers, shared);
  });
}

async function ensureConf(context: CommandContext): Promise<void> {
  await completeInstallation(context);
  const { confDir } = findDirectories(context);
  if (await createConfFromExample(confDir)) {
    context.printError(`Created ${confDir} from ${confDir}.example.`);
  }
}

async function startServers(
  servers: readonly ServerDaemon[],
  { operation, context, control }: {
    operation: Operation;
    context: CommandContext;
    control: ServerControl;
  },
): Promise<number> {
  const code = await control("start", servers, operation);
  return await completeQuorumStart(servers.map(({ id }) => id), { ...operation, context, code });
}

/** The servers that start and stop with the cluster. */
export async function managedServers(
  { isManaged, highAvailability }: Configuration,
  { installation }: Operation,
): Promise<ServerDaemon[]> {
  return isManaged && highAvailability.mode.kind === "zookeeper"
    ? await configuredServers(installation)
    : [];
}

async function currentLeadership(
  { configuration, masters }: Pick<Setup, "configuration" | "masters">,
  operation: Operation,
): Promise<ClusterLeadership> {
  const { clusterId } = configuration.highAvailability;
  const expected = masters &&
    { clusterId, masters: mastersOfLines(masters, configuration), workerHosts: [] };
  await using cluster = await monitorCluster(configuration, { ...operation, expected });
  return await cluster.leadership();
}

function startMessage(
  { highAvailability: { mode }, zookeeper }: Configuration,
  masters: number,
): string {
  if (mode.kind === "none") return "Starting cluster.";
  const peers = ` and ${zookeeper.servers.length} peers in ZooKeeper quorum`;
  return `Starting HA cluster with ${masters} masters${mode.kind === "zookeeper" ? peers : ""}.`;
}

/** The scripts on each host read these keys from the file, for example to find the PID files. */
export function rejectScriptSettings(options: Options): void {
  const property = options.list("property").find((text) => text.startsWith("env."));
  if (property === undefined) return;
  throw new UsageError(
    `-D ${property}: set env.* keys in conf/flink-conf.yaml, because the stop scripts read them.`,
  );
}
