import { withLimit } from "../base/async/abortable.ts";
import type { Configuration } from "../config/configuration.ts";
import { formatAddress } from "../config/values/host_port.ts";
import { electionLayout } from "../election/layout.ts";
import { findMaintenance, type Maintenance, readMaintenance } from "../election/maintenance.ts";
import { openZooKeeper } from "../election/services/command_session.ts";
import type { Host } from "./host.ts";

const LIMIT_MS = 3000;
/** Leaves time for another server: that of a host in maintenance may be powered off. */
const CONNECT_LIMIT_MS = 1000;

/** The hosts in maintenance; undefined if ZooKeeper does not answer, as before its start. */
export async function loadMaintenance(
  { highAvailability: { mode }, zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<Maintenance[] | undefined> {
  if (mode.kind !== "zookeeper") return [];
  try {
    return await withLimit(async (signal) => {
      const access = { ...zookeeper, connectionTimeoutMs: CONNECT_LIMIT_MS };
      // A name can have an IPv4 and an IPv6 address.
      await using zk = await openZooKeeper(access, {
        attempts: 2 * zookeeper.servers.length,
        signal,
      });
      return await readMaintenance(zk, { layout: electionLayout(zookeeper.namespace), signal });
    }, { act: "Reading the hosts in maintenance", timeoutMs: LIMIT_MS, signal });
  } catch {
    signal.throwIfAborted();
  }
}

/** Whether operations leave a daemon alone. Only a master has a port. */
export function isInMaintenance(
  { host, port }: { host: Host; port?: number },
  entries: readonly Maintenance[] | undefined,
): boolean {
  return findMaintenance(entries, formatAddress({ host: host.name, port })) !== undefined;
}
