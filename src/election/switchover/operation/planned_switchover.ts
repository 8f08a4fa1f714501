import { isFinal, resolveHost, type SessionEvent, ZooKeeper } from "zookeeper";
import { withLimit } from "../../../base/async/abortable.ts";
import { longestStartMs } from "../../../config/sections/leader_command.ts";
import { longestStopMs } from "../../../config/sections/command_configuration.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { parseHostPort } from "../../../config/values/host_port.ts";
import { readNewestHistory } from "../../history_node.ts";
import { electionLayout } from "../../layout.ts";
import type { LeaderInformation } from "../../leadership.ts";
import {
  type FailureTimeouts,
  prepareSwitchover,
  switchOver,
  type SwitchoverOutcome,
} from "../switch_over.ts";
import type { SwitchoverPlan, SwitchoverRefusal } from "../plan.ts";
import { describeError } from "../../../base/log/logger.ts";
import { StateError } from "../../../state/errors.ts";
import { recordAction, type RecordOptions } from "../../../api/access/audit_records.ts";
import { clientOptions, nodeAcl } from "../../services/zookeeper_access.ts";
import { StartError } from "../../../base/start_error.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import { askMaster } from "../../../diagnosis/collect/ask_master.ts";
import { filesProblem } from "../../../diagnosis/rules/files_rules.ts";

export interface PlannedSwitchoverOptions extends Pick<RecordOptions, "actor" | "logger"> {
  /** The new leader, `host:port`; the first standby by default. */
  to: string | undefined;
  timeoutMs: number;
  /** Accepts the loss of files that are not saved. */
  isForced?: boolean;
  /** Called before anything is changed. */
  onPlan: (plan: SwitchoverPlan) => void;
  signal: AbortSignal;
}

export type PlannedSwitchover =
  | { kind: "leads-already"; leader: LeaderInformation }
  | { kind: "refused"; refusal: SwitchoverRefusal }
  | { kind: "session-lost"; plan: SwitchoverPlan; error: Error }
  | { plan: SwitchoverPlan; filesProblem?: string; wasKilled?: boolean }
    & Exclude<SwitchoverOutcome, { kind: "refused" }>;

/** How long to try to reach ZooKeeper. */
const CONNECT_LIMIT_MS = 10_000;
const STATUS_LIMIT_MS = 3000;

/**
 * Moves leadership from the current leader to another master, with its own session.
 * @throws {StartError} if the cluster has no elections | {StateError} `unavailable`: ZooKeeper is unreachable
 */
export async function planAndSwitchOver(
  configuration: Configuration,
  { to, timeoutMs, isForced, onPlan, actor, logger, signal }: PlannedSwitchoverOptions,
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
  const problem = isForced ? undefined : await findFilesProblem(configuration, plan, signal);
  if (problem !== undefined) return { kind: "refused", refusal: { kind: "files", problem } };
  onPlan(plan);
  const failureTimeouts = failureTimeoutsOf(configuration);
  try {
    const acl = nodeAcl(zookeeper);
    const outcome = await switchOver(zk, plan, {
      layout,
      acl,
      timeoutMs,
      isForced,
      failureTimeouts,
      signal,
    });
    if (outcome.kind === "failed") {
      return {
        plan,
        ...outcome,
        filesProblem: await findFilesProblem(configuration, plan, signal),
      };
    }
    if (outcome.kind === "refused") return outcome;
    const history = await withLimit((signal) => readNewestHistory(zk, layout.history, { signal }), {
      act: "Reading the history",
      timeoutMs: CONNECT_LIMIT_MS,
      signal,
    }).catch(() => []);
    const { wasKilled } = history.find(({ epoch }) => epoch === String(plan.from.czxid)) ?? {};
    return { plan, ...outcome, wasKilled };
  } catch (error) {
    if (signal.aborted || !isFinal(zk.state)) throw error;
    return { kind: "session-lost", plan, error: error as Error };
  }
}

/** Spares the command a useless restart. Masters that cannot be asked still protect their files themselves. */
async function findFilesProblem(
  configuration: Configuration,
  { from, target }: SwitchoverPlan,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { state, rest, highAvailability: { clusterId } } = configuration;
  if (state.files === undefined) return undefined;
  const ask = async (name: string) => {
    const answer = await askMaster(parseHostPort(name, { defaultPort: rest.port }), {
      clusterId,
      web: await WebClient.withToken(configuration),
      resolve: resolveHost,
      limitMs: STATUS_LIMIT_MS,
      signal,
    });
    return answer.kind === "master" ? filesProblem({ name, status: answer.status }) : undefined;
  };
  const problems = await Promise.all(
    [from, target].map(({ participant }) => ask(participant).catch(() => undefined)),
  );
  signal.throwIfAborted();
  return problems[0] ?? problems[1];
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

// A leader stops its command within its stop timeout. The next one may have to wait until a session expires,
// and then until its own command is ready.
function failureTimeoutsOf({ zookeeper, jobmanager }: Configuration): FailureTimeouts {
  const { sessionTimeoutMs, tickTimeMs } = zookeeper;
  return {
    handoverMs: sessionTimeoutMs + longestStopMs(jobmanager.command),
    leaderMs: 2 * (sessionTimeoutMs + tickTimeMs) + longestStartMs(jobmanager.command),
  };
}
