import { resolveHost, type ZooKeeper } from "zookeeper";
import { WebClient } from "../api/client/web_client.ts";
import { delay } from "../base/async/delay.ts";
import type { Configuration } from "../config/configuration.ts";
import { parseHostPort } from "../config/values/host_port.ts";
import { askMaster } from "../diagnosis/collect/ask_master.ts";
import { isOnlyImpaired, type MasterStatus } from "../diagnosis/collect/master_status.ts";
import { filesProblem } from "../diagnosis/rules/files_rules.ts";
import { describePause } from "../diagnosis/text.ts";
import { monotonicNow } from "../base/clock.ts";
import { RANKS } from "../election/fitness.ts";
import { rankOf } from "../election/latch_order.ts";
import { electionLayout } from "../election/layout.ts";
import { findMaintenance, readMaintenance } from "../election/maintenance.ts";
import type { SwitchoverCheck, SwitchoverPlan } from "../election/switchover/plan.ts";
import { prepareSwitchover } from "../election/switchover/switch_over.ts";
import type { SwitchoverCause } from "../election/switchover/documents.ts";

export interface CheckOptions {
  to: string | undefined;
  /** How long to wait for a target that is starting. */
  timeoutMs: number;
  isForced?: boolean;
  cause?: SwitchoverCause;
  onWait?: (message: string) => void;
  signal: AbortSignal;
}

const STATUS_LIMIT_MS = 3000;
const INTERVAL_MS = 200;

/** Plans a switchover, and spares the command a stop that is known to be useless or premature. */
export async function checkSwitchover(
  zk: ZooKeeper,
  configuration: Configuration,
  { to, timeoutMs, isForced, cause, onWait, signal }: CheckOptions,
): Promise<SwitchoverCheck> {
  const layout = electionLayout(configuration.zookeeper.namespace);
  const maintenance = to && findMaintenance(await readMaintenance(zk, { layout, signal }), to);
  if (maintenance) return unable(to, `it is in maintenance ${describePause(maintenance)}`);
  const deadline = monotonicNow() + timeoutMs;
  for (let round = 0;; round++) {
    const check = await planWithRetry(() => prepareSwitchover(zk, { layout, to, signal }), signal);
    if (check.kind !== "plan" || isForced) return check;
    const { participant, name } = check.plan.target;
    const [problem, status] = await Promise.all([
      findFilesProblem(configuration, check.plan, signal),
      askStatus(configuration, participant, signal),
    ]);
    if (problem !== undefined) return { kind: "refused", refusal: { kind: "files", problem } };
    // A target that lacks a link is good enough if the leader is impaired, too.
    const isPartial = status?.fitness?.level === "partial";
    const leader = isPartial && await askStatus(configuration, check.plan.from.participant, signal);
    const isImpaired = cause === "host-check" ||
      cause !== "address" && leader && leader.fitness?.kind === "impaired";
    const neededRank = isImpaired ? RANKS.partial : RANKS.recovering;
    const isAccepted = isPartial && isImpaired;
    if (status?.cannotLead && !isAccepted) {
      return unable(participant, status.cannotLead, { isImpaired: isOnlyImpaired(status) });
    }
    const isUnfit = rankOf(name) < neededRank;
    if (status === undefined) return isUnfit ? unable(participant, "its own checks fail") : check;
    const reason = reasonToWait(status, { isUnfit });
    if (reason === undefined) return check;
    if (monotonicNow() >= deadline) return unable(participant, reason);
    if (round === 0) onWait?.(`waiting for ${participant}: ${reason}`);
    await delay(INTERVAL_MS, { signal });
  }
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
  signal: AbortSignal,
): Promise<string | undefined> {
  if (configuration.state.files === undefined) return undefined;
  const problems = await Promise.all([from, target].map(async ({ participant: name }) => {
    const status = await askStatus(configuration, name, signal);
    return status && filesProblem({ name, status });
  }));
  return problems[0] ?? problems[1];
}

/** A standby that changes its place is missing from the queue for a moment. */
async function planWithRetry(
  plan: () => Promise<SwitchoverCheck>,
  signal: AbortSignal,
): Promise<SwitchoverCheck> {
  const check = await plan();
  const reason = check.kind === "refused" && check.refusal.kind;
  if (reason !== "no-standby" && reason !== "unknown-target") return check;
  await delay(INTERVAL_MS, { signal });
  return await plan();
}

/** Undefined if the master cannot be asked: a switchover needs only ZooKeeper. */
async function askStatus(
  configuration: Configuration,
  name: string,
  signal: AbortSignal,
): Promise<MasterStatus | undefined> {
  try {
    const answer = await askMaster(parseHostPort(name, { defaultPort: configuration.rest.port }), {
      clusterId: configuration.highAvailability.clusterId,
      web: await WebClient.withToken(configuration),
      resolve: resolveHost,
      limitMs: STATUS_LIMIT_MS,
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
