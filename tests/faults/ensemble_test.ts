/** Like quick_test.ts, for the faults that need several ZooKeeper servers. */

import { firstOrAll, fullTest, shortOrFull } from "../support/full_run.ts";
import { testSeed } from "../support/random_source.ts";
import { assertNoFailures, assertShortFailover, startCluster } from "./small_cluster.ts";
import { LINK_FAULTS, partitionBrieflyOnce, partitionFollowerOnce } from "./scenarios/partition.ts";
import { interleaveOnce } from "./scenarios/random.ts";
import { rollingRestartOnce } from "./scenarios/rolling.ts";
import { apacheTest } from "../support/zookeeper_kind.ts";

const fullApacheTest = shortOrFull(fullTest, apacheTest);

apacheTest(
  "T1: a leader connected to a partitioned follower stops before another master leads",
  async () => {
    await using cluster = await startCluster({ servers: 3, hasQuorumLinks: true });
    for (const mode of firstOrAll(1, ["drop", "hold-requests", "hold-replies"] as const)) {
      await assertShortFailover(cluster, () => partitionFollowerOnce(cluster, mode));
    }
  },
);

fullApacheTest(
  "a rolling restart of three servers and a short partition do not change the leader",
  async () => {
    await using cluster = await startCluster({ servers: 3, sessionTimeoutMs: 10_000 });
    const [linkFault] = LINK_FAULTS;
    const outcomes = [
      await rollingRestartOnce(cluster),
      await partitionBrieflyOnce(cluster, linkFault!),
    ];
    outcomes.forEach(assertNoFailures);
  },
);

fullApacheTest(
  "random interleavings of faults end with one leader, and there are never two",
  async () => {
    await using cluster = await startCluster({ servers: 3, masters: 3, hasQuorumLinks: true });
    const seed = testSeed();
    for (let index = 0; index < 2; index++) {
      assertNoFailures(
        await interleaveOnce(cluster, seed + index),
      );
    }
  },
);
