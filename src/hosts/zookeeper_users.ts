import { connect, openServer } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { delay, poll } from "../base/async/delay.ts";
import { findClusters, type ListedNode } from "../diagnosis/listing/find_clusters.ts";
import type { ZooKeeperConfiguration } from "../config/configuration.ts";
import { clientOptions } from "../coordination/zookeeper_access.ts";
import { ask, transport } from "../zookeeper/access/sockets.ts";
import { counted, listed } from "../base/text/phrases.ts";
import { sharedKeyOf } from "../zookeeper/access/settings.ts";
import { isRefused, stateOf } from "../diagnosis/ensemble/server_state.ts";
import { responds } from "./daemons/apache_zookeeper.ts";

const ASK_LIMIT_MS = 2000;
const LIST_LIMIT_MS = 10_000;
/** Connections of monitoring, and of daemons that have just stopped, are gone after this time. */
const RECOUNT_AFTER_MS = 1000;

/**
 * Describes who uses the servers after the daemons of this cluster have stopped; undefined if nobody does. Connections
 * reveal other programs, and clusters with another root or other credentials.
 */
export async function findOtherUsers(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<string | undefined> {
  const replies = await askServers(zookeeper, signal);
  if (replies.length === 0) {
    const lacksKey = sharedKeyOf(zookeeper.tls) && await isShutOut(zookeeper, signal);
    return lacksKey ? "possible other clients, which only a holder of its key can see" : undefined;
  }
  const clusters = await otherClusters(zookeeper, signal).catch(() => []);
  signal.throwIfAborted();
  if (clusters.length > 0) {
    return `${counted(clusters.length, "other cluster")}: ${listed(clusters)}`;
  }
  if (countClients(replies) === 0) return undefined;
  await delay(RECOUNT_AFTER_MS, { signal });
  const clients = countClients(await askServers(zookeeper, signal));
  return clients === 0 ? undefined : counted(clients, "other client");
}

/** Whether servers run, but none can be used with the key or the TLS settings of this configuration. */
export async function isShutOut(
  { servers, tls }: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<boolean> {
  const states = (await Promise.all(servers.map(async (server) => {
    // A missing key fails before any connection, also if the server is down.
    if (!await responds(server)) return [];
    // On a busy host, the probes that explain a closed connection can time out.
    return await poll(
      () => stateOf(server, { tls, limitMs: LIST_LIMIT_MS, signal }),
      (state) => state.kind === "serving" || state.kind === "not-serving" || isRefused({ state }),
      { timeoutMs: LIST_LIMIT_MS, intervalMs: RECOUNT_AFTER_MS, signal },
    );
  }))).flat();
  if (states.some(({ kind }) => kind === "serving")) return false;
  return states.some((state) => isRefused({ state }));
}

export async function isServing(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<boolean> {
  return (await askServers(zookeeper, signal)).length > 0;
}

/** The replies to `srvr` of the servers that can have clients. */
async function askServers(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<string[]> {
  const replies = await askWithin(ASK_LIMIT_MS, zookeeper, signal);
  // Servers that are only slow must not be stopped under other clusters.
  return replies.length > 0 ? replies : await askWithin(LIST_LIMIT_MS, zookeeper, signal);
}

async function askWithin(
  timeoutMs: number,
  { servers, tls }: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<string[]> {
  const options = { openSocket: transport(tls).openSocket, timeoutMs };
  const replies = await Promise.all(servers.map(({ host: hostname, port }) => {
    const request = async (signal: AbortSignal) =>
      await ask(await openServer({ hostname, port }, { ...options, signal }), "srvr", signal);
    return abandonAfter(request, { act: "Asking", timeoutMs, signal }).catch(
      () => [],
    );
  }));
  signal.throwIfAborted();
  return replies.flat().filter((reply) => !reply.includes("not currently serving"));
}

/** Each server also counts the connection that asks. */
function countClients(replies: readonly string[]): number {
  const counts = replies.map((reply) => Number(/^Connections: (\d+)/m.exec(reply)?.[1] ?? 0));
  return counts.reduce((sum, count) => sum + Math.max(0, count - 1), 0);
}

/** The paths of the other clusters that have a running master. */
export function otherClusters(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<string[]> {
  const { quorum, root, namespace } = zookeeper;
  return abandonAfter(async (signal) => {
    await using zk = await connect(quorum, { ...clientOptions(zookeeper), signal });
    const { nodes } = await findClusters(zk, { root, signal });
    return nodes.filter(isRunning).map(({ path }) => path).filter((path) => path !== namespace);
  }, { act: "Listing the clusters", timeoutMs: LIST_LIMIT_MS, signal });
}

function isRunning(node: ListedNode): boolean {
  return node.kind === "no-leader" || "leader" in node && node.leader !== undefined;
}
