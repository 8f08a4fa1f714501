import { resolveHost, type ZooKeeper } from "#zookeeper";
import { WebClient } from "../api/client/web_client.ts";
import { delay, poll } from "../base/async/delay.ts";
import type { Configuration } from "../config/configuration.ts";
import { drbdOf } from "../config/sections/leader_command.ts";
import { parseHostPort } from "../config/values/host_port.ts";
import { askMaster } from "../diagnosis/collect/ask_master.ts";
import { isOnlyImpaired, type MasterStatus } from "../diagnosis/collect/master_status.ts";
import { filesProblem } from "../diagnosis/rules/files_rules.ts";
import { describePause } from "../diagnosis/text.ts";
import { monotonicNow } from "../base/clock.ts";
import { REJOIN_LIMIT_MS } from "../election/candidates.ts";
import { isDefectCause, RANKS } from "../election/fitness.ts";
import { rankOf } from "../election/latch_order.ts";
import { electionLayout } from "../election/layout.ts";
import { findMaintenance, readMaintenance } from "../election/maintenance.ts";
import type { SwitchoverCheck, SwitchoverPlan } from "../election/switchover/plan.ts";
import { prepareSwitchover } from "../election/switchover/switch_over.ts";
import type { SwitchoverCause } from "../election/switchover/documents.ts";
import { UnitClock } from "../diagnosis/unit_clock.ts";
import { readRegistrations } from "../election/registration.ts";
import type { AwaitedClaim } from "../supervisor/fencing/status.ts";
import { findStartProblem } from "../supervisor/units/unit_status.ts";

export interface CheckOptions {
  to: string | undefined;
  epoch?: bigint;
  /** How long to wait for a target that is starting. */
  timeoutMs: number;
  /** Ends that wait earlier, because the operator's confirmation has expired. */
  isLate?: () => boolean;
  isForced?: boolean;
  cause?: SwitchoverCause;
  onWait?: (message: string) => void;
  signal: AbortSignal;
}

const STATUS_LIMIT_MS = 3000;
const INTERVAL_MS = 200;
/** A cleanup that is only slow, such as the flush of a disk, often ends within this time. */
const HELD_MS = 10_000;

/** Plans a switchover, and spares the command a stop that is known to be useless or premature. */
export async function checkSwitchover(
  zk: ZooKeeper,
  configuration: Configuration,
  { to, epoch, timeoutMs, isLate, isForced, cause, onWait, signal }: CheckOptions,
): Promise<SwitchoverCheck> {
  const layout = electionLayout(configuration.zookeeper.namespace);
  const maintenance = to && findMaintenance(await readMaintenance(zk, { layout, signal }), to);
  if (maintenance) return unable(to, `it is in maintenance ${describePause(maintenance)}`);
  const deadline = monotonicNow() + timeoutMs;
  // A leader with a defect should try another target soon, and repeats its request anyway.
  const rejoinMs = isDefectCause(cause) ? INTERVAL_MS : REJOIN_LIMIT_MS;
  for (let round = 0;; round++) {
    const check = await poll(
      () => prepareSwitchover(zk, { layout, to, epoch, signal }),
      (check) => !isTargetMissing(check),
      { timeoutMs: rejoinMs, intervalMs: INTERVAL_MS, signal },
    );
    if (isTargetMissing(check)) {
      return await staleTarget(zk, configuration, { to, signal }) ?? check;
    }
    if (check.kind === "leads-already" && to !== undefined) {
      return await endedLeadership(configuration, to, signal) ?? check;
    }
    if (check.kind !== "plan" || isForced) return check;
    const { participant, name } = check.plan.target;
    const [problem, status] = await Promise.all([
      findFilesProblem(configuration, check.plan, { cause, signal }),
      askStatus(configuration, participant, { signal }),
    ]);
    const isPublished = check.plan.leader !== undefined;
    const missing = findStartProblem(status);
    const leader = isPublished && !status?.cannotLead && !missing
      ? undefined
      : await askStatus(configuration, check.plan.from.participant, { signal });
    // The first candidate may be dead, or may still wait for its election.
    if (!isPublished && !leader?.isElected && leader?.role !== "leader") {
      return { kind: "refused", refusal: { kind: "no-leader" } };
    }
    if (problem !== undefined) return { kind: "refused", refusal: { kind: "files", problem } };
    const [disk] = status?.heldDisks ?? [];
    if (disk) {
      return unable(participant, `it has already mounted ${disk.device}; unmount that there`);
    }
    // A failover has nothing to lose, and the device may still appear.
    if (missing && !(isDefectCause(cause) && (leader === undefined || isDown(leader)))) {
      return unable(
        participant,
        `${missing.unit} ${missing.detail}${
          missing.kind === "missing" ? " there; attach it" : ". Correct that there"
        }, or use \`masterd switchover --force\``,
      );
    }
    const neededRank = lowestRank({ leader, target: status }, { to, cause });
    if (status?.cannotLead) {
      const isImpaired = isOnlyImpaired(status);
      // The rank in the queue lags behind the status.
      const isAccepted = isImpaired && rankOf(name) < RANKS.recovering &&
        rankOf(name) >= neededRank;
      if (!isAccepted) return unable(participant, status.cannotLead, { isImpaired });
      if (neededRank === RANKS.suspect) return check;
    }
    const isUnfit = rankOf(name) < neededRank;
    if (status === undefined) return isUnfit ? unable(participant, "its own checks fail") : check;
    const reason = reasonToWait(status, { isUnfit });
    if (reason === undefined) return check;
    if (monotonicNow() >= deadline || isLate?.()) return unable(participant, reason);
    if (round === 0) onWait?.(`waiting for ${participant}: ${reason}`);
    await delay(INTERVAL_MS, { signal });
  }
}

/** Returns when the target has been elected, and has waited for a while for the cleanup of a former leader. */
export async function untilHeldBack(
  configuration: Configuration,
  target: string,
  signal: AbortSignal,
): Promise<AwaitedClaim> {
  for (let since = monotonicNow();; await delay(5 * INTERVAL_MS, { signal })) {
    const { awaitedClaim: wait } = await askStatus(configuration, target, { signal }) ?? {};
    if (wait?.for !== "cleanup" && wait?.for !== "disk") since = monotonicNow();
    else if (monotonicNow() - since >= HELD_MS) return wait;
  }
}

/** After a quick reboot, ZooKeeper still names the former process of a master as the leader, until its session expires. */
async function endedLeadership(
  configuration: Configuration,
  name: string,
  signal: AbortSignal,
): Promise<SwitchoverCheck | undefined> {
  const status = await askStatus(configuration, name, { signal });
  if (status === undefined || status.role === "leader" || status.isElected) return undefined;
  return unable(name, "its leadership has ended; try again when the next leader is elected");
}

/** Explains why a master with a stale DRBD replica is not in the queue. */
async function staleTarget(
  zk: ZooKeeper,
  configuration: Configuration,
  { to, signal }: Pick<CheckOptions, "to" | "signal">,
): Promise<SwitchoverCheck | undefined> {
  if (!drbdOf(configuration.jobmanager.command)) return undefined;
  const { masters } = electionLayout(configuration.zookeeper.namespace);
  const running = await readRegistrations(zk, masters, { signal });
  for (const name of to ? [to] : running.map(({ participant }) => participant)) {
    const { fitness, cannotLead } = await askStatus(configuration, name, { signal }) ?? {};
    if (fitness?.code === "replica" && cannotLead) return unable(name, cannotLead);
  }
}

/** The worst rank that a target may have. It may be impaired if the leader is, too. */
function lowestRank(
  { leader, target }: { leader?: MasterStatus; target?: MasterStatus },
  { to, cause }: Pick<CheckOptions, "to" | "cause">,
): number {
  if (cause === "host-check") return RANKS.partial;
  if (cause === "address" || cause === "failback") return RANKS.recovering;
  // A cool-down does not notice a repair.
  const isRepair = target?.fitness?.code === "cool-down" &&
    (cause === "rolling-restart" || cause === undefined && to !== undefined);
  // A maintenance can wait for a start that has not failed, which is more likely to end the outage than a suspect.
  const sparesStart = cause === "maintenance" && leader?.fitness?.level !== "down";
  if (leader && isDown(leader) && !sparesStart || isRepair) return RANKS.suspect;
  return leader?.fitness?.kind === "impaired" ? RANKS.partial : RANKS.recovering;
}

function isDown({ isElected, fitness }: MasterStatus): boolean {
  return isElected || fitness?.level === "down";
}

function reasonToWait(
  { isStandbyStarting, hostCheck }: MasterStatus,
  { isUnfit }: { isUnfit: boolean },
): string | undefined {
  if (isStandbyStarting) return "its hot standby is starting";
  // It may be about to fail for the same reason as the leader.
  if (hostCheck?.error !== undefined) return "its latest host check has failed";
  // A master that has recovered is about to replace its latch node.
  return isUnfit ? "it is recovering" : undefined;
}

/** Masters that cannot be asked still protect their files themselves. */
export async function findFilesProblem(
  configuration: Configuration,
  { from, target }: SwitchoverPlan,
  { cause, hasFailed, signal }: Pick<CheckOptions, "cause" | "signal"> & { hasFailed?: boolean },
): Promise<string | undefined> {
  if (configuration.state.files === undefined) return undefined;
  const problems = await Promise.all([from, target].map(async ({ participant: name }) => {
    const status = await askStatus(configuration, name, { signal });
    // As in a failover, the service goes first: the target keeps its originals in a backup, and gives files to root.
    const kind = status?.stateAccess?.files?.kind;
    if (isDefectCause(cause) && (kind === "originals" || kind === "permissions")) return undefined;
    // A target that has refused the last save is barred before its next check as a standby.
    const { code, reason } = status?.fitness ?? {};
    const refusal = hasFailed && code === "storage" && reason ? `${name}: ${reason}` : undefined;
    return (status && filesProblem({ name, status })) ?? refusal;
  }));
  return problems[0] ?? problems[1];
}

function isTargetMissing(check: SwitchoverCheck): boolean {
  const reason = check.kind === "refused" && check.refusal.kind;
  return reason === "no-standby" || reason === "unknown-target";
}

/** Undefined if the master cannot be asked: a switchover needs only ZooKeeper. */
export async function askStatus(
  configuration: Configuration,
  name: string,
  { withConfiguration, signal }: { withConfiguration?: boolean; signal: AbortSignal },
): Promise<MasterStatus | undefined> {
  try {
    const answer = await askMaster(parseHostPort(name, { defaultPort: configuration.rest.port }), {
      clusterId: configuration.highAvailability.clusterId,
      web: await WebClient.withToken(configuration),
      resolve: resolveHost,
      limitMs: STATUS_LIMIT_MS,
      withConfiguration,
      signal,
    });
    return answer.kind === "master" ? answer.status : undefined;
  } catch {
    signal.throwIfAborted();
  }
}

function unable(target: string, problem: string, more?: { isImpaired: boolean }): SwitchoverCheck {
  return { kind: "refused", refusal: { kind: "unable", target, problem, ...more } };
}

/** A clock that follows the masters that are registered in ZooKeeper. */
export function followUnits(zk: ZooKeeper, configuration: Configuration): UnitClock {
  const { masters } = electionLayout(configuration.zookeeper.namespace);
  return new UnitClock(async (signal) => {
    const running = await readRegistrations(zk, masters, { signal });
    return await Promise.all(
      running.map(({ participant }) => askStatus(configuration, participant, { signal })),
    );
  });
}
