import type { ZooKeeperConfiguration } from "../../../config/configuration.ts";
import type { ClusterListing, ListedNode } from "../../../diagnosis/listing/find_clusters.ts";
import { styledTitles, table } from "../../../base/text/table.ts";
import { PLAIN, type Style } from "../../../base/text/style.ts";

/** Longer than any valid name or address. */
const MAX_SHOWN = 300;

export function listingTable(
  { nodes }: ClusterListing,
  zookeeper: ZooKeeperConfiguration,
  style: Style = PLAIN,
): string {
  const titles = ["CLUSTER-ID", "STATE", "LEADER", "MASTERS", "ENTRIES", ""];
  const rows = nodes.map((node) => describe(node, zookeeper)).map((cluster) => [
    shortened(cluster.clusterId),
    cluster.state.replace("-", " "),
    shortened(cluster.leader ?? "-"),
    cluster.masters,
    cluster.entries,
    cluster.isConfigured ? "(configured here)" : "",
  ]);
  return table(titles, rows, styledTitles(style));
}

export function listingJson(
  { nodes, isComplete }: ClusterListing,
  zookeeper: ZooKeeperConfiguration,
): string {
  const clusters = nodes.map((node) => describe(node, zookeeper));
  return inAscii(JSON.stringify({ root: zookeeper.root, clusters, isComplete }));
}

/** The path below the root. The root itself can also be a cluster. */
export function clusterId(path: string, root: string): string {
  if (path === root) return "/";
  return root === "/" ? path : path.slice(root.length);
}

function describe(node: ListedNode, { root, namespace }: ZooKeeperConfiguration) {
  return {
    clusterId: clusterId(node.path, root),
    path: node.path,
    state: node.kind,
    leader: "leader" in node ? node.leader?.address ?? null : null,
    masters: "masters" in node ? node.masters : null,
    entries: "entries" in node ? node.entries : null,
    isConfigured: node.path === namespace,
  };
}

function shortened(text: string): string {
  return text.length <= MAX_SHOWN ? text : `${text.slice(0, MAX_SHOWN)}...`;
}

// JSON.stringify() does not escape all control characters.
function inAscii(json: string): string {
  const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return json.replace(/[\u007f-\uffff]/g, escaped);
}
