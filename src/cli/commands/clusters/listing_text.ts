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
  return table(titles, nodes.map((node) => row(node, zookeeper)), styledTitles(style));
}

export function listingJson(
  { nodes, isComplete }: ClusterListing,
  { root, namespace }: ZooKeeperConfiguration,
): string {
  const clusters = nodes.map((node) => ({
    clusterId: clusterId(node.path, root),
    path: node.path,
    state: node.kind,
    leader: leaderOf(node) ?? null,
    masters: "masters" in node ? node.masters : null,
    entries: "entries" in node ? node.entries : null,
    isConfigured: node.path === namespace,
  }));
  return inAscii(JSON.stringify({ root, clusters, isComplete }));
}

/** The path below the root. The root itself can also be a cluster. */
export function clusterId(path: string, root: string): string {
  if (path === root) return "/";
  return root === "/" ? path : path.slice(root.length);
}

function row(node: ListedNode, { root, namespace }: ZooKeeperConfiguration): string[] {
  const { masters, entries } = "masters" in node ? node : {};
  return [
    shortened(clusterId(node.path, root)),
    node.kind.replace("-", " "),
    shortened(leaderOf(node) ?? "-"),
    String(masters ?? "-"),
    String(entries ?? "-"),
    node.path === namespace ? "(configured here)" : "",
  ];
}

function leaderOf(node: ListedNode): string | undefined {
  return "leader" in node ? node.leader?.address : undefined;
}

function shortened(text: string): string {
  return text.length <= MAX_SHOWN ? text : `${text.slice(0, MAX_SHOWN)}...`;
}

// JSON.stringify() does not escape all control characters.
function inAscii(json: string): string {
  const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return json.replace(/[\u007f-\uffff]/g, escaped);
}
