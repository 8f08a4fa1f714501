import { listed } from "../../base/text/phrases.ts";
import { deployConfiguration, deployTo, whyNotDeployable } from "../deploy/deploy.ts";
import { fetchSerials, newerHosts, readOwnSerial } from "../deploy/serial.ts";
import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import { daemonCommand, masterdCommand, type Operation } from "../installation.ts";
import { reloadCluster } from "../reload.ts";
import { unlistHost } from "./host_lists.ts";
import type { Removal } from "./plan.ts";

export interface RemovalResult {
  /** If not, the host still has its units and its old configuration. */
  readonly wasReached: boolean;
  /** One sentence for each step that must be repeated. */
  readonly problems: readonly string[];
}

const NOT_CLEARED = "It still has daemons or units.";

/** The hosts that answer and have the installation. Changes nothing, and throws if this host cannot update them. */
export async function findReachable(removal: Removal, operation: Operation): Promise<Host[]> {
  const { installation, installation: { confDir, homeDir }, output } = operation;
  await unlistHost(removal, { confDir, isDryRun: true });
  if (removal.isLocalOnly) return removal.host.isLocal ? [removal.host] : [];
  const hosts = [removal.host, ...removal.others];
  const remote = hosts.filter(({ isLocal }) => !isLocal);
  const obstacle = await whyNotDeployable(installation);
  if (obstacle !== undefined && !installation.package) {
    throw new OperationError(`Nothing was changed, because conf cannot be deployed. ${obstacle}`);
  }
  const directory = installation.package ? confDir : homeDir;
  const calls = new HostCalls(operation);
  const serials = await fetchSerials(remote, { ...operation, directory, calls });
  const [newer] = newerHosts(serials, { own: await readOwnSerial(directory) });
  if (newer !== undefined) {
    throw new OperationError(
      `Nothing was changed, because this host has missed a deployment. Run the command on ${newer}.`,
    );
  }
  for (const host of hosts) {
    const failure = calls.failureOf(host);
    if (failure) output.printError(`[WARN] Skipping ${host.name}: ${failure.reason}`);
  }
  return hosts.filter((host) => calls.failureOf(host) === undefined);
}

/** Updates the configuration everywhere, and clears the host. Its masters must have left the election. */
export async function applyRemoval(
  removal: Removal,
  reachable: readonly Host[],
  operation: Operation,
): Promise<RemovalResult> {
  const wasReached = reachable.includes(removal.host);
  const missed = removal.others.filter((host) => !reachable.includes(host)).map(({ name }) => name);
  await unlistHost(removal, operation.installation);
  if (removal.isLocalOnly) {
    const hasRemains = wasReached && !await clearHost(removal, operation);
    return { wasReached, problems: hasRemains ? [NOT_CLEARED] : [] };
  }
  const problems = [
    missed.length > 0 && `conf is not updated on ${listed(missed)}.`,
    // Also to the removed host, where start-cluster would otherwise start its master again.
    !await deploy(reachable, operation) && "The deployment has failed.",
    wasReached && !await clearHost(removal, operation) && NOT_CLEARED,
    !await reload(removal, operation) && "A daemon has rejected the configuration.",
  ];
  return { wasReached, problems: problems.filter((problem) => problem !== false) };
}

async function deploy(hosts: readonly Host[], operation: Operation): Promise<boolean> {
  const remote = hosts.filter(({ isLocal }) => !isLocal);
  const exitCode = operation.installation.package
    ? await deployConfiguration(remote, operation)
    : (await deployTo(remote, operation, { isPartial: true })).exitCode;
  return exitCode === 0;
}

async function clearHost({ host, server }: Removal, operation: Operation): Promise<boolean> {
  const { installation } = operation;
  const args = ["remove-units", "--local", ...server ? ["--keep-zookeeper"] : []];
  const calls = new HostCalls(operation);
  await calls.run([
    daemonCommand("stop-all", { kind: "worker", host, instance: 0 }, installation),
    daemonCommand("stop-all", { kind: "master", host }, installation),
    { host, command: masterdCommand(args, installation) },
  ]);
  return calls.exitCode === 0;
}

/** A daemon that is not running reads the files at its start, so that is only a warning. */
async function reload({ configuration }: Removal, operation: Operation): Promise<boolean> {
  const rows = await reloadCluster(configuration, operation);
  for (const { host, role, result } of rows) {
    if (result.kind === "reloaded") continue;
    const problems = result.problems.join("; ");
    operation.output.printError(`[WARN] The ${role} on ${host} has not reloaded: ${problems}`);
  }
  return !rows.some(({ result }) => result.kind === "rejected");
}
