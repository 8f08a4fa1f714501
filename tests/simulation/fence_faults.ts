/** Random faults in a cluster with a fence agent. holder.ts and fence_device.ts have the rules. */
import { deviceOf } from "./claims.ts";
import { Cluster, layout, type Settings } from "./cluster.ts";
import { ENDINGS, machineOf, OBSTACLES, repair } from "./disk_faults.ts";
import { SERVERS } from "./ensemble.ts";
import { BOOT_MS, DEVICE_FAULTS } from "./fence_device.ts";
import type { Master } from "./master.ts";
import type { Run } from "./random_faults.ts";
import { rebootAllHosts, rebootSwitch } from "./routine_work.ts";
import { VANISHING_NODES } from "./vanishing_nodes.ts";
import { World } from "./world.ts";

type Fault = (victim: Master, ms: number) => void;

export const WAIT_MS = 15_000;
export const FENCE_SETTINGS = {
  sessionTimeoutMs: 10_000,
  tickTimeMs: 1000,
  disk: "hooks",
  claims: { policy: { waitMs: WAIT_MS } },
} as const;
const EPISODES = 2;
const LONGEST_MS = 40_000;
const RECOVERY_MS = 200_000;

/** systemd starts the daemon again, unless its host loses power first. */
export function crash(master: Master, ms = Infinity): void {
  const { actor, cluster, host } = master;
  if (actor.isDead || deviceOf(master).isSilent) return;
  machineOf(master).hadToLeave = true;
  master.kill();
  machineOf(master).actor.after(ms, () => cluster.boot(host));
}

/** Each episode begins with one of these on the leader. */
const LOSSES: Readonly<Record<string, Fault>> = {
  pause: (victim, ms) => deviceOf(victim).pause(ms),
  pauseWithClock: (victim, ms) => deviceOf(victim).pause(ms, { stopsClock: true }),
  powerLoss: (victim) => deviceOf(victim).cutPower(),
  partition: ENDINGS.partition,
  lossOfZooKeeper: ENDINGS.lossOfZooKeeper,
  crash,
  vanishingNode(victim, ms): void {
    const { cluster } = victim;
    for (const master of cluster.processes) machineOf(master).hadToLeave = true;
    cluster.world.pick(Object.values(VANISHING_NODES))(cluster, victim, ms);
  },
  failingCleanup(victim, ms): void {
    const { world } = victim.cluster;
    const { shell, failingStop, hangingStop, slowFlush } = OBSTACLES;
    world.pick([shell, failingStop, hangingStop, slowFlush])(machineOf(victim), ms);
    world.pick([crash, ENDINGS.daemonStop, ENDINGS.forcedSwitchover, breakProgram])(victim, ms);
  },
  switchReboot(victim, ms): void {
    const { world } = victim.cluster;
    const outageMs = Math.max(ms / 2, 3000);
    rebootSwitch(victim, { outageMs, lateMs: ms / 2, answerMs: world.between(0, 1000) });
  },
  blackout({ cluster: { processes, ensemble, world } }, ms): void {
    ensemble.stop(SERVERS, ms / 2);
    for (const device of processes.map(deviceOf).filter(({ isOn }) => isOn)) {
      device.cutPower();
      device.restorePower(world.between(BOOT_MS, LONGEST_MS));
    }
  },
};

const FAULTS: Readonly<Record<string, Fault>> = {
  ...LOSSES,
  daemonStop: ENDINGS.daemonStop,
  switchover: ENDINGS.switchover,
  outage: ({ cluster }, ms) => cluster.ensemble.stop(SERVERS.slice(1), ms),
  lostReplies: ({ cluster: { ensemble, world } }, ms) =>
    ensemble.losesRepliesUntil = world.now + ms,
  laggingServers: ({ cluster: { ensemble, world } }, ms) => ensemble.lagsUntil = world.now + ms,
  lateAnswers: ({ cluster: { peers, world } }, ms) => peers.confusedUntil = world.now + ms,
  pauseOfFailovers: ({ cluster }) => cluster.pause({ isForced: true }),
  programStop: ({ cluster }) => cluster.program.request("stop"),
};

export function breakProgram(master: Master): void {
  const machine = machineOf(master);
  machine.beforeStart = "failed";
  machine.unit("db").file.failsToStart = true;
  machine.actor.after(0, () => ENDINGS.programCrash(master));
}

export async function simulateFencing(seed: number): Promise<Run> {
  using world = new World(seed);
  const settings: Settings = {
    ...FENCE_SETTINGS,
    disk: seed % 4 === 0 ? "units" : "hooks",
    masterCount: world.pick([2, 3, 3]),
    isFailsafe: world.chance(0.5),
    hasTokens: world.chance(0.7),
  };
  world.actor.log(JSON.stringify(settings));
  const cluster = new Cluster(world, settings);
  for (const name of cluster.configured) cluster.start(name);
  let violation: string | undefined;
  try {
    await expectFencedRecovery(cluster);
    if (world.chance(0.3)) await rebootCluster(cluster);
    for (let episode = 0; episode < EPISODES; episode++) {
      await injectFaults(cluster);
      await expectFencedRecovery(cluster);
    }
  } catch (error) {
    violation = (error as Error).message;
  }
  const { commandCount } = cluster;
  return { settings, simulatedMs: world.now, commandCount, trace: world.trace, violation };
}

/** It precedes all faults, after which a late order could interrupt it. */
async function rebootCluster(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const afterMs = world.between(20, 2000);
  const [cleanupMs, lateMs] = [afterMs + world.between(100, 2000), world.between(0, LONGEST_MS)];
  world.actor.log("reboot of all hosts");
  await rebootAllHosts(cluster.leader!, { afterMs, cleanupMs, lateMs });
  await world.run(lateMs);
  await expectFencedRecovery(cluster);
}

async function injectFaults(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const devices = cluster.processes.map(deviceOf);
  for (const device of devices.filter(() => world.chance(0.5))) {
    device.fault = world.pick(DEVICE_FAULTS);
    world.actor.log(`the device of ${device.host.name} is ${device.fault}`);
    world.actor.after(world.between(0.5, 2) * LONGEST_MS, () => device.fault = undefined);
  }
  const progress = (): string =>
    cluster.processes.map((one) => [machineOf(one).claim, deviceOf(one).orders, !one.role.term])
      .join();
  let endsAt = world.now;
  for (let index = 0, count = world.between(1, 6); index < count; index++) {
    const [name, fault] = world.pick(Object.entries(index === 0 ? LOSSES : FAULTS));
    const elected = cluster.processes.find((one) => one.role.term && !deviceOf(one).isSilent);
    const victim = (index === 0 || world.chance(0.6)) && elected || world.pick(cluster.processes);
    const ms = Math.round(world.between(0, LONGEST_MS));
    world.actor.log(`fault for ${ms} ms: ${name} on ${victim.name}`);
    fault(victim, ms);
    endsAt = Math.max(endsAt, world.now + ms);
    // The next fault often follows a step of a takeover closely.
    const before = progress();
    await world.run(world.between(0, LONGEST_MS), () => progress() !== before);
    await world.run(world.between(0, world.pick([10, 3000, 10_000])));
  }
  await world.run(Math.max(0, endsAt - world.now));
}

/** The operator repairs everything, but does not switch on a host that a master has switched off. */
export async function expectFencedRecovery(cluster: Cluster): Promise<void> {
  const { world, ensemble } = cluster;
  for (let ms = 0, goodMs = 0; goodMs < 5000; ms += 1000) {
    if (ensemble.peek(layout.pause)) cluster.resume();
    if (ensemble.peek(layout.program.stop)) cluster.program.request("start");
    for (const master of cluster.processes) {
      const device = deviceOf(master);
      device.fault = undefined;
      repair(machineOf(master));
      if (!device.debtor || isForgotten(master)) device.restorePower();
      if (!device.isSilent) cluster.boot(master.host);
    }
    await world.run(1000);
    const absent = cluster.processes.find((master) => deviceOf(master).isSilent);
    goodMs = !absent && cluster.leader?.holder?.isServing ? goodMs + 1000 : 0;
    if (ms < RECOVERY_MS) continue;
    throw new Error(absent ? `${absent.name} stays off` : "no working leader");
  }
}

/** No master can know of an order whose sender has died, if its victim has ended the claim before the order arrived. */
function isForgotten(victim: Master): boolean {
  const { cluster } = victim;
  const { debtor, wasRecorded } = deviceOf(victim);
  // Late orders can also hit all hosts.
  return debtor!.actor.isDead && !wasRecorded ||
    cluster.processes.every((master) => deviceOf(master).debtor);
}
