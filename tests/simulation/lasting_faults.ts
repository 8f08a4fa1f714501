/** Faults that nobody repairs: the masters must serve what they can, and moves that do not help must become rare. */
import { IPS } from "./addresses.ts";
import { hasSlowLink, possibleShare, servedShare } from "./clients.ts";
import { type Cluster, layout } from "./cluster.ts";
import { breakCommand } from "./failing_commands.ts";
import { breakCheck } from "./host_checks.ts";
import type { Master } from "./master.ts";
import { recoveryMs } from "./recovery.ts";
import { DEFECTS, readyTimeoutMs } from "./restarts.ts";
import { breakStorage } from "./storage.ts";

/** The longest time for which the manual lets a leader wait that still serves some clients. */
export const DAMPING_MS = 600_000;
/** Moves are rare if, after these, there are at most two in that time. */
const EARLY_MOVES = 8;
/** The length of a turn from the third round, according to the manual. */
export const TURN_MS = 20_000;
/** An observation does not end this soon after a move. */
const QUIET_MS = 25_000;
const SAMPLE_MS = 250;

type LastingFault = [name: string, inject: (victim: Master) => void];

/** Combines up to three faults, each on the leader, a standby or all masters, with an event that needs a start. */
export async function failAtRandom(cluster: Cluster, queue: readonly Master[]): Promise<void> {
  const { world, settings: { sessionTimeoutMs, tickTimeMs } } = cluster;
  const leader = queue[0]!;
  if (world.chance(0.15)) cluster.pause();
  await world.run(sessionTimeoutMs);
  const isPaused = cluster.ensemble.peek(layout.pause) !== undefined;
  if (queue.length > 2 && world.chance(0.3)) cluster.slowDown(queue[1]!.host.node);
  for (let count = world.pick([1, 1, 2, 3]); count > 0; count--) {
    const [name, inject] = world.pick(faultsOf(cluster));
    const victims = world.pick([[leader], [queue[1] ?? leader], [world.pick(queue)], queue, queue]);
    world.actor.log(`fault for good on ${victims.map(({ host }) => host.node)}: ${name}`);
    victims.forEach(inject);
    await world.run(world.between(0, world.pick([20, 20_000])));
  }
  // The others would rightly wait for a leader that was paused, or has unsaved files.
  const ends = isPaused || cluster.files ? [] : ["stop", "powerOff"] as const;
  const event = world.pick(["nothing", "program restart", ...ends] as const);
  world.actor.log(`and then: ${event}`);
  if (event === "program restart") cluster.program.request("restart");
  else if (event !== "nothing") leader[event]();
  const candidates = ends.some((end) => end === event) ? queue.slice(1) : queue;
  // The cost of simulated time is mostly that of the heartbeats.
  const ms = world.pick([60_000, 60_000, (queue.length > 3 ? 100 : 1000) * tickTimeMs]);
  await expectBestService(cluster, isPaused ? [leader] : candidates, ms);
}

/** Watches the clients for at least `ms`, and until they get what the best of these masters can serve. */
export async function expectBestService(
  cluster: Cluster,
  candidates: readonly Master[],
  ms: number,
): Promise<void> {
  const { world, world: { now: start } } = cluster;
  const share = Math.max(0, ...candidates.map(possibleShare));
  const limitMs = outageLimitMs(
    cluster,
    candidates.filter((one) => possibleShare(one) === 0).length,
  );
  const irreplaceable = candidates.length === 1 && candidates[0]!.isPublished &&
      !hasSlowLink(candidates[0]!)
    ? candidates[0]
    : undefined;
  let [downMs, degradedMs, moves, turns, endsAt] = [0, 0, 0, 0, start + ms];
  let elected = electedMaster(cluster);
  while (world.now < endsAt || servedShare(cluster) < share) {
    if (await world.run(SAMPLE_MS, () => irreplaceable?.isPublished === false)) {
      throw new Error("a leader is unpublished although no other master can lead");
    }
    const elapsedMs = Math.round(world.now - start);
    const next = electedMaster(cluster);
    if (next !== undefined && next !== elected) {
      if (elected && possibleShare(elected) > 0) moves++;
      else turns++;
      if (elapsedMs < DAMPING_MS && share > 0) endsAt = Math.max(endsAt, world.now + QUIET_MS);
      elected = next;
    }
    const served = servedShare(cluster);
    // A broken master that answers for a moment does not end an outage.
    if (served > 0 && elected && possibleShare(elected) > 0) downMs = 0;
    if (served === 0 && share > 0) downMs += SAMPLE_MS;
    degradedMs = served < share ? degradedMs + SAMPLE_MS : 0;
    if (downMs > limitMs) {
      throw new Error(`clients are not served for ${downMs} ms, although a master could serve`);
    }
    if (degradedMs > limitMs + DAMPING_MS) {
      throw new Error(
        `some clients are not served for ${degradedMs} ms, although a master could serve them`,
      );
    }
    if (moves > EARLY_MOVES + 2 * elapsedMs / DAMPING_MS) {
      throw new Error(`moves do not become rare: ${moves} in ${elapsedMs} ms`);
    }
    // guarantees.md: "A leader that loses its lease is replaced without a delay."
    const isExcused = share === 0 && candidates.some(hasSlowLink);
    if (turns > (moves + 2) * candidates.length + elapsedMs / TURN_MS && !isExcused) {
      throw new Error(`leadership flaps: ${turns} turns in ${elapsedMs} ms`);
    }
  }
}

/** The bound of guarantees.md: each broken master may have one turn, and one start that uses up its timeout. */
export function outageLimitMs(cluster: Cluster, brokenCount: number): number {
  const { sessionTimeoutMs } = cluster.settings;
  return recoveryMs(cluster) + brokenCount * (TURN_MS + readyTimeoutMs(cluster) + sessionTimeoutMs);
}

export function electedMaster({ processes }: Cluster): Master | undefined {
  return processes.find(({ role, actor }) => role.term?.ended.aborted === false && !actor.isDead);
}

function faultsOf(cluster: Cluster): LastingFault[] {
  const { world, ips, settings: { hasHostCheck, hasFiles, requiresState } } = cluster;
  const [kind, ip, isUnderLoad] = [world.pick(DEFECTS), world.pick(ips), world.chance(0.6)];
  const faults: (LastingFault | false | undefined)[] = [
    [`the command ${kind}`, (victim) => breakCommand(victim, { kind })],
    ["the link to ZooKeeper is slow", ({ host }) => cluster.slowDown(host.node)],
    ip && [`${ip.device} is down`, ({ host }) => host.kernel.cutLink(ip, Infinity)],
    hasHostCheck && [
      `the host check fails${isUnderLoad ? " under load" : ""}`,
      (victim) => breakCheck(victim, { isUnderLoad }),
    ],
    (hasFiles || requiresState) && ["the storage is late or away", (one) => breakStorage(one)],
  ];
  return faults.filter((fault) => !!fault);
}

export function repairAll(cluster: Cluster): void {
  for (const host of cluster.hosts) {
    host.defect = host.checkFailure = host.storageOutage = undefined;
    for (const ip of IPS) host.kernel.cutLink(ip, 0);
    cluster.slowDown(host.node, { ms: 0 });
    delete cluster.unfitUntil[host.name];
  }
}
