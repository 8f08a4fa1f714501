/** Masters whose command fails, and what their cool-downs must not cause. */
import type { Fault } from "./bad_days.ts";
import { decodeMoves } from "../../src/election/move_record.ts";
import { type Cluster, layout } from "./cluster.ts";
import { failChecksEverywhere } from "./host_checks.ts";
import { DAMPING_MS, expectBestService, failAtRandom, repairAll } from "./lasting_faults.ts";
import type { Master } from "./master.ts";
import { expectLeader, expectRecovery, RECOVERY_LIMIT } from "./recovery.ts";
import { type Defect, DEFECTS, RESTART } from "./restarts.ts";

/** The attempts of one master before it gives up, and its longest restart delay. */
const TURN_MS = 4000 + RESTART.maxDelayMs;
const OBSERVED_DELAYS = 4;
const MAX_ROUNDS = 8;

export const FAILING_COMMANDS: Readonly<Record<string, Fault>> = {
  "the command fails on HOST": (_, victim, ms) => breakCommand(victim, { ms }),
  "the command fails on all hosts": ({ processes }, _, ms) =>
    processes.forEach((master) => breakCommand(master, { ms })),
};

/** Older versions sit out their cool-downs, so their commands do not fail here. */
export function breakCommand(
  { host, cluster: { world }, isOld, actor, restarts }: Master,
  { ms = Infinity, kind = world.pick(DEFECTS) }: {
    ms?: number;
    kind?: Defect["kind"];
  } = {},
): void {
  if (isOld) return;
  host.defect = { kind, until: world.now + ms };
  actor.after(0, () => restarts.applyDefect());
}

/** Defects that last are tried without other faults, so that it is known who should lead. */
export async function tryLastingDefects(cluster: Cluster): Promise<void> {
  const { world, processes, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  // They take many minutes, which are expensive with frequent heartbeats.
  if (!world.chance(tickTimeMs < 1000 ? 0.1 : 0.7) || processes.some(({ isOld }) => isOld)) return;
  await world.run(sessionTimeoutMs);
  await expectRecovery(cluster);
  const [leader, ...standbys] = (await cluster.readQueue() ?? []).map((name) =>
    cluster.masters.get(name)
  );
  // A replaced host may still be in the queue under the name of its replacement.
  const names = cluster.processes.filter(({ actor }) => !actor.isDead).map(({ name }) => name);
  if (leader === undefined || leader !== cluster.leader || new Set(names).size < names.length) {
    return;
  }
  const defect = world.chance(0.8) ? failAtRandom : world.pick([
    failEverywhere,
    failExceptOnOne,
    failWithUnfitStandbys,
    failDuringPause,
    ...cluster.settings.hasHostCheck ? [failChecksEverywhere] : [],
  ]);
  world.actor.log(`fault for good: ${defect.name}`);
  await defect(cluster, [leader, ...standbys.filter((one) => one !== undefined)]);
  repairAll(cluster);
  await expectRecovery(cluster);
}

/** Moves must become rare, and the command must be restarted with the longest delay. Then its host ends. */
export async function failEverywhere(cluster: Cluster, queue: readonly Master[]): Promise<void> {
  const { world, processes } = cluster;
  for (const master of processes) {
    breakCommand(master, { kind: world.pick(["crashes", "cannot-start"]) });
  }
  let last: Master | undefined;
  let count = 0;
  for (let round = 0; last === undefined; round++) {
    if (round > MAX_ROUNDS) throw new Error("moves do not become rare");
    const elected = processes.find(({ role, actor }) => role.term && !actor.isDead);
    const ended = elected?.role.term?.ended;
    await expectBestService(cluster, queue, TURN_MS);
    const before = elected?.restarts.attempts ?? 0;
    await world.run(OBSERVED_DELAYS * RESTART.maxDelayMs);
    if (ended?.aborted === false) [last, count] = [elected, elected!.restarts.attempts - before];
  }
  if (Math.abs(count - OBSERVED_DELAYS) > 1) {
    throw new Error(`the restart delays are ignored: ${count} attempts`);
  }
  last[world.pick(["kill", "powerOff", "stop"] as const)]();
  await world.run(RESTART.initialDelayMs);
}

/** The one master whose command works must lead, although it is unfit at first. */
export async function failExceptOnOne(cluster: Cluster, queue: readonly Master[]): Promise<void> {
  const { world, unfitUntil } = cluster;
  const healthy = queue.at(-1)!;
  // If an earlier outage is not over, these have had their move without damping.
  const { tried } = decodeMoves(cluster.ensemble.peek(layout.failback) ?? new Uint8Array());
  const dampingMs = Math.max(1, tried.length) * DAMPING_MS;
  unfitUntil[healthy.name] = Infinity;
  await world.run(TURN_MS);
  for (const master of cluster.processes) {
    if (master !== healthy) breakCommand(master, { kind: "cannot-start" });
  }
  await world.run(turnsMs(cluster, queue));
  delete unfitUntil[healthy.name];
  if (!await world.run(dampingMs + turnsMs(cluster, queue), () => healthy.isLeading)) {
    throw new Error(`no working leader, although ${healthy.name} could run the command`);
  }
}

/** A leader whose command fails for a while must not give up for standbys that know that they cannot run it. */
export async function failWithUnfitStandbys(
  cluster: Cluster,
  [leader]: readonly Master[],
): Promise<void> {
  const { world, unfitUntil } = cluster;
  for (const master of cluster.processes.filter((one) => one !== leader)) {
    unfitUntil[master.name] = Infinity;
    breakCommand(master, { kind: "cannot-start" });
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

function turnsMs({ settings }: Cluster, queue: readonly Master[]): number {
  return queue.length * TURN_MS + RECOVERY_LIMIT * settings.sessionTimeoutMs;
}
