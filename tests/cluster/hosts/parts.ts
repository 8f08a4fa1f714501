/** The faults of the host-loss campaign, and their limits. */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../support/until.ts";
import type { Network } from "../../support/hosts/network.ts";
import { ask, startScript } from "../scripts.ts";
import { holder, signal, startKeepalived } from "../systems.ts";
import type { Period } from "../witness.ts";
import type { ClusterOptions, InitCluster, Observation } from "./cluster.ts";

export interface Part extends ClusterOptions {
  /**
   * The time until a standby evicts the leader, with room for an election if ZooKeeper loses its own leader.
   * Without it, the command must not be interrupted.
   */
  evictionMs?: number;
  /** A part with a duration runs once. */
  minutes?: number;
  /**
   * What must arrive within one lease, so that the command keeps running. Beside all other clusters, it can lack the
   * processor time, which would be a second fault. Only parts with the same value run at the same time.
   */
  reliesOn?: "election" | "promises";
  run(cluster: InitCluster, durationMs: number): Promise<Observation>;
}

/** Longer than a session, which ZooKeeper restarts after an election. */
const AFTERMATH_MS = 8000;
const LOADS = [
  ...Array<string>(3).fill("while :; do :; done"),
  "while dd if=/dev/zero of=/opt/load bs=1M count=1024 conv=fsync status=none; do :; done",
];

const ROWS: Record<string, Part> = {
  "leader": { evictionMs: 3500, run: (cluster) => loseHost(cluster, "leader", "follower") },
  "leader+zk": { evictionMs: 4250, run: (cluster) => loseHost(cluster, "leader", "leader") },
  "standby+zk": { reliesOn: "election", run: (cluster) => loseHost(cluster, "standby", "leader") },
  "quorum": { reliesOn: "promises", run: (cluster) => loseQuorum(cluster, 25_000) },
  "long-quorum": { reliesOn: "promises", minutes: 10, run: loseQuorum },
};

export const PARTS: Readonly<Record<string, Part>> = {
  ...ROWS,
  ...Object.fromEntries(
    Object.entries(ROWS).map(([name, row]) => [
      `vip-${name}`,
      { ...row, hasVirtualIp: true },
    ]),
  ),
  "fast": { ...ROWS.leader!, failoverTime: "2s", evictionMs: 2250 },
  "load": { minutes: 30, run: runUnderLoad },
};

/** Silently disconnects the host whose master and ZooKeeper server have these roles. */
async function loseHost(
  cluster: InitCluster,
  master: "leader" | "standby",
  server: "leader" | "follower",
): Promise<Observation> {
  const serverLeader = await cluster.whole();
  const followers = cluster.hosts.filter((host) => host !== serverLeader);
  const follower = followers[Math.floor(Math.random() * followers.length)]!;
  const victim = server === "leader" ? serverLeader : follower;
  const leader = master === "leader" ? victim : follower;
  await cluster.moveLeader(leader);
  await settle();
  if (await cluster.whole() !== serverLeader) {
    throw new Error("ZooKeeper's leader has changed without a fault");
  }
  if (await cluster.leader() !== leader) {
    throw new Error(`${leader.name} has lost leadership without a fault`);
  }
  return await cluster.observe(async () => {
    await victim.isolate();
    if (master === "standby") await sleep(AFTERMATH_MS);
    await cluster.leader(victim);
    // An old command that is still running must have time to show.
    await sleep(1000);
    await victim.plug();
    await cluster.whole();
  });
}

async function loseQuorum(cluster: InitCluster, durationMs: number): Promise<Observation> {
  await cluster.whole();
  await settle();
  const victims = cluster.hosts.toSpliced(Math.floor(Math.random() * cluster.hosts.length), 1);
  return await cluster.observe(async () => {
    for (const host of victims) signal(host, /QuorumPeerMain/, "SIGKILL");
    await sleep(durationMs);
    await Promise.all(
      victims.map((host) =>
        cluster.operate(`bin/zookeeper.sh start ${cluster.hosts.indexOf(host) + 1}`, host)
      ),
    );
    await cluster.whole();
    await sleep(AFTERMATH_MS);
  });
}

/** All hosts share the processors and the disk, so the load affects each of them. */
function runUnderLoad(cluster: InitCluster, durationMs: number): Promise<Observation> {
  const seconds = durationMs / 1000;
  return cluster.observe(async () => {
    await Promise.all(LOADS.map(async (script) => {
      // In its own session, like a daemon, because Linux may share the processors among sessions.
      const command = `setsid --wait timeout ${seconds} sh -c '${script}'`;
      const { code, errors } = await cluster.hosts[0]!.run(command, { limitS: seconds + 120 });
      if (code !== 124) throw new Error(`The load ended early: ${errors}`);
    }));
  });
}

/** Starts keepalived on hosts 4 to 6. Returns a function that measures the loss of the host with its address. */
export async function keepalivedLoss(network: Network): Promise<() => Promise<Observation>> {
  const hosts = network.hosts.slice(3);
  await startScript(hosts[0]!, "service/shared_state.ts").waitForLine("Listening");
  const system = await startKeepalived(hosts, `http://${hosts[0]!.addresses[0]}:7100`);
  const witnesses = hosts.map((host) => startScript(host, "witness.ts", ...system.ips));
  const report = async () => (await Promise.all(witnesses.map((one) => ask<Period>(one)))).flat();
  return async () => {
    await until(report, ({ length }) => length === 1, { intervalMs: 500 });
    const victim = await holder(system);
    await settle();
    const startMs = Date.now();
    await victim.isolate();
    await holder(system, victim);
    await sleep(1000);
    const [old, next] = (await report()).sort((one, other) => one.from - other.from);
    await victim.plug();
    return {
      failoverMs: next!.from - startMs,
      isInterrupted: true,
      hasOverlap: next!.from < old!.to,
    };
  };
}

/** Faults occur at a random point between two heartbeats. */
function settle(): Promise<void> {
  return sleep(1500 + Math.random() * 1000);
}
