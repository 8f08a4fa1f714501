import type { LocalCluster, LocalClusterOptions } from "../../support/daemons/local_cluster.ts";
import { workerCluster } from "../../support/daemons/status.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

/** A `workerCluster()` for a test whose subject is not the ZooKeeper server. */
export function quickCluster(options: LocalClusterOptions = {}): Promise<LocalCluster> {
  const withServer = { ...options, server: { kind: quickKind } };
  return workerCluster(withServer);
}
