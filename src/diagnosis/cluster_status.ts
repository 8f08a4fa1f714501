import { delay } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import { isTooOld } from "../base/version.ts";
import { type ClusterCollector, hasLostQuorum } from "./collect/cluster_collector.ts";
import { applyRules, type Diagnosis, RULES } from "./rules/diagnosis.ts";
import { uncopiedKib } from "./rules/drbd_rules.ts";
import { hasTrait } from "./rules/finding.ts";
import { answering, type ClusterSnapshot } from "./snapshot.ts";

/** A snapshot and what is wrong with the cluster. */
export interface ClusterStatus extends Diagnosis {
  snapshot: ClusterSnapshot;
}

export type SnapshotSource = Pick<ClusterCollector, "collect">;

const LIMIT_MS = 5000;
/** Shorter while waiting, because a node may have started since the request. */
const SHORT_LIMIT_MS = 2000;
/** Enough for an answer, even when little time is left. */
const LEAST_LIMIT_MS = 1000;
const INTERVAL_MS = 400;
/** Enough for a failover in progress to finish. */
const SECOND_TRY_MS = 1000;
/** Such a problem can outlast its repair until the masters check again, which takes up to this time. */
const OPERATOR_MS = 5000;

/** Collects the status, a second time if leadership may have changed meanwhile. */
export async function collectStatus(
  cluster: SnapshotSource,
  { isPatient, signal }: { isPatient?: boolean; signal: AbortSignal },
): Promise<ClusterStatus> {
  const options = { limitMs: LIMIT_MS, isPatient, signal };
  const first = statusOf(await cluster.collect(options));
  if (!first.mayBeTransient || hasLostQuorum(first.snapshot)) return first;
  await delay(SECOND_TRY_MS, { signal });
  return statusOf(await cluster.collect(options));
}

/** Collects the status until there is no obstacle or `waitMs` has passed; returns the last status. */
export async function waitUntilHealthy(
  cluster: SnapshotSource,
  { waitMs, now = monotonicNow, judge = statusOf, endsForOperator, onStatus, signal }: {
    waitMs: number;
    /** Whether to return early if waiting cannot help. */
    endsForOperator?: boolean;
    now?: () => number;
    judge?: (snapshot: ClusterSnapshot) => ClusterStatus;
    /** Called with each status that has obstacles. */
    onStatus: (status: ClusterStatus) => void;
    signal: AbortSignal;
  },
): Promise<ClusterStatus> {
  const deadline = now() + waitMs;
  const leftMs = () => deadline - now();
  let looksAgain = true;
  let stuckSince: number | undefined;
  while (true) {
    const limitMs = Math.max(LEAST_LIMIT_MS, Math.min(SHORT_LIMIT_MS, leftMs()));
    const status = judge(await cluster.collect({ limitMs, signal }));
    if (leftMs() <= 0) return status;
    stuckSince = endsForOperator && needsOperator(status)
      ? stuckSince ?? monotonicNow()
      : undefined;
    if (stuckSince !== undefined && monotonicNow() - stuckSince >= OPERATOR_MS) return status;
    if (status.obstacles.length > 0) onStatus(status);
    // A cluster that has just started would show a warning that is about to disappear.
    else if (status.mayBeTransient && looksAgain) looksAgain = false;
    else return status;
    await delay(Math.min(INTERVAL_MS, leftMs()), { signal });
  }
}

/** Whether an obstacle stays until an operator acts, whatever becomes of the others. Without ZooKeeper, it may be outdated. */
export function needsOperator({ obstacles, snapshot }: ClusterStatus): boolean {
  if (snapshot.election.kind !== "seen") return false;
  // The finding about older masters also covers killed ones, whose sessions expire on their own.
  return answering(snapshot).some(({ status }) => isTooOld(status.node.version)) ||
    obstacles.some(({ name }) => hasTrait(RULES, name, "needs-operator"));
}

export function statusForRestart(snapshot: ClusterSnapshot): ClusterStatus {
  const status = statusOf(snapshot);
  const obstacles = status.findings.filter((finding) =>
    RULES.find(({ name }) => name === finding.name)?.obstructsRestart?.(snapshot) ??
      status.obstacles.includes(finding)
  );
  return { ...status, obstacles };
}

/** The first copy of a replica takes hours, so setup waits only until it has seen that copy advance. */
export function judgeForSetup(): (snapshot: ClusterSnapshot) => ClusterStatus {
  let mostKib = 0;
  return (snapshot) => {
    const status = statusOf(snapshot);
    const leftKib = uncopiedKib(snapshot);
    mostKib = Math.max(mostKib, leftKib ?? 0);
    if (leftKib === undefined || leftKib === mostKib) return status;
    return {
      ...status,
      obstacles: status.obstacles.filter(({ name }) => !hasTrait(RULES, name, "first-copy")),
    };
  };
}

export function statusOf(snapshot: ClusterSnapshot): ClusterStatus {
  return { snapshot, ...applyRules(snapshot) };
}
