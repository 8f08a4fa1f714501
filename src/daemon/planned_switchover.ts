import { isFinal, type SessionEvent, ZooKeeper } from "zookeeper";
import { withLimit } from "../async/abortable.ts";
import type { Configuration } from "../config/configuration.ts";
import { electionLayout } from "../election/layout.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import {
  type FailureTimeouts,
  prepareSwitchover,
  switchOver,
  type SwitchoverOutcome,
} from "../election/switchover/switch_over.ts";
import type { SwitchoverPlan, SwitchoverRefusal } from "../election/switchover/plan.ts";
import { describeError } from "../log/logger.ts";
import { StateError } from "../state/errors.ts";
import { recordAction, type RecordOptions } from "./audit_records.ts";
import { clientOptions, nodeAcl } from "./high_availability/zookeeper_access.ts";
import { StartError } from "./start_error.ts";

export interface PlannedSwitchoverOptions extends Pick<RecordOptions, "actor" | "logger"> {
  /** The new leader, `host:port`; the first standby by default. */
  to: string | undefined;
  timeoutMs: number;
  /** Called before anything is changed. */
  onPlan: (plan: SwitchoverPlan) => void;
  signal: AbortSignal;
}

export type PlannedSwitchover =
  | { kind: "leads-already"; leader: LeaderInformation }
  | { kind: "refused"; refusal: SwitchoverRefusal }
  | { kind: "session-lost"; plan: SwitchoverPlan; error: Error }
  | { plan: SwitchoverPlan } & Exclude<SwitchoverOutcome, { kind: "refused" }>;

/** How long to try to reach ZooKeeper. */
const CONNECT_LIMIT_MS = 10_000;

/**
 * Moves leadership from the current leader to another master, with its own session.
 * @throws {StartError} if the cluster has no elections | {StateError} `unavailable`: ZooKeeper is unreachable
 */
export async function planAndSwitchOver(
  configuration: Configuration,
  { to, timeoutMs, onPlan, actor, logger, signal }: PlannedSwitchoverOptions,
): Promise<PlannedSwitchover> {
  const { highAvailability: { mode }, zookeeper } = configuration;
  if (mode.kind !== "zookeeper") {
    throw new StartError("A switchover requires high-availability: zookeeper in the configuration");
  }
  const layout = electionLayout(zookeeper.namespace);
  await using zk = await openSession(configuration, signal);
  await recordAction(zk, "switchover", { zookeeper, detail: to, actor, logger, signal });
  const planning = await prepareSwitchover(zk, { layout, to, signal });
  if (planning.kind !== "plan") return planning;
  const { plan } = planning;
  onPlan(plan);
  const failureTimeouts = failureTimeoutsOf(configuration);
  try {
    const acl = nodeAcl(zookeeper);
    const outcome = await switchOver(zk, plan, { layout, acl, timeoutMs, failureTimeouts, signal });
    return outcome.kind === "refused" ? outcome : { plan, ...outcome };
  } catch (error) {
    if (signal.aborted || !isFinal(zk.state)) throw error;
    return { kind: "session-lost", plan, error: error as Error };
  }
}

async function openSession(
  { zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<ZooKeeper> {
  let lastError = "";
  const onEvent = (event: SessionEvent) => {
    if (event.kind === "attempt-failed") lastError = `: ${describeError(event.error)}`;
  };
  const zk = new ZooKeeper(zookeeper.quorum, { ...clientOptions(zookeeper), onEvent });
  try {
    await withLimit((limited) => zk.connected({ signal: limited }), {
      act: "Connecting",
      timeoutMs: CONNECT_LIMIT_MS,
      signal,
    });
    return zk;
  } catch (cause) {
    if (zk.state.kind === "auth-failed") lastError = `: ${describeError(zk.state.cause)}`;
    await zk.close({ limitMs: 0 });
    if (signal.aborted) throw signal.reason;
    const message = `Cannot reach ZooKeeper at ${zookeeper.quorum}${lastError}`;
    throw new StateError("unavailable", message, { cause });
  }
}

// A leader stops its command within its lease. The next one may have to wait until a session expires,
// and then until its own command is ready.
function failureTimeoutsOf({ zookeeper, jobmanager }: Configuration): FailureTimeouts {
  const { sessionTimeoutMs, tickTimeMs } = zookeeper;
  const { ready, readyTimeoutMs } = jobmanager.command ?? {};
  const startMs = ready === undefined ? 0 : readyTimeoutMs ?? 0;
  return {
    handoverMs: sessionTimeoutMs,
    leaderMs: 2 * (sessionTimeoutMs + tickTimeMs) + startMs,
  };
}
