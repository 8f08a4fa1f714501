/** Hosts that fail their check, and where leadership must go then. */
import { delay } from "../../src/base/async/delay.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import { HostCheck, RECOVERY_MS } from "../../src/supervisor/health/host_check.ts";
import type { Fault } from "./bad_days.ts";
import type { Cluster } from "./cluster.ts";
import { DAMPING_MS } from "./lasting_faults.ts";
import type { Master } from "./master.ts";
import { RECOVERY_LIMIT } from "./recovery.ts";

export const CHECK = {
  target: { kind: "tcp", host: "gateway", port: 1 },
  intervalMs: 1000,
  timeoutMs: 1000,
  failures: 3,
  successes: 1,
} as const;
/** Until a check that hangs has failed, and its master has taken its new place. */
export const DETECTION_MS = (CHECK.failures + 3) * CHECK.intervalMs;

export const FAILING_CHECKS: Readonly<Record<string, Fault>> = {
  "the host check fails on HOST": (_, victim, ms) => breakCheck(victim, { ms }),
  "the host check fails on all hosts": ({ processes }, _, ms) =>
    processes.forEach((master) => breakCheck(master, { ms })),
  "the host check fails under load": ({ processes }, _, ms) =>
    processes.forEach((master) => breakCheck(master, { ms, isUnderLoad: true })),
};

/** The real host check, with a model of what it tests. */
export function openHostCheck({ cluster, host, restarts }: Master, logger: Logger): HostCheck {
  return new HostCheck({
    settings: () => CHECK,
    async probe(_, { timeoutMs, signal }) {
      const { until = 0, hangs, isUnderLoad } = host.checkFailure ?? {};
      if (cluster.world.now >= until || isUnderLoad && !restarts.isAnswering) return;
      if (hangs) await delay(timeoutMs, { signal });
      throw new Error("The gateway is dead");
    },
    logger,
  });
}

export function breakCheck(
  { host, cluster: { world } }: Master,
  { ms = Infinity, hangs = world.chance(0.3), isUnderLoad = false } = {},
): void {
  host.checkFailure = { until: world.now + ms, hangs, isUnderLoad };
}

/** After the faults, all masters must get their ranks back. */
export async function expectPassingChecks({ world, processes }: Cluster): Promise<void> {
  const passes = ({ actor, check }: Master) =>
    actor.isDead || (check?.status.value?.kind ?? "passing") === "passing";
  if (!await world.run(10 * RECOVERY_MS + DETECTION_MS, () => processes.every(passes))) {
    throw new Error("a master does not recover from its failed host check");
  }
}

/** While all hosts fail, the leader must stay. Then the first that passes must lead. */
export async function failChecksEverywhere(
  cluster: Cluster,
  queue: readonly Master[],
): Promise<void> {
  const { world, processes, settings: { sessionTimeoutMs } } = cluster;
  const settlingMs = DETECTION_MS + RECOVERY_LIMIT * sessionTimeoutMs;
  for (const master of processes) breakCheck(master);
  await world.run(2 * settlingMs);
  const { leader } = cluster;
  if (leader === undefined || await world.run(settlingMs, () => !leader.isLeading)) {
    throw new Error("a host check that fails everywhere stops the service");
  }
  // A host with files that were never saved refuses to lead, and only the real leader asks for that in advance.
  if (cluster.files) return;
  const repaired = world.pick(queue);
  repaired.host.checkFailure = undefined;
  if (!await world.run(DAMPING_MS + settlingMs, () => repaired.isLeading)) {
    throw new Error(`the leader fails its host check, although ${repaired.name} passes`);
  }
}
