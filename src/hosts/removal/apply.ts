import { listed } from "../../base/text/phrases.ts";
import { deployFiles, requireDeployable } from "../deploy/deploy.ts";
import { configuredServers, type Host } from "../host.ts";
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

const NOT_CLEARED = "It still has daemons or daemon units.";

/** The hosts that answer and have the installation. Changes nothing, and throws if this host cannot update them. */
export async function findReachable(removal: Removal, operation: Operation): Promise<Host[]> {
  const { installation: { confDir }, output } = operation;
  await unlistHost(removal, { confDir, isDryRun: true });
  if (removal.isLocalOnly) return removal.host.isLocal ? [removal.host] : [];
  const hosts = [removal.host, ...removal.others];
  const remote = hosts.filter(({ isLocal }) => !isLocal);
  const calls = new HostCalls(operation);
  await requireDeployable(remote, { ...operation, calls });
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
    !await deployFiles(reachable, operation) && "The deployment has failed.",
    wasReached && !await clearHost(removal, operation) && NOT_CLEARED,
    !await reload(removal, operation) && "A daemon has rejected the configuration.",
  ];
  return { wasReached, problems: problems.filter((problem) => problem !== false) };
}

async function clearHost({ host, server }: Removal, operation: Operation): Promise<boolean> {
  const { installation } = operation;
  const args = ["remove-units", "--local", ...server ? ["--keep-zookeeper"] : []];
  const calls = new HostCalls(operation);
  // A host that was replaced while it was down returns with its former server.
  const servers = server ? [] : await configuredServers(installation).catch(() => []);
  await calls.run([
    ...servers.length > 1
      ? [daemonCommand("stop-all", { kind: "server", host, id: 0 }, installation)]
      : [],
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
