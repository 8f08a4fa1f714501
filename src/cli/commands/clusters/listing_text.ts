import type { ZooKeeperConfiguration } from "../../../config/configuration.ts";
import { clusterId } from "../../../diagnosis/listing/find_clusters.ts";
import type { ListedService } from "../../../diagnosis/listing/service_report.ts";
import { styledTitles, table } from "../../../base/text/table.ts";
import { PLAIN, type Style } from "../../../base/text/style.ts";

export interface ServiceListing {
  nodes: readonly ListedService[];
  isComplete: boolean;
}

/** Longer than any valid name or address. */
const MAX_SHOWN = 300;

export function listingTable(
  { nodes }: ServiceListing,
  zookeeper: ZooKeeperConfiguration,
  style: Style = PLAIN,
): string {
  const titles = [
    "CLUSTER-ID",
    "STATE",
    "LEADER",
    "MASTERS",
    "ENTRIES",
    "PROGRAM",
    "ADDRESS",
    "VERDICT",
    "FAILOVER",
    "",
  ];
  const rows = nodes.map((node) => describe(node, zookeeper)).map((cluster) => [
    shortened(cluster.clusterId),
    cluster.isRetired ? "retired" : cluster.state.replace("-", " "),
    shortened(cluster.leader ?? "-"),
    cluster.masters,
    cluster.entries,
    cluster.program,
    shortened(cluster.addresses.join()) || null,
    cluster.verdict?.severity,
    cluster.failover?.state,
    cluster.isConfigured ? "(configured here)" : "",
  ]);
  return table(titles, rows, styledTitles(style));
}

export function listingJson(
  { nodes, isComplete }: ServiceListing,
  zookeeper: ZooKeeperConfiguration,
): string {
  const clusters = nodes.map((node) => describe(node, zookeeper));
  return inAscii(JSON.stringify({ root: zookeeper.root, clusters, isComplete }));
}

function describe(node: ListedService, { root, namespace }: ZooKeeperConfiguration) {
  return {
    clusterId: clusterId(node.path, root),
    path: node.path,
    state: node.kind,
    ..."isRetired" in node && { isRetired: true },
    leader: "leader" in node ? node.leader?.address ?? null : null,
    masters: "masters" in node ? node.masters : null,
    entries: "entries" in node ? node.entries : null,
    program: node.report?.program ?? null,
    addresses: node.report?.addresses ?? [],
    verdict: node.report?.verdict ?? null,
    failover: node.report?.failover ?? null,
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
