/** Masters whose command fails, and what their cool-downs must not cause. */
import type { Fault } from "./bad_days.ts";
import type { Cluster } from "./cluster.ts";
import { failChecksEverywhere } from "./host_checks.ts";
import {
  electedMaster,
  expectBestService,
  failAtRandom,
  outageLimitMs,
  repairAll,
  TURN_MS,
} from "./lasting_faults.ts";
import type { Master } from "./master.ts";
import { expectLeader, expectRecovery } from "./recovery.ts";
import { type Defect, DEFECTS, RESTART } from "./restarts.ts";

export const FAILING_COMMANDS: Readonly<Record<string, Fault>> = {
  "the command fails on HOST": (_, victim, ms) => breakCommand(victim, { ms }),
  "the command fails on all hosts": ({ processes }, _, ms) =>
    processes.forEach((master) => breakCommand(master, { ms })),
};

/** Foreign masters sit out their cool-downs, so their commands do not fail here. */
export function breakCommand(
  { host, cluster: { world }, isForeign, actor, restarts }: Master,
  { ms = Infinity, kind = world.pick(DEFECTS) }: {
    ms?: number;
    kind?: Defect["kind"];
  } = {},
): void {
  if (isForeign) return;
  host.defect = { kind, until: world.now + ms };
  actor.after(0, () => restarts.applyDefect());
}

/** Defects that last are tried without other faults, so that it is known who should lead. */
export async function tryLastingDefects(cluster: Cluster): Promise<void> {
  const { world, processes, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  // They take many minutes, which are expensive with frequent heartbeats.
  if (
    !world.chance(tickTimeMs < 1000 ? 0.1 : 0.7) || processes.some(({ isForeign }) => isForeign)
  ) return;
  await world.run(sessionTimeoutMs);
  await expectRecovery(cluster);
  const queue = await cluster.readQueue() ?? [];
  // After a renaming, `cluster.masters` may have a dead process under a name that another host uses.
  const running = cluster.processes.filter(({ actor }) => !actor.isDead);
  const [leader, ...standbys] = queue.map((name) => running.find((one) => one.name === name));
  // A replaced host may still be in the queue under the name of its replacement.
  const names = running.map(({ name }) => name);
  if (leader === undefined || leader !== cluster.leader || new Set(names).size < names.length) {
    return;
  }
  const defect = world.chance(0.8) ? failAtRandom : world.pick([
    failEverywhere,
    failExceptOnOne,
    failDuringPause,
    ...cluster.ips.length > 0 ? [failWithUnfitStandbys] : [],
    ...cluster.settings.hasHostCheck ? [failChecksEverywhere] : [],
  ]);
  world.actor.log(`fault for good: ${defect.name}`);
  await defect(cluster, [leader, ...standbys.filter((one) => one !== undefined)]);
  repairAll(cluster);
  await expectRecovery(cluster);
}

/** The masters must take turns and keep their restart delays. Then one of them is repaired, or the leader's host ends. */
export async function failEverywhere(cluster: Cluster, queue: readonly Master[]): Promise<void> {
  const { world, processes } = cluster;
  for (const master of processes) {
    breakCommand(master, { kind: world.pick(["crashes", "cannot-start"]) });
  }
  const attempts = () => processes.reduce((sum, { restarts }) => sum + restarts.attempts, 0);
  await expectBestService(cluster, queue, 3 * queue.length * TURN_MS);
  const before = attempts();
  await expectBestService(cluster, queue, 4 * TURN_MS);
  // Delays that double leave room for five attempts in each turn.
  if (attempts() - before > 5 * 5) {
    throw new Error(`the restart delays are ignored: ${attempts() - before} attempts`);
  }
  if (world.chance(0.5)) {
    world.pick(queue).host.defect = undefined;
    return await expectBestService(cluster, queue, 0);
  }
  electedMaster(cluster)?.[world.pick(["kill", "powerOff", "stop"] as const)]();
  await world.run(RESTART.initialDelayMs);
}

/** The one master whose command works must lead, although a file seems to be missing there. */
export async function failExceptOnOne(cluster: Cluster, queue: readonly Master[]): Promise<void> {
  const { world, unfitUntil } = cluster;
  const healthy = queue.at(-1)!;
  unfitUntil[healthy.name] = Infinity;
  await world.run(TURN_MS);
  for (const master of cluster.processes) {
    if (master !== healthy) breakCommand(master, { kind: "cannot-start" });
  }
  if (!await world.run(outageLimitMs(cluster, queue.length - 1), () => healthy.isLeading)) {
    throw new Error(`no working leader, although ${healthy.name} could run the command`);
  }
}

/** A leader whose command fails for a while must not give up for standbys that know that they cannot serve. */
export async function failWithUnfitStandbys(
  cluster: Cluster,
  [leader]: readonly Master[],
): Promise<void> {
  const { world, ips } = cluster;
  for (const { host } of cluster.processes.filter((one) => one !== leader)) {
    for (const ip of ips) host.kernel.cutLink(ip, Infinity);
  }
  await world.run(TURN_MS);
  breakCommand(leader!, { ms: TURN_MS });
  await expectBestService(cluster, [leader!], TURN_MS);
  await expectLeader(cluster);
}

/** Nor must it give up for standbys that a pause holds back. */
export async function failDuringPause(
  cluster: Cluster,
  [leader]: readonly Master[],
): Promise<void> {
  cluster.pause();
  await cluster.world.run(cluster.settings.sessionTimeoutMs);
  breakCommand(leader!, { ms: TURN_MS });
  await expectBestService(cluster, [leader!], TURN_MS);
  await expectLeader(cluster);
}
