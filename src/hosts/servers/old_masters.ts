/**
 * Finds masters before 0.3.0 among all services of an ensemble. They create nodes with a request that followers before
 * ZooKeeper 3.8.2 skip if their leader is newer (ZOOKEEPER-4026), so versions must not be mixed while they run.
 * @module
 */
import { isZkError, retryOnConnectionLoss } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { shortText } from "../../base/text/printable.ts";
import type { ZooKeeperConfiguration } from "../../config/configuration.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { openZooKeeper } from "../../coordination/command_session.ts";
import { findClusters } from "../../diagnosis/listing/find_clusters.ts";
import { electionLayout } from "../../election/layout.ts";
import { readRegistrations } from "../../election/registration.ts";

export interface OldMasters {
  readonly masters: readonly string[];
  /** The paths that could not be searched completely. */
  readonly unread: readonly string[];
}

const MAX_READS = 50_000;
const TIMEOUT_MS = 120_000;

export async function findOldMasters(
  zookeeper: ZooKeeperConfiguration,
  signal: AbortSignal,
): Promise<OldMasters> {
  // Other services may have another root, or another chroot.
  const quorum = zookeeper.servers.map(formatHostPort).join(",");
  await using zk = await openZooKeeper({ ...zookeeper, quorum }, { signal });
  return await abandonAfter(async (signal) => {
    const { nodes, isComplete } = await findClusters(zk, {
      root: "/",
      maxReads: MAX_READS,
      signal,
    });
    const masters: string[] = [];
    const unread = new Set(isComplete ? [] : ["/"]);
    for (const { path, kind } of nodes.filter(({ kind }) => kind !== "foreign")) {
      if (kind === "unreadable") unread.add(shortText(path));
      const read = () => readRegistrations(zk, electionLayout(path).masters, { signal });
      const registered = await retryOnConnectionLoss(read, { signal }).catch((error) => {
        if (!isZkError(error, "NoAuth")) throw error;
        unread.add(shortText(path));
        return [];
      });
      // Exactly the releases before 0.3.0 have this flag.
      for (const { participant } of registered.filter(({ givesNoTurns }) => givesNoTurns)) {
        masters.push(shortText(`${participant} of ${path}`));
      }
    }
    return { masters, unread: [...unread] };
  }, { act: "Listing the services of the ensemble", timeoutMs: TIMEOUT_MS, signal });
}
