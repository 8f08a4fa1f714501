import { isFinal, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { runTasks } from "../base/async/run_together.ts";
import { monotonicNow } from "../base/clock.ts";
import { longestStartMs } from "../config/sections/leader_command.ts";
import { longestStopMs } from "../config/sections/command_configuration.ts";
import type { Configuration } from "../config/configuration.ts";
import { readNewestHistory } from "../election/history_node.ts";
import { electionLayout } from "../election/layout.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import { openZooKeeper } from "../coordination/command_session.ts";
import { markOperation } from "../coordination/planned_operation.ts";
import { forgetMoves } from "../election/move_record.ts";
import {
  type FailureTimeouts,
  removeFulfilledRequest,
  switchOver,
  type SwitchoverOptions,
  type SwitchoverOutcome,
} from "../election/switchover/switch_over.ts";
import {
  isOldLeader,
  type SwitchoverCheck,
  type SwitchoverPlan,
  type SwitchoverRefusal,
} from "../election/switchover/plan.ts";
import { recordAction, type RecordOptions } from "../api/access/audit_records.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { StartError } from "../base/start_error.ts";
import {
  askStatus,
  checkSwitchover,
  findFilesProblem,
  followUnits,
  untilHeldBack,
} from "./target_check.ts";
import { MOVE_CAUSES } from "../election/fitness.ts";
import { hookRetryMs, type SwitchoverCause } from "../election/switchover/documents.ts";
import { checkLastSave, checkProgram, outputOfTarget } from "./program_check.ts";
import type { AwaitedClaim } from "../supervisor/fencing/status.ts";
import { programWords } from "../supervisor/program_words.ts";

export interface PlannedSwitchoverOptions extends Pick<RecordOptions, "actor" | "logger"> {
  /** The new leader, `host:port`; the first standby by default. */
  to: string | undefined;
  /** Only this leadership may be ended. */
  epoch?: bigint;
  /** Whether it is too late to begin. */
  isLate?: () => boolean;
  timeoutMs: number;
  /** Whether the operator has given `--timeout`. */
  isTimeoutExplicit?: boolean;
  /** Accepts the loss of files that are not saved, a failed after-stop hook, and a target that seems unable to lead. */
  isForced?: boolean;
  skipsValidation?: boolean;
  /** Absent if an operator asks only for the switchover. */
  cause?: SwitchoverCause;
  /** Called before anything is changed. */
  onPlan: (plan: SwitchoverPlan) => void | Promise<void>;
  /** Called with warnings, once if the target is not ready yet, and whenever the leader reports why it does not hand over. */
  onWait?: (message: string) => void;
  signal: AbortSignal;
}

export type PlannedSwitchover =
  | { kind: "leads-already"; leader: LeaderInformation }
  | { kind: "refused"; refusal: SwitchoverRefusal }
  | { kind: "session-lost"; plan: SwitchoverPlan; error: Error }
  | {
    plan: SwitchoverPlan;
    filesProblem?: string;
    output?: readonly string[];
    wasKilled?: boolean;
    hasUnits?: true;
    isUnconfirmed?: boolean;
  }
    & Exclude<Outcome, { kind: "refused" }>;

/** `awaited`: the target is elected, but waits for this cleanup. */
type Outcome = SwitchoverOutcome & { awaited?: AwaitedClaim };

const REQUEST_LIMIT_MS = 10_000;
const LATE: PlannedSwitchover = { kind: "refused", refusal: { kind: "late" } };

/**
 * Moves leadership from the current leader to another master, with its own session.
 * @throws {StartError} if the cluster has no elections | {StateError} `unavailable`: ZooKeeper is unreachable
 */
export async function planAndSwitchOver(
  configuration: Configuration,
  options: PlannedSwitchoverOptions,
): Promise<PlannedSwitchover> {
  const { to, timeoutMs, isTimeoutExplicit, isForced, cause, onPlan, actor, logger, signal } =
    options;
  const isAutomatic = MOVE_CAUSES.some((one) => one === cause);
  const { highAvailability: { mode }, zookeeper } = configuration;
  if (mode.kind !== "zookeeper") {
    throw new StartError("A switchover requires high-availability: zookeeper in the configuration");
  }
  const layout = electionLayout(zookeeper.namespace);
  if (options.isLate?.()) return LATE;
  await using zk = await openZooKeeper(zookeeper, { signal });
  // From here on, a long freeze of this process ends the session, and with it the switchover.
  if (options.isLate?.()) return LATE;
  const record = () =>
    recordAction(zk, "switchover", { zookeeper, detail: to, actor, logger, signal });
  // A leader repeats refused requests, which would displace all other records.
  const recorded = isAutomatic ? undefined : record();
  const check = async (): Promise<SwitchoverCheck> => {
    // Only its request keeps the target of an earlier switchover from replacing files that were never saved.
    // A requester who names an epoch may not know of that switchover, and must not affect it.
    const mayReplace = !isAutomatic && options.epoch === undefined;
    if (mayReplace && (isForced || configuration.state.files === undefined)) {
      await removeFulfilledRequest(zk, { layout, to, signal });
    }
    return await checkSwitchover(zk, configuration, options);
  };
  // A request whose check fails is recorded, too.
  const checked = check().finally(() => recorded);
  const [planning] = await Promise.all([checked, recorded]);
  if (planning.kind !== "plan") return planning;
  let { plan } = planning;
  const refusal = await checkProgram(zk, plan, { ...options, configuration }) ??
    await checkLastSave(zk, plan, { ...options, configuration });
  if (refusal) return { kind: "refused", refusal };
  await onPlan(plan);
  if (!isAutomatic || cause === "failback") await markOperation(zk, { zookeeper, logger, signal });
  if (isAutomatic) await record();
  const limit = { act: "A request to ZooKeeper", timeoutMs: REQUEST_LIMIT_MS, signal };
  const failureTimeouts = failureTimeoutsOf(configuration);
  // `maintenance --all` does not have the configuration of other services.
  const { units } = configuration.jobmanager.command ??
    (cause === "maintenance"
      ? await askStatus(configuration, plan.from.participant, { signal })
      : undefined) ??
    {};
  await using clock = units && !isTimeoutExplicit ? followUnits(zk, configuration) : undefined;
  try {
    const acl = nodeAcl(zookeeper);
    const onHold = (problem: string) =>
      options.onWait?.(
        `the ${
          programWords(units).is
        } stopped, but ${plan.from.participant} keeps leadership and repeats its cleanup ` +
          `for up to ${hookRetryMs(options) / 1000} s ` +
          `(Ctrl-C restarts ${programWords(units).it} there): ${problem}`,
      );
    const request = {
      layout,
      acl,
      timeoutMs,
      isTimeoutExplicit,
      isForced,
      cause,
      failureTimeouts,
      now: clock?.now,
      onHold,
      signal,
    };
    const move = (): Promise<Outcome> =>
      isForced && !isTimeoutExplicit
        ? switchOverUnlessHeld(zk, plan, { ...request, configuration })
        : switchOver(zk, plan, request);
    let outcome = await move();
    // Standbys change their places soon after their start, and after a cool-down. A leader repeats its own requests.
    if (hasMissedTarget(outcome, plan) && !isAutomatic) {
      const target = plan.target.participant;
      const again = await checkSwitchover(zk, configuration, { ...options, to: target });
      if (again.kind === "plan" && again.plan.from.name === plan.from.name) {
        plan = again.plan;
        outcome = await move();
      }
    }
    if (outcome.kind === "failed") {
      return {
        plan,
        ...outcome,
        ...units && { hasUnits: true },
        // Anybody may read why an automatic move has failed.
        output: isAutomatic ? undefined : await abandonAfter(
          (signal) => outputOfTarget(zk, plan, { configuration, signal }),
          limit,
        ).catch(() => undefined),
        filesProblem: await findFilesProblem(configuration, plan, { ...options, hasFailed: true }),
      };
    }
    if (outcome.kind === "refused") return outcome;
    // The switchover has succeeded, even if these requests fail.
    const history = await abandonAfter(async (signal) => {
      if (!isAutomatic) await forgetMoves(zk, { layout, signal });
      return await readNewestHistory(zk, layout.history, { signal });
    }, limit).catch(() => []);
    const { wasKilled, ending } = history.find(({ epoch }) => epoch === String(plan.from.czxid)) ??
      {};
    // A leader that fails records no ending, and stays published long after it has stopped serving.
    if (ending === null) return { plan, ...outcome, gapMs: undefined, isUnconfirmed: true };
    return { plan, ...outcome, wasKilled, ...units && { hasUnits: true } };
  } catch (error) {
    if (signal.aborted || !isFinal(zk.state)) throw error;
    return { kind: "session-lost", plan, error: error as Error };
  }
}

/** A forced leader leaves although its cleanup fails. The service is then down, which the operator must learn soon. */
async function switchOverUnlessHeld(
  zk: ZooKeeper,
  plan: SwitchoverPlan,
  { configuration, ...request }: SwitchoverOptions & { configuration: Configuration },
): Promise<Outcome> {
  const startedAt = monotonicNow();
  let outcome: Outcome | undefined;
  await runTasks({
    move: async (signal) => outcome = await switchOver(zk, plan, { ...request, signal }),
    target: async (signal) => {
      const awaited = await untilHeldBack(configuration, plan.target.participant, signal);
      const totalMs = monotonicNow() - startedAt;
      outcome = { kind: "failed", why: "timeout", leader: undefined, totalMs, awaited };
    },
  }, request.signal);
  request.signal.throwIfAborted();
  return outcome!;
}

/** Whether the target may only have changed its place, just before or after the request. */
function hasMissedTarget(outcome: SwitchoverOutcome, plan: SwitchoverPlan): boolean {
  if (outcome.kind === "refused") return outcome.refusal.kind === "changing";
  return outcome.kind === "failed" && outcome.why === "target-gone" && !outcome.hold &&
    (!outcome.leader || isOldLeader(outcome.leader, plan));
}

// A leader stops its command within its stop timeout. The next one may have to wait until a session expires,
// and then until its own command is ready.
function failureTimeoutsOf({ zookeeper, jobmanager }: Configuration): FailureTimeouts {
  const { sessionTimeoutMs, tickTimeMs } = zookeeper;
  return {
    handoverMs: sessionTimeoutMs + longestStopMs(jobmanager.command),
    leaderMs: 2 * (sessionTimeoutMs + tickTimeMs) + longestStartMs(jobmanager.command),
  };
}
