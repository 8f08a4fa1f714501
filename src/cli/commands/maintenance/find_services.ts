import { parentPath, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import {
  clusterId,
  findCurrentClusters,
  type ListedNode,
} from "../../../diagnosis/listing/find_clusters.ts";
import { leaderOf, reportServices } from "../../../diagnosis/listing/service_report.ts";
import { electionLayout } from "../../../election/layout.ts";
import {
  type MaintenanceState,
  readMaintenanceState,
} from "../../../election/maintenance_change.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { errorMessage } from "../../errors.ts";
import { findHostName, hostOf } from "../../../hosts/host_names.ts";
import { leaderText, nameProblem, type Request } from "./one_service.ts";

/** A cluster that uses the host. */
export interface Service extends Request {
  id: string;
  /** Before any change. */
  before: MaintenanceState;
  /** As its masters report them; undefined for the configured service, which has conf/masters. */
  masterHosts: readonly string[] | undefined;
}

/** The configuration of other services is not known here, and their commands may be slow. */
const OTHER_TIMEOUT_MS = 300_000;

/** An operator who has emptied the host of one service may be about to reboot it. */
export async function warnOfOtherLeaders(zk: ZooKeeper, request: Request): Promise<void> {
  const { name, configuration: { zookeeper: { root, namespace } }, context, signal } = request;
  try {
    const host = hostOf(name);
    const { nodes } = await findCurrentClusters(zk, { root, signal });
    const ids = await ledBy(host, nodes.filter(({ path }) => path !== namespace), request);
    if (ids.length === 0) return;
    context.printError(printable(
      `warning: ${host} still leads ${listed(ids)}; ` +
        `to move all services, run \`masterd maintenance on ${host} --all\``,
    ));
  } catch (error) {
    signal.throwIfAborted();
    context.printError(`warning: other services may still lead there: ${errorMessage(error)}`);
  }
}

/** `obstacles` say why there may be more `services`; `skipped` describes the clusters that do not seem to use the host. */
export async function findServices(zk: ZooKeeper, request: Request) {
  const { configuration: local, context: { options }, signal } = request;
  const { nodes, isComplete } = await findCurrentClusters(zk, {
    root: local.zookeeper.root,
    signal,
  });
  const [services, skipped]: [Service[], string[]] = [[], []];
  const obstacles = isComplete ? [] : ["there are too many znodes to find all services"];
  for (const { report, ...node } of await reportServices(zk, nodes, { local, signal })) {
    const id = clusterId(node.path, local.zookeeper.root);
    if (node.kind === "unreadable") obstacles.push(`${id}: its znodes cannot be read`);
    if (report === undefined) continue;
    const isLocal = report.configuration === local;
    const configuration = isLocal ? local : await withOwnAcl(zk, report.configuration, signal);
    const own = {
      ...request,
      configuration,
      layout: electionLayout(node.path),
      acl: nodeAcl(configuration.zookeeper),
      timeoutMs: isLocal || options.text("timeout") ? request.timeoutMs : OTHER_TIMEOUT_MS,
    };
    const before = await readMaintenanceState(zk, own);
    const names = [
      ...before.masters,
      ...before.entries.map(({ name }) => name),
      ...report.hosts.map(formatHost),
      // A service that only uses the ZooKeeper server of the host would otherwise page for its reboot.
      ...node.kind === "alive" ? local.zookeeper.servers.map(({ host }) => formatHost(host)) : [],
    ];
    const name = isLocal && await nameProblem(before, own) === undefined
      ? request.name
      : await findHostName(request.name, names, signal);
    const masterHosts = isLocal ? undefined : report.masterHosts.map(formatHost);
    if (name !== undefined) services.push({ ...own, id, name, before, masterHosts });
    else if (report.hosts.length > 0) {
      skipped.push(`${id}: has no daemon on ${request.name}; ${leaderText(before)}`);
    } else if (!("isRetired" in node)) {
      skipped.push(
        `warning: ${id} is skipped, because none of its masters can be asked. If it has a stopped ` +
          `one on ${request.name}, run \`masterd maintenance on\` in its directory`,
      );
    }
  }
  return { services, obstacles, skipped, nodes };
}

/** The masters of another service must be able to read the nodes that are created for it. */
async function withOwnAcl(
  zk: ZooKeeper,
  configuration: Configuration,
  signal: AbortSignal,
): Promise<Configuration> {
  const { zookeeper } = configuration;
  const path = parentPath(electionLayout(zookeeper.namespace).masters);
  const { acl } = await retryOnConnectionLoss(() => zk.getAcl(path, { signal }), { signal });
  const isOpen = acl.some(({ id }) => id.scheme === "world");
  return { ...configuration, zookeeper: { ...zookeeper, acl: isOpen ? "open" : "creator" } };
}

/** The IDs of the clusters whose leader is on the host. */
export async function ledBy(
  host: string,
  nodes: readonly ListedNode[],
  { configuration, signal }: Request,
): Promise<string[]> {
  const ids: string[] = [];
  for (const node of nodes) {
    const leader = leaderOf(node);
    if (leader && await findHostName(host, [leader], signal)) {
      ids.push(clusterId(node.path, configuration.zookeeper.root));
    }
  }
  return ids;
}
