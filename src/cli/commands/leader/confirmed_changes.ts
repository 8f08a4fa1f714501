import { delay, sleep } from "../../../base/async/delay.ts";
import { LatestValue } from "../../../base/async/latest_value.ts";
import { runTogether } from "../../../base/async/run_together.ts";
import { AnySignal } from "../../../base/async/any_signal.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import type { ConnectionState } from "../../../coordination/services.ts";
import { monotonicNow } from "../../../base/clock.ts";

type Leader = LeaderInformation | undefined;

/** The answer of a master's `/leader`. */
export type LeaderProbe = "leads" | "denies" | "silent";

export interface ConfirmOptions {
  /** Yields the published leader and each change. */
  published: (signal: AbortSignal) => AsyncIterable<Leader>;
  connection: LatestValue<ConnectionState>;
  probe: (leader: LeaderInformation, signal: AbortSignal) => Promise<LeaderProbe>;
  intervalMs?: number;
  signal: AbortSignal;
}

const INTERVAL_MS = 500;
/** The pause between attempts to reach a leader that has never answered. */
const RETRY_INTERVALS = 4;

/**
 * Yields the published leader and each change. While ZooKeeper is away, the last leader counts for as long as it says
 * that it leads: its lease or failsafe mode may outlast the outage.
 */
export async function* confirmedChanges(
  options: ConfirmOptions,
): AsyncGenerator<Leader, void, void> {
  const shown = new LatestValue<{ leader: Leader } | undefined>(undefined);
  const published = new LatestValue<Leader>(undefined);
  const show = (leader: Leader) => {
    if (shown.value === undefined || keyOf(shown.value.leader) !== keyOf(leader)) {
      shown.set({ leader });
    }
  };
  const follow = async (signal: AbortSignal) => {
    for await (const leader of options.published(signal)) {
      // The end of this client's session says nothing about the leader.
      if (leader === undefined && published.value && isAway(options.connection.value)) continue;
      // A new session reads the same publication again.
      if (shown.value && keyOf(leader) === keyOf(published.value)) continue;
      published.set(leader);
      show(leader);
    }
  };
  // A firewall or a missing certificate must not look like the loss of the leader.
  const reachable = new Set<string>();
  const probe = async (leader: LeaderInformation, signal: AbortSignal) => {
    const answer = await options.probe(leader, signal);
    if (answer !== "silent") reachable.add(leader.address);
    return reachable.has(leader.address) ? answer : "leads";
  };
  const tryEachLeader = async (signal: AbortSignal) => {
    const { intervalMs = INTERVAL_MS } = options;
    for await (const leader of published.changes({ signal })) {
      while (leader && published.value === leader && !reachable.has(leader.address)) {
        await probe(leader, signal);
        if (!reachable.has(leader.address)) await delay(RETRY_INTERVALS * intervalMs, { signal });
      }
    }
  };
  const stop = new AbortController();
  using either = new AnySignal([options.signal, stop.signal]);
  const { signal } = either;
  const running = runTogether([
    follow,
    tryEachLeader,
    (signal) => probeInOutages(published, show, { ...options, probe, signal }),
  ], signal);
  // An error is thrown below.
  running.finally(() => stop.abort()).catch(() => {});
  try {
    for await (const change of shown.changes({ signal })) if (change) yield change.leader;
  } finally {
    stop.abort();
    await running;
  }
}

async function probeInOutages(
  published: LatestValue<Leader>,
  show: (leader: Leader) => void,
  { connection, probe, intervalMs = INTERVAL_MS, signal }: ConfirmOptions,
): Promise<void> {
  while (true) {
    await connection.until(isAway, { signal });
    const leader = await published.until<LeaderInformation>(Boolean, { signal });
    if (!isAway(connection.value)) continue;
    let [silences, isLost, awayAt] = [0, false, monotonicNow()];
    // After an outage, ZooKeeper names a dead leader until its session expires.
    const isInDoubt = ({ value } = connection) =>
      value.kind !== "connected" || isLost && monotonicNow() - awayAt < 2 * value.sessionTimeoutMs;
    do {
      const answer = await probe(leader, signal);
      signal.throwIfAborted();
      if (published.value !== leader) break;
      if (isAway(connection.value)) awayAt = monotonicNow();
      // One lost request is not enough.
      silences = answer === "silent" ? silences + 1 : 0;
      isLost = answer === "denies" || silences > (isLost ? 0 : 1);
      show(isLost ? undefined : leader);
      await sleep(intervalMs, signal);
    } while (isInDoubt() && published.value === leader);
    show(published.value);
  }
}

function isAway({ kind }: ConnectionState): boolean {
  return kind !== "connected";
}

function keyOf(leader: Leader): string | undefined {
  return leader && `${leader.leaderSessionId} ${leader.address} ${leader.details?.rpcPort}`;
}
