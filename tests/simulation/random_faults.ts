import { MAX_FAILBACKS, PROBATION_MS } from "../../src/election/switchover/failback.ts";
import { Cluster, HOSTS, type Settings } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import type { Master } from "./master.ts";
import { World } from "./world.ts";

/** Affects the cluster, or one of its masters, for about `ms`. */
type Fault = (cluster: Cluster, victim: Master, ms: number) => unknown;

const TIMINGS = [[2000, 200], [4000, 250], [4000, 2000], [10_000, 2000], [40_000, 2000]] as const;
const PRIORITIES = [0, 0, 5, 10];
const EPISODES = 8;
/** In session timeouts: the expiry of a dead session, a promise, and a command that is stopping. */
const RECOVERY_LIMIT = 4;
/** The longest delay of a master after failed attempts to lead. */
const MAX_BACKOFF_MS = 30_000;

const restarting = (end: "kill" | "powerOff" | "stop"): Fault => (cluster, victim, ms) => {
  victim[end]();
  const { world } = cluster;
  const isOld = victim.isOld && world.chance(0.5);
  world.actor.after(world.pick([50, ms]), () => cluster.start(victim.name, { isOld }));
};

/** Each episode starts with one of these, so that the other faults often meet failsafe mode. */
const OUTAGES: Readonly<Record<string, Fault>> = {
  "HOST loses ZooKeeper": (cluster, { name }, ms) => cluster.separate(name, SERVERS, ms),
  "HOST loses ZooKeeper, and later the other masters, which restart": (cluster, { name }, ms) => {
    cluster.separate(name, SERVERS, ms);
    cluster.world.actor.after(cluster.world.between(0, ms / 2), () => {
      cluster.separate(name, HOSTS, ms / 2);
      for (const other of cluster.masters.values()) {
        if (other.name !== name) restarting("kill")(cluster, other, ms / 2);
      }
    });
  },
  "HOST gets no replies from ZooKeeper": ({ network }, { name }, ms) =>
    SERVERS.forEach((server) => network.cut(server, name, ms)),
  "a partition separates HOST and some masters from ZooKeeper and the rest": (
    cluster,
    { name },
    ms,
  ) => {
    const rest = HOSTS.filter((host) => host !== name && cluster.world.chance(0.4));
    for (const host of HOSTS.filter((host) => !rest.includes(host))) {
      cluster.separate(host, [...SERVERS, ...rest], ms);
    }
  },
  "ZooKeeper loses its quorum": ({ ensemble }, _, ms) => ensemble.stop(SERVERS.slice(1), ms),
  "ZooKeeper loses its leader silently": ({ ensemble }, _, ms) =>
    ensemble.isolate(SERVERS, ms / 10),
  "a server loses its leader silently": ({ ensemble, world }, _, ms) =>
    ensemble.isolate([world.pick(SERVERS)], ms),
  "ZooKeeper freezes": ({ ensemble }, _, ms) => ensemble.actor.freeze(ms),
  "ZooKeeper writes slowly": ({ ensemble, world, settings }, _, ms) =>
    ensemble.slow = {
      until: world.now + ms,
      writeMs: world.between(0, settings.sessionTimeoutMs / 2),
    },
};

const FAULTS: Readonly<Record<string, Fault>> = {
  ...OUTAGES,
  "HOST is killed": restarting("kill"),
  "HOST loses power": restarting("powerOff"),
  "HOST is stopped": restarting("stop"),
  "HOST freezes": (_, { actor }, ms) => actor.freeze(ms),
  "HOST cannot send to masters": ({ network }, { name }, ms) =>
    HOSTS.forEach((host) => network.cut(name, host, ms)),
  "HOST cannot send to a server": ({ network, world }, { name }, ms) =>
    network.cut(name, world.pick(SERVERS), ms),
  "a new master joins": (cluster) => cluster.start(HOSTS[cluster.settings.masterCount]!),
  "messages of masters are delayed and repeated": (cluster, _, ms) =>
    cluster.confusedUntil = cluster.world.now + ms,
  "a server restarts": ({ ensemble, world }, _, ms) => ensemble.stop([world.pick(SERVERS)], ms),
  "servers lag": ({ ensemble, world }, _, ms) => ensemble.lagsUntil = world.now + ms,
  "replies to writes are lost": ({ ensemble, world }, _, ms) =>
    ensemble.losesRepliesUntil = world.now + ms,
  "switchover to HOST": (cluster, { name }) => cluster.switchOver(`${name}:8081`),
  "pause": (cluster) => cluster.pause(),
  "maintenance of HOST": (cluster, { name }) => cluster.maintenanceOn(name),
  "maintenance of the leader": (cluster, { name }) =>
    cluster.maintenanceOn(cluster.leader?.name ?? name),
  "maintenance ends": (cluster, { name }) =>
    cluster.maintenanceOff([...cluster.inMaintenance][0] ?? name),
  "HOST gets another priority": ({ priorities, world }, { name }) =>
    priorities[name] = world.pick(PRIORITIES),
  "HOST is unfit": ({ unfitUntil, world }, { name }, ms) => unfitUntil[name] = world.now + ms,
};

export interface Run {
  settings: Settings;
  simulatedMs: number;
  commandCount: number;
  trace: readonly string[];
  violation?: string;
}

/** Runs a cluster through episodes of overlapping faults. The seed chooses its settings, too. */
export async function simulate(seed: number): Promise<Run> {
  using world = new World(seed);
  const [sessionTimeoutMs, tickTimeMs] = world.pick(TIMINGS);
  const settings: Settings = {
    sessionTimeoutMs,
    tickTimeMs,
    isFailsafe: world.chance(0.85),
    hasTokens: world.chance(0.7),
    masterCount: world.pick([1, 2, 2, 3, 3, 3, 5]),
    priorities: Object.fromEntries(HOSTS.map((host) => [host, world.pick(PRIORITIES)])),
    failbackDelayMs: world.pick([undefined, 1000, 2 * sessionTimeoutMs]),
  };
  world.actor.log(JSON.stringify(settings));
  const cluster = new Cluster(world, settings);
  for (const name of HOSTS.slice(0, settings.masterCount)) {
    cluster.start(name, { isOld: world.chance(0.05) });
  }
  let violation: string | undefined;
  try {
    await world.run(sessionTimeoutMs);
    for (let episode = 0; episode < EPISODES; episode++) {
      await injectFaults(cluster);
      await expectRecovery(cluster);
      await expectOrder(cluster);
    }
  } catch (error) {
    violation = (error as Error).message;
  }
  const { commandCount } = cluster;
  return { settings, simulatedMs: world.now, commandCount, trace: world.trace, violation };
}

async function injectFaults(cluster: Cluster): Promise<void> {
  const { world, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  let endsAt = world.now;
  for (let index = 0, count = world.between(1, 7); index < count; index++) {
    const isOutage = index === 0 && world.chance(0.7);
    const [name, fault] = world.pick(Object.entries(isOutage ? OUTAGES : FAULTS));
    const anyone = world.pick([...cluster.masters.values()]);
    const victim = world.chance(isOutage ? 0.8 : 0.2) ? cluster.leader ?? anyone : anyone;
    const ms = Math.round(world.between(0, world.pick([1, 4, 4, 4, 12]) * sessionTimeoutMs));
    world.actor.log(`fault for ${ms} ms: ${name.replace("HOST", victim.name)}`);
    fault(cluster, victim, ms);
    endsAt = Math.max(endsAt, world.now + ms);
    await world.run(world.between(0, world.pick([20, sessionTimeoutMs, sessionTimeoutMs])));
  }
  // Silent servers, delayed messages and the operator's commands outlast their faults.
  await world.run(Math.max(0, endsAt - world.now) + 4 * tickTimeMs + 2 * sessionTimeoutMs);
}

/** A leader must appear and write the state; during a pause too, unless an older version is in its way. */
async function expectRecovery(cluster: Cluster): Promise<void> {
  const { world, masters, counter, settings: { sessionTimeoutMs } } = cluster;
  world.actor.log("all faults have ended");
  if (masters.values().some(({ isOld }) => isOld)) cluster.resume();
  const isWell = () => {
    for (const { name, isOld } of masters.values()) cluster.start(name, { isOld });
    return cluster.counter > counter && cluster.leader !== undefined;
  };
  const limitMs = RECOVERY_LIMIT * sessionTimeoutMs + MAX_BACKOFF_MS;
  if (!await world.run(limitMs, isWell)) world.violate(`no working leader after ${limitMs} ms`);
  cluster.resume();
  await world.run(sessionTimeoutMs / 2);
}

/** The standbys must sort themselves, and no master may get more failbacks than the limit within its probation. */
async function expectOrder(cluster: Cluster): Promise<void> {
  const { world, masters, failbacks, settings: { sessionTimeoutMs } } = cluster;
  const counts = Map.groupBy(failbacks, String).values().map(({ length }) => length);
  if (world.now < PROBATION_MS && counts.some((count) => count > MAX_FAILBACKS)) {
    throw new Error(`leadership flaps: failbacks to ${failbacks.join()}`);
  }
  if (masters.values().some(({ isOld }) => isOld)) return;
  for (let attempt = 0; attempt < RECOVERY_LIMIT; attempt++) {
    const standbys = (await cluster.readQueue())?.slice(1);
    const ranks = standbys?.map((name) => cluster.rankOf(name));
    if (ranks?.every((rank, index) => rank >= (ranks[index + 1] ?? rank))) return;
    await world.run(sessionTimeoutMs);
  }
  throw new Error("the standbys are not in the order of their priorities");
}
