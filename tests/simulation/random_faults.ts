import { MAX_FAILBACKS } from "../../src/election/move_record.ts";
import { PROBATION_MS } from "../../src/master/policy/who_leads.ts";
import { IPS, LINK_FAULTS } from "./addresses.ts";
import { Cluster, HOSTS, type Settings } from "./cluster.ts";
import { BAD_DAYS, type Fault, restarting } from "./bad_days.ts";
import { SERVERS } from "./ensemble.ts";
import { FILES_FAULTS } from "./files_faults.ts";
import { FAILING_COMMANDS, tryLastingDefects } from "./failing_commands.ts";
import { expectPassingChecks, FAILING_CHECKS } from "./host_checks.ts";
import { tryLoneSurvivor } from "./lone_survivor.ts";
import { expectRecovery, RECOVERY_LIMIT, tidyUp } from "./recovery.ts";
import { PROGRAM_FAULTS } from "./stopped_program.ts";
import { STORAGE_FAULTS } from "./storage.ts";
import { VANISHING_NODES } from "./vanishing_nodes.ts";
import { World } from "./world.ts";

export const TIMINGS = [
  [1500, 125],
  [2000, 200],
  [3300, 250],
  [4000, 250],
  [4000, 2000],
  [10_000, 2000],
  [40_000, 2000],
] as const;
const PRIORITIES = [0, 0, 5, 10];
const EPISODES = 8;

/** Each episode starts with one of these, so that the other faults often meet failsafe mode. */
export const OUTAGES: Readonly<Record<string, Fault>> = {
  ...VANISHING_NODES,
  "HOST loses ZooKeeper": (cluster, { host: { node } }, ms) => cluster.separate(node, SERVERS, ms),
  "HOST loses ZooKeeper, and later the other masters, which restart": (
    cluster,
    { host: { node } },
    ms,
  ) => {
    cluster.separate(node, SERVERS, ms);
    cluster.world.actor.after(cluster.world.between(0, ms / 2), () => {
      cluster.separate(node, cluster.nodes, ms / 2);
      for (const other of cluster.processes) {
        if (other.host.node !== node) restarting("kill")(cluster, other, ms / 2);
      }
    });
  },
  "HOST gets no replies from ZooKeeper": ({ network }, { host: { node } }, ms) =>
    SERVERS.forEach((server) => network.cut(server, node, ms)),
  "a partition separates HOST and some masters from ZooKeeper and the rest": (
    cluster,
    { host: { node } },
    ms,
  ) => {
    const rest = cluster.nodes.filter((host) => host !== node && cluster.world.chance(0.4));
    for (const host of cluster.nodes.filter((host) => !rest.includes(host))) {
      cluster.separate(host, [...SERVERS, ...rest], ms);
    }
  },
  "ZooKeeper loses its quorum": ({ ensemble }, _, ms) => ensemble.stop(SERVERS.slice(1), ms),
  "ZooKeeper loses its leader silently": ({ ensemble }, _, ms) =>
    ensemble.isolate(SERVERS, ms / 10),
  "a server loses its leader silently": ({ ensemble, world }, _, ms) =>
    ensemble.isolate([world.pick(SERVERS)], ms),
  "HOST is lost together with ZooKeeper's leader": (cluster, master, ms) => {
    cluster.ensemble.isolate(SERVERS, cluster.world.between(200, 600));
    return restarting("powerOff")(cluster, master, ms);
  },
  "HOST is killed, a standby freezes for about a lease, and evictions are slow": (
    cluster,
    master,
    ms,
  ) => {
    const { world, ensemble, settings: { sessionTimeoutMs } } = cluster;
    world.pick(cluster.processes).actor.freeze(sessionTimeoutMs * world.between(0.9, 1.2));
    world.actor.after(200, () => ensemble.isolate(SERVERS, 200));
    const writeMs = world.between(0, sessionTimeoutMs / 3);
    ensemble.slow = { until: world.now + 2 * sessionTimeoutMs, writeMs, isOnlyDeleting: true };
    return restarting("kill")(cluster, master, ms);
  },
  "ZooKeeper freezes": ({ ensemble }, _, ms) => ensemble.actor.freeze(ms),
  "ZooKeeper writes slowly": ({ ensemble, world, settings }, _, ms) =>
    ensemble.slow = {
      until: world.now + ms,
      writeMs: world.between(0, settings.sessionTimeoutMs / 2),
    },
};

const FAULTS: Readonly<Record<string, Fault>> = {
  ...OUTAGES,
  ...FAILING_COMMANDS,
  ...PROGRAM_FAULTS,
  ...FAILING_CHECKS,
  ...LINK_FAULTS,
  ...STORAGE_FAULTS,
  "the link from ZooKeeper to HOST is slow": (cluster, { host }, ms) =>
    cluster.slowDown(host.node, { ms }),
  "the leader is killed, and a network fails during the takeover": async (cluster, victim, ms) => {
    const { world, hosts, settings: { loadMs = 0 } } = cluster;
    restarting("kill")(cluster, cluster.leader ?? victim, ms);
    await world.run(world.between(0, loadMs + 100));
    for (const { kernel } of hosts) kernel.cutLink(IPS[0], ms);
  },
  "HOST is killed": restarting("kill"),
  "HOST loses power": restarting("powerOff"),
  "HOST is stopped": restarting("stop"),
  "HOST freezes": (_, { actor }, ms) => actor.freeze(ms),
  "HOST cannot send to masters": ({ network, nodes }, { host: { node } }, ms) =>
    nodes.forEach((host) => network.cut(node, host, ms)),
  "HOST cannot send to a server": ({ network, world }, { host: { node } }, ms) =>
    network.cut(node, world.pick(SERVERS), ms),
  "a new master joins": (cluster) => cluster.start(HOSTS[cluster.settings.masterCount]!),
  "messages of masters are delayed and repeated": (cluster, _, ms) =>
    cluster.peers.confusedUntil = cluster.world.now + ms,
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
  const addressCount = world.pick([0, 1, 2, 2]);
  const settings: Settings = {
    sessionTimeoutMs,
    tickTimeMs,
    isFailsafe: world.chance(0.85),
    hasTokens: world.chance(0.7),
    masterCount: world.pick([1, 2, 2, 3, 3, 3, 5]),
    priorities: Object.fromEntries(HOSTS.map((host) => [host, world.pick(PRIORITIES)])),
    failbackDelayMs: world.pick([undefined, 1000, 2 * sessionTimeoutMs]),
    // Some servers grant no extension, or only a part of it.
    maxSessionTimeoutMs: [sessionTimeoutMs, sessionTimeoutMs + tickTimeMs][seed % 7],
    trustsExpiry: seed % 5 === 0,
    isForgetful: seed % 6 === 5,
    hasHostCheck: seed % 3 !== 0,
    requiresState: world.chance(0.4),
    addressCount,
    bindsAddress: addressCount > 0 && world.chance(0.5),
    loadMs: world.pick([0, 0, 1000, 12_000]),
    // They are slow.
    hasFiles: seed % 8 === 0,
  };
  world.actor.log(JSON.stringify(settings));
  const cluster = new Cluster(world, settings);
  // Versions without failsafe mode are held back only by what ZooKeeper and conf/masters say about them.
  const hasBadDays = world.chance(0.6) || settings.hasFiles;
  for (const name of cluster.configured) {
    cluster.start(name, { isForeign: !hasBadDays && world.chance(0.1) });
  }
  let violation: string | undefined;
  try {
    await world.run(sessionTimeoutMs);
    for (let episode = 0; episode < EPISODES; episode++) {
      await injectFaults(cluster, settings.hasFiles ? FILES_FAULTS : hasBadDays ? BAD_DAYS : {});
      await expectRecovery(cluster);
      await expectPassingChecks(cluster);
      await expectOrder(cluster);
      await tidyUp(cluster);
      await tryLastingDefects(cluster);
    }
    await tryLoneSurvivor(cluster);
  } catch (error) {
    violation = (error as Error).message;
  }
  const { commandCount } = cluster;
  return { settings, simulatedMs: world.now, commandCount, trace: world.trace, violation };
}

async function injectFaults(
  cluster: Cluster,
  badDays: Readonly<Record<string, Fault>>,
): Promise<void> {
  const { world, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  let endsAt = world.now;
  for (let index = 0, count = world.between(1, 7); index < count; index++) {
    const isOutage = index === 0 && world.chance(0.7);
    const isBadDay = Object.keys(badDays).length > 0 && world.chance(index === 0 ? 0.6 : 0.15);
    const [name, fault] = world.pick(
      Object.entries(isBadDay ? badDays : isOutage ? OUTAGES : FAULTS),
    );
    const anyone = world.pick(cluster.processes);
    if (anyone === undefined) break;
    const victim = world.chance(index === 0 ? 0.8 : 0.2) ? cluster.leader ?? anyone : anyone;
    const ms = Math.round(world.between(0, world.pick([1, 4, 4, 4, 12]) * sessionTimeoutMs));
    world.actor.log(`fault for ${ms} ms: ${name.replace("HOST", victim.host.node)}`);
    await fault(cluster, victim, ms);
    endsAt = Math.max(endsAt, world.now + ms);
    await world.run(world.between(0, world.pick([20, sessionTimeoutMs, sessionTimeoutMs])));
  }
  // Silent servers, delayed messages and the operator's commands outlast their faults.
  await world.run(Math.max(0, endsAt - world.now) + 4 * tickTimeMs + 2 * sessionTimeoutMs);
}

/** The standbys must sort themselves, and no master may get more failbacks than the limit within its probation. */
async function expectOrder(cluster: Cluster): Promise<void> {
  const { world, processes, failbacks, settings: { sessionTimeoutMs } } = cluster;
  const counts = Map.groupBy(failbacks, String).values().map(({ length }) => length);
  if (world.now < PROBATION_MS && counts.some((count) => count > MAX_FAILBACKS)) {
    throw new Error(`leadership flaps: failbacks to ${failbacks.join()}`);
  }
  if (processes.some(({ isForeign }) => isForeign)) return;
  for (let attempt = 0; attempt < RECOVERY_LIMIT; attempt++) {
    const queue = await cluster.readQueue();
    // A name does not tell a replaced host from its replacement.
    const isUnique = (name: string) => queue!.indexOf(name) === queue!.lastIndexOf(name);
    const ranks = queue?.slice(1).filter(isUnique).map((name) =>
      cluster.masters.get(name)?.isCoolingDown ? -1 : cluster.priorities[name] ?? 0
    );
    if (ranks?.every((rank, index) => rank >= (ranks[index + 1] ?? rank))) return;
    await world.run(sessionTimeoutMs);
  }
  throw new Error("the standbys are not in the order of their priorities");
}
