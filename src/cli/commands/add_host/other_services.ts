/** What ZooKeeper knows beyond this service: the other services that use it, and the hosts of its servers. */
import { isZkError, retryOnConnectionLoss } from "#zookeeper";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { ProblemList } from "../../../base/config_error.ts";
import type { Configuration } from "../../../config/configuration.ts";
import type { HostPort } from "../../../config/values/host_port.ts";
import { parseZooServer } from "../../../config/zoo_cfg/server_address.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { clusterId, findClusters } from "../../../diagnosis/listing/find_clusters.ts";
import { runningMasters } from "../../../diagnosis/listing/service_report.ts";

export interface OtherServices {
  readonly running: { id: string; masters: HostPort[] }[];
  /** The IDs of those that have no running master, but are not retired. */
  readonly stopped: string[];
  /** Why there may be more. */
  readonly obstacles: string[];
}

const LIMIT_MS = 30_000;
/** Each server of an ensemble publishes its own list of servers here. */
const CONFIG_NODE = "/zookeeper/config";

export async function listOtherServices(
  { zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<OtherServices> {
  const { root, namespace } = zookeeper;
  await using zk = await openZooKeeper(zookeeper, { signal });
  return await abandonAfter(async (signal) => {
    const { nodes, isComplete } = await findClusters(zk, { root, signal });
    const found: OtherServices = { running: [], stopped: [], obstacles: [] };
    if (!isComplete) found.obstacles.push("there are too many znodes to find all services");
    for (const node of nodes.filter(({ path }) => path !== namespace)) {
      const id = clusterId(node.path, root);
      if (node.kind === "unreadable") found.obstacles.push(`the znodes of ${id} cannot be read`);
      if (!("masters" in node) || "isRetired" in node) continue;
      const masters = await runningMasters(zk, node, signal);
      if (masters.length > 0) found.running.push({ id, masters });
      else found.stopped.push(id);
    }
    return found;
  }, { act: "Listing the clusters", timeoutMs: LIMIT_MS, signal });
}

/** None for a single server, and below a chroot. */
export async function readEnsembleHosts(
  { zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<string[]> {
  await using zk = await openZooKeeper(zookeeper, { signal });
  const read = (signal: AbortSignal) =>
    retryOnConnectionLoss(() => zk.getData(CONFIG_NODE, { signal }), { signal });
  const node = await abandonAfter(read, { act: "Reading the servers", timeoutMs: LIMIT_MS, signal })
    .catch((error) => {
      if (!isZkError(error, "NoNode", "NoAuth")) throw error;
    });
  return [...new TextDecoder().decode(node?.data).matchAll(/^server\.\d+=(.+)$/gm)]
    .flatMap(([, line]) => new ProblemList().attempt({}, () => parseZooServer(line!))?.host ?? []);
}
