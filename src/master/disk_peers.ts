/** Asks the other masters which listed disks they have, without waiting for a host that is gone. */

import type { WebClient } from "../api/client/web_client.ts";
import { aborted } from "../base/async/abortable.ts";
import { delay } from "../base/async/delay.ts";
import { runTogether } from "../base/async/run_together.ts";
import { type HostPort, readHostPort } from "../config/values/host_port.ts";
import { type MasterStatus, requestStatus } from "../diagnosis/collect/master_status.ts";
import { connect } from "../net/connect.ts";
import type { DiskPeers } from "../supervisor/units/disk_holders.ts";

/** Hosts that share a disk are close, and a kernel accepts or refuses a connection however busy its daemon is. */
const CONNECT_STEPS_MS = [40, 5, 5];

export interface PeerOptions {
  startedAt: Date;
  web: WebClient;
  clusterId: string;
}

export function diskPeers(others: DiskPeers["others"], options: PeerOptions): DiskPeers {
  return {
    others,
    ask: async (name, how) => (await askPeer(name, { ...options, ...how }))?.heldDisks ?? [],
    async askUnlisted(name, signal) {
      const status = await askPeer(name, { ...options, isExpected: false, signal });
      return status && (status.unlistedDisks ?? []);
    },
  };
}

/** Rejects if the master is silent. Undefined if conf/masters has another name for this master. */
export async function askPeer(
  name: string,
  { web, clusterId, startedAt, isExpected, signal }:
    & PeerOptions
    & Parameters<DiskPeers["ask"]>[1],
): Promise<MasterStatus | undefined> {
  const master = readHostPort(name);
  let status: MasterStatus | undefined;
  await runTogether([
    async (signal) => ({ status } = await requestStatus(master, { web, maxWorkers: 0, signal })),
    async (signal) =>
      (isExpected || !web.isDirect(master) || await hostAnswers(master, signal)) && aborted(signal),
  ], signal);
  if (status?.clusterId !== clusterId) throw new Error(`${name} does not answer`);
  const isOwn = status.node.pid === Deno.pid && status.node.startedAt === startedAt.toISOString();
  return isOwn ? undefined : status;
}

async function hostAnswers(
  { host: hostname, port }: HostPort,
  signal: AbortSignal,
): Promise<boolean> {
  let hasAnswered = false;
  await runTogether([
    async (signal) => {
      await connect({ hostname, port }, { signal }).then(
        (tcp) => tcp.close(),
        () => signal.throwIfAborted(),
      );
      hasAnswered = true;
    },
    // In steps, because after a stall of this process, a timeout is noticed before the connection.
    async (signal) => {
      for (const ms of CONNECT_STEPS_MS) await delay(ms, { signal });
    },
  ], signal);
  return hasAnswered;
}
