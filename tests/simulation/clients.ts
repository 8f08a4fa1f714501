/** What clients get, and what they could get. Both follow from the models, without the code under test. */
import { IPS } from "./addresses.ts";
import type { Cluster } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import type { Master } from "./master.ts";

/** The share of the networks in which clients get an answer. Without virtual addresses, they ask for the leader. */
export function servedShare({ ips, processes }: Cluster): number {
  const server = processes.find(({ restarts }) => restarts.isAnswering);
  if (server === undefined) return 0;
  if (ips.length === 0) return Number(server.isLeading);
  const { kernel } = server.host;
  return ips.filter((ip) => kernel.has(ip) && kernel.hasLink(ip)).length / ips.length;
}

/** The share that this master would certainly serve as the leader. */
export function possibleShare(master: Master): number {
  const { actor, cluster, host, restarts } = master;
  const { ips, settings, world } = cluster;
  const needsStorage = settings.hasFiles || settings.requiresState;
  const isBroken = actor.isDead || restarts.defect !== undefined ||
    hasSlowLink(master) || cluster.files?.withLostJobs.has(host) ||
    needsStorage && world.now < (host.storageOutage?.until ?? 0) ||
    settings.bindsAddress && !host.kernel.hasLink(IPS[0]);
  if (isBroken) return 0;
  if (ips.length === 0) return 1;
  const links = ips.filter((ip) => host.kernel.hasLink(ip)).length;
  // With a failing check it is impaired, too, and need not be preferred to a master that lacks a link.
  return Math.min(links, world.now < (host.checkFailure?.until ?? 0) ? 1 : links) / ips.length;
}

export function hasSlowLink({ cluster: { network }, host }: Master): boolean {
  return network.delayMs(SERVERS[0]!, host.node) > 0;
}
