import { delay } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { MAX_WORKERS } from "../../diagnosis/cluster_document.ts";
import type { MasterView } from "../../diagnosis/collect/master_snapshot.ts";
import { requestStatus } from "../../diagnosis/collect/master_status.ts";
import { failureText } from "../../diagnosis/text.ts";
import { HiddenMasterError, type WebClient } from "../../api/client/web_client.ts";
import type { LeaderInformation } from "../../election/leadership.ts";
import { monotonicNow } from "../../base/clock.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";

/** The result of the last request to the leader; `unasked`: there is no leader, or no other master. */
export type LeaderAnswer = MasterView["leaderAnswer"];

export interface LeaderPollOptions {
  leader: LatestValue<LeaderInformation | undefined>;
  /** The address of this master, which does not send requests to itself. */
  own: () => { host: string; webuiPort: number };
  /** Called after each answer with the leader that it is about. */
  onAnswer?: (leader: LeaderInformation | undefined) => void;
  web?: WebClient;
  intervalMs?: number;
  limitMs?: number;
}

const INTERVAL_MS = 1000;
const MIN_INTERVAL_MS = 250;

/** Requests the status of the leader at intervals, until the signal aborts. */
export async function askLeader(
  answer: LatestValue<LeaderAnswer>,
  options: LeaderPollOptions,
  signal: AbortSignal,
): Promise<void> {
  const { leader, intervalMs = INTERVAL_MS } = options;
  try {
    while (!signal.aborted) {
      const known = leader.value;
      answer.set(await answerOf(known, options, signal));
      options.onAnswer?.(known);
      await delay(Math.min(MIN_INTERVAL_MS, intervalMs), { signal });
      await untilOther(leader, known, { limitMs: intervalMs - MIN_INTERVAL_MS, signal });
    }
  } finally {
    answer.set({ kind: "pending" });
  }
}

async function answerOf(
  leader: LeaderInformation | undefined,
  { own, web, limitMs }: LeaderPollOptions,
  signal: AbortSignal,
): Promise<LeaderAnswer> {
  if (leader?.details === undefined) return { kind: "unasked" };
  const { leaderSessionId, details: { host, webuiPort: port } } = leader;
  const self = own();
  if (host === self.host && port === self.webuiPort) return { kind: "unasked" };
  const askedAt = monotonicNow();
  try {
    const limits = { web, maxWorkers: MAX_WORKERS, limitMs, signal };
    const { status } = await requestStatus({ host, port }, limits);
    const isLeader = status?.role === "leader" && status.leader?.own &&
      status.leader.leaderSessionId === leaderSessionId;
    if (isLeader) return { kind: "master", status, askedAt };
    return { kind: "unreachable", cause: "it does not report that it is the leader" };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof HiddenMasterError) return { kind: "unasked" };
    return { kind: "unreachable", cause: failureText(error) };
  }
}

/** Waits until a value changes, for at most `limitMs`. */
async function untilOther<T>(
  value: LatestValue<T>,
  known: T,
  { limitMs, signal }: { limitMs: number; signal: AbortSignal },
): Promise<void> {
  using limit = new TimeLimit({ ms: Math.max(0, limitMs), signal });
  for await (const now of value.changes({ signal: limit.signal })) {
    if (now !== known) return;
  }
}
