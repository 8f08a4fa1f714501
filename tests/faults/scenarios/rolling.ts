import type { Cluster } from "../cluster.ts";
import { judgeNoFailover, type Outcome } from "../outcome.ts";
import { clusterOptions, inTurn, type Scenario } from "../scenario.ts";

/** With a shorter session timeout, servers cannot elect a leader before the lease ends. */
const MIN_TIMEOUT_MS = 10_000;

const OUTAGES = [
  { title: "rolling restart", run: rollingRestartOnce, minServers: 3 },
  { title: "kill -9 of the ZooKeeper leader", run: killLeaderOnce, minServers: 3 },
  { title: "restart of the only server", run: rollingRestartOnce, minServers: 1 },
];

/** Restarts of ZooKeeper servers that are shorter than the lease cause no failover. */
export const rollingScenario: Scenario = (context, setting) => {
  if (setting.sessionTimeoutMs < MIN_TIMEOUT_MS) return [];
  const outages = OUTAGES.filter(({ minServers }) =>
    minServers === 1 ? setting.servers === 1 : setting.servers >= minServers
  );
  return [{ ...inTurn(context, clusterOptions(context, setting), outages), isTimed: true }];
};

/** Restarts each server in turn, after the previous one is running again. */
export async function rollingRestartOnce(cluster: Cluster): Promise<Outcome> {
  await cluster.startRun();
  for (const server of cluster.quorum.servers) {
    await server.restart();
    await cluster.quorum.untilComplete();
    await cluster.settled();
  }
  return judgeNoFailover(cluster);
}

/** Kills the leader of the ensemble, and restarts it. */
export async function killLeaderOnce(cluster: Cluster): Promise<Outcome> {
  const { quorum } = cluster;
  await cluster.startRun();
  const server = await quorum.leader();
  await server.kill();
  await cluster.untilZooKeeperServes();
  await server.restart();
  await quorum.untilComplete();
  await cluster.settled();
  return judgeNoFailover(cluster);
}
