/** Announces a restart of ZooKeeper's servers to all clusters that use them, so that none pages for a missing server. */
import type { ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import type { Configuration } from "../../config/configuration.ts";
import {
  markOperation,
  type MarkOptions,
  openOperation,
} from "../../coordination/planned_operation.ts";
import { findClusters } from "../../diagnosis/listing/find_clusters.ts";
import { electionLayout, flinkNotifyPath } from "../../election/layout.ts";

const LIMIT_MS = 20_000;
const PARALLEL_MARKS = 16;

/** Like `openOperation()`. The other clusters may notify although this one does not. */
export function openServerOperation(
  configuration: Configuration,
  options: MarkOptions,
): Promise<AsyncDisposable | undefined> {
  const { zookeeper } = configuration;
  const markAll = async (zk: ZooKeeper, signal: AbortSignal): Promise<void> => {
    const marked = new Set([zookeeper.namespace]);
    // The own root comes first, because the nodes of other programs can use up the reads of a search.
    for (const root of new Set([zookeeper.root, "/"])) {
      const { nodes } = await findClusters(zk, { root, signal });
      const others = nodes.filter(({ kind, path }) => kind !== "foreign" && !marked.has(path));
      await inParallel(others, PARALLEL_MARKS, async ({ path: namespace }) => {
        marked.add(namespace);
        for (const path of [electionLayout(namespace).notify, flinkNotifyPath(namespace)]) {
          await markOperation(zk, { ...options, scope: "servers", path, zookeeper, signal });
        }
      });
    }
  };
  const limit = {
    act: "Informing the other clusters",
    timeoutMs: LIMIT_MS,
    signal: options.signal,
  };
  return openOperation(configuration, {
    ...options,
    markOthers: (zk) => abandonAfter((signal) => markAll(zk, signal), limit),
  });
}
