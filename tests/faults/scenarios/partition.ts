import { delay } from "../../../src/base/async/delay.ts";
import { leaseBudget } from "../../../src/election/lease.ts";
import { until } from "../../support/until.ts";
import type { Cluster } from "../cluster.ts";
import {
  blockLinks,
  blockQuorumLink,
  during,
  type Fault,
  halfOpen,
  refused,
  reset,
} from "../faults.ts";
import type { Master } from "../master.ts";
import { judgeFailover, judgeNoFailover, type Outcome } from "../outcome.ts";
import { clusterOptions, hasShortSession, inTurn, type Scenario } from "../scenario.ts";

/** Duration of a short partition, as a fraction of the remaining lease. */
const SHORT = 0.7;
/** The command gets SIGTERM this fraction of the session timeout before the lease ends. */
const STOP_GRACE = 0.25;
const MAX_PHASE_MS = 1000;

/** A fault of the leader's connections to ZooKeeper. */
export interface LinkFault {
  title: string;
  fault: (master: Master) => Fault;
  /**
   * The leader's requests still reach the servers and keep its session alive until its lease ends.
   */
  isHeard?: boolean;
}

export const LINK_FAULTS: readonly LinkFault[] = [
  { title: "traffic dropped", fault: (master) => blockLinks(master, "drop") },
  { title: "requests blocked", fault: (master) => blockLinks(master, "hold-requests") },
  {
    title: "responses blocked",
    fault: (master) => blockLinks(master, "hold-replies"),
    isHeard: true,
  },
  { title: "half-open connects", fault: halfOpen },
  { title: "connections refused", fault: refused },
  { title: "connections reset", fault: reset },
];

const { signal } = new AbortController();

/** A partitioned leader stops its command before another one starts. */
export const partitionScenario: Scenario = (context, setting) => {
  const links = inTurn(
    context,
    clusterOptions(context, setting),
    LINK_FAULTS.map((link) => (
      { title: link.title, run: (cluster) => partitionOnce(cluster, link) }
    )),
  );
  if (setting.servers === 1) return [links];
  const quorumLinks = inTurn(
    context,
    clusterOptions(context, setting, { hasQuorumLinks: true }),
    (["drop", "hold-requests", "hold-replies"] as const).map((mode) => (
      { title: `follower's link: ${mode}`, run: (cluster) => partitionFollowerOnce(cluster, mode) }
    )),
  );
  return [links, { ...quorumLinks, isTimed: hasShortSession(setting) }];
};

/** A short partition causes no failover. */
export const briefPartitionScenario: Scenario = (context, setting) => [{
  ...inTurn(
    context,
    clusterOptions(context, setting),
    LINK_FAULTS.map((link) => (
      { title: `${link.title}, briefly`, run: (cluster) => partitionBrieflyOnce(cluster, link) }
    )),
  ),
  // A session of 2 s leaves 240 ms for delays, which the start of another cluster's JVMs can use up.
  isTimed: hasShortSession(setting),
}];

/** Partitions the leader until another master leads. */
export async function partitionOnce(
  cluster: Cluster,
  { fault, isHeard = false }: LinkFault,
): Promise<Outcome> {
  const { leader, leadership: { epoch } } = await cluster.startRun();
  return await untilAnotherLeads(cluster, { epoch, fault: fault(leader), isHeard });
}

/**
 * Partitions the leader for less than its remaining lease, at a random time between two heartbeats.
 */
export async function partitionBrieflyOnce(
  cluster: Cluster,
  { fault }: LinkFault,
): Promise<Outcome> {
  const { leader } = await cluster.startRun();
  const { sessionTimeoutMs } = cluster.options;
  const { heldMs } = leaseBudget({ sessionTimeoutMs, tickTimeMs: cluster.tickTimeMs });
  // A new leader has the shorter lease of a standby at first.
  await until(() => leader.status(), (status) => (status.leader?.leaseLeftMs ?? 0) > heldMs);
  await delay(Math.random() * MAX_PHASE_MS, { signal });
  await during(fault(leader), (heldMs - sessionTimeoutMs * STOP_GRACE) * SHORT);
  // Long enough to notice a failover that had already begun.
  await delay(sessionTimeoutMs, { signal });
  await cluster.settled();
  return judgeNoFailover(cluster);
}

/**
 * Partitions the leader's ZooKeeper server from its own leader, while it keeps answering pings
 * (trap T1).
 */
export async function partitionFollowerOnce(
  cluster: Cluster,
  mode: "drop" | "hold-requests" | "hold-replies",
): Promise<Outcome> {
  const { quorum } = cluster;
  const zooKeeperLeader = await quorum.leader();
  const follower = quorum.servers.find((server) => server !== zooKeeperLeader)!;
  // After the previous run, it may still call itself a follower. A new session proves that it commits writes.
  await cluster.untilZooKeeperServes(follower.address);
  const { leader } = await cluster.settled();
  const ways = await restrictToOneServer(leader, quorum.servers.indexOf(follower));
  const { leader: current, leadership } = await cluster.startRun();
  if (current !== leader) throw new Error("The leader has changed before the partition began");
  const { begin, end, name } = blockQuorumLink(quorum.link!(follower, zooKeeperLeader), mode);
  const endAll = async () => {
    await end();
    await ways.open();
  };
  const fault = { name, begin, end: endAll };
  // The follower forwards the leader's reconnects to its own leader until it notices the partition.
  const isHeard = mode === "hold-replies";
  return await untilAnotherLeads(cluster, { epoch: leadership.epoch, fault, isHeard });
}

async function untilAnotherLeads(
  cluster: Cluster,
  { epoch, fault, isHeard }: { epoch: bigint; fault: Fault; isHeard: boolean },
): Promise<Outcome> {
  const { clock, sessionTimeoutMs } = cluster.options;
  const limitMs = cluster.takeoverLimitMs + (isHeard ? sessionTimeoutMs : 0);
  const beganMs = clock.now();
  await fault.begin();
  const next = await cluster.leadershipAfter(epoch, { limitMs }).finally(() => fault.end());
  await cluster.settled();
  return judgeFailover(cluster, { beganMs, epoch, next });
}

/** Restricts a master to one ZooKeeper server until `open` is called. */
async function restrictToOneServer(
  master: Master,
  index: number,
): Promise<{ open: () => Promise<void> }> {
  const others = master.links.filter((_, other) => other !== index);
  for (const link of others) {
    await link.setMode("refuse");
    link.cutConnections();
  }
  const way = master.links[index]!.address;
  await until(
    () => master.status(),
    ({ connection: { kind, server } }) => kind === "connected" && server === way,
  );
  return {
    open: async () => {
      for (const link of others) await link.setMode("pass");
    },
  };
}
