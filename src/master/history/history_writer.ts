import type { Acl } from "zookeeper";
import { abandonAfter, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { LeaderInformation, Leadership, LeadershipEnd } from "../../election/leadership.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import { formatSessionId } from "../../zookeeper/relay/session_text.ts";
import {
  type Ending,
  type LeadershipCause,
  type PastLeadership,
  withBegun,
  withDown,
  withEnded,
} from "../../election/history.ts";
import {
  changeHistory,
  type HistoryKeeper,
  writeHistory,
  type WrittenHistory,
} from "../../election/history_node.ts";
import type { NodeStatus } from "../../api/status.ts";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { FollowedValues, MasterObserver, ObservedHeartbeat } from "../master_observer.ts";
import type { FencedLeadership } from "../state/state_service.ts";
import { type AskLeader, causeOf } from "./failover_cause.ts";
import { FailoverTimer, type LeaderChange } from "./failover_timer.ts";

export interface HistoryWriterOptions {
  /** The node that holds the history. */
  path: string;
  acl: readonly Acl[];
  /** This master, as in its status. */
  node: () => Pick<NodeStatus["node"], "host" | "webuiPort" | "pid" | "startedAt">;
  logger: Logger;
  ask?: AskLeader;
  /** How long writing may take. */
  limitMs?: number;
}

interface PublishedLeadership {
  leadership: FencedLeadership;
  publishedAt: string;
}

/** Timeout for writing the end of a leadership. Its release does not wait for this write. */
const ENDING_LIMIT_MS = 2000;

/**
 * Writes the leaderships of this master into the history in ZooKeeper. Errors are logged; leadership never
 * waits for the history or ends because of it.
 */
export class HistoryWriter implements MasterObserver, AsyncDisposable {
  readonly #options: HistoryWriterOptions;
  readonly #published = new LatestValue<PublishedLeadership | undefined>(undefined);
  readonly #failoverTimer = new FailoverTimer();
  readonly #leaderChange = new LatestValue<LeaderChange | undefined>(undefined);
  #written: WrittenHistory & { epoch: string } | undefined;
  /** Since when the command is not ready: its stop signal, its exit, or the last check that it passed. */
  #downSince: number | undefined;
  /** The command has failed, and is not ready again yet. */
  readonly #isDown = new LatestValue(false);
  #lastEnding: Promise<void> = Promise.resolve();

  constructor(options: HistoryWriterOptions) {
    this.#options = options;
  }

  published(leadership: Leadership): void {
    if (leadership.fence === undefined) return;
    const publishedAt = new Date().toISOString();
    this.#published.set({ leadership: leadership as FencedLeadership, publishedAt });
  }

  /**
   * Writes why the leadership ended. The request is sent before the release, and ZooKeeper processes the
   * requests of a session in order.
   */
  leadershipEnded(leadership: Leadership, end: LeadershipEnd): void {
    const { fence, lost } = leadership;
    const epoch = String(leadership.epoch);
    const written = this.#written;
    if (fence === undefined || lost.aborted || written?.epoch !== epoch) return;
    if (end.kind === "ended" && end.wasLost) return;
    const ending = endingOf(leadership, end);
    this.#written = undefined;
    const endedAt = new Date().toISOString();
    const stopMs = this.#downSince && Math.round(monotonicNow() - this.#downSince);
    const leaderships = withEnded(written.leaderships, {
      epoch,
      endedAt,
      stopMs,
      ending,
      wasKilled: end.wasKilled,
    });
    const keeper = this.#keeper(fence);
    const write = (signal: AbortSignal) =>
      writeHistory(keeper, { leaderships, version: written.version }, signal);
    this.#lastEnding = abandonAfter(write, { act: "Writing the end", timeoutMs: ENDING_LIMIT_MS })
      .then(() => {}, (error) => {
        this.#options.logger.debug("could not write the end of the leadership to the history", {
          epoch,
          error,
        });
      });
  }

  /** Waits for the last write. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#lastEnding;
  }

  async follow(
    { leader, connection, heartbeat, command }: FollowedValues,
    signal: AbortSignal,
  ): Promise<void> {
    await runTogether([
      (signal) =>
        connection.follow(
          ({ kind }) => this.#failoverTimer.connected(kind === "connected"),
          signal,
        ),
      (signal) => leader.follow((seen) => this.#leaderSeen(seen, heartbeat?.silentSince), signal),
      (signal) =>
        command?.follow((state) => this.#commandChanged(state), signal) ?? aborted(signal),
      (signal) => this.#recordAll(signal),
      (signal) => this.#recordFailures(signal),
    ], signal);
  }

  #leaderSeen(
    leader: LeaderInformation | undefined,
    silentSince: ObservedHeartbeat["silentSince"],
  ): void {
    this.#failoverTimer.observe(leader, silentSince);
    this.#leaderChange.set(this.#failoverTimer.leaderChange);
  }

  #commandChanged(state: CommandState): void {
    const isReady = state.kind === "running" && state.isReady;
    const unhealthyMs = state.kind === "stopping" ? state.unhealthyMs ?? 0 : 0;
    this.#downSince = isReady ? undefined : this.#downSince ?? monotonicNow() - unhealthyMs;
    const isDown = state.kind === "waiting" || this.#isDown.value && !isReady;
    if (isDown !== this.#isDown.value) this.#isDown.set(isDown);
  }

  /** If this master dies while it restarts its command, the next one must not count the gap from that death. */
  async #recordFailures(signal: AbortSignal): Promise<void> {
    const { limitMs: timeoutMs = 10_000, logger } = this.#options;
    for await (const isDown of this.#isDown.changes({ signal })) {
      const [before, leadership] = [this.#written, this.#published.value?.leadership];
      if (before === undefined || before.epoch !== String(leadership?.epoch)) continue;
      const { epoch } = before;
      const mark = (all: readonly PastLeadership[]) =>
        Promise.resolve(withDown(all, { epoch, isDown }));
      using ended = new AnySignal([signal, leadership!.lost]);
      try {
        const written = await abandonAfter(
          (signal) => changeHistory(this.#keeper(leadership!.fence), mark, signal),
          { act: "Writing the history", timeoutMs, signal: ended.signal },
        );
        if (this.#written === before) this.#written = { ...written, epoch };
      } catch (error) {
        logger.debug("could not write the state of the command to the history", {
          epoch,
          error: error as Error,
        });
      }
    }
  }

  async #recordAll(signal: AbortSignal): Promise<void> {
    const { limitMs: timeoutMs = 10_000, logger } = this.#options;
    for await (const published of this.#published.changes({ signal })) {
      if (published === undefined) continue;
      using ended = new AnySignal([signal, published.leadership.lost]);
      const limit = { act: "Writing the history", timeoutMs, signal: ended.signal };
      await abandonAfter((signal) => this.#write(published, signal), limit).catch((error) => {
        if (ended.signal.aborted) return;
        const { epoch } = published.leadership;
        logger.warn("could not write the leadership to the history", { epoch, error });
      });
    }
  }

  async #write(published: PublishedLeadership, signal: AbortSignal): Promise<void> {
    const { leaderSessionId, fence } = published.leadership;
    const isOwn = (seen: LeaderChange | undefined): seen is LeaderChange =>
      seen?.leaderSessionId === leaderSessionId;
    const leaderChange = await this.#leaderChange.until(isOwn, { signal });
    let cause: Promise<LeadershipCause> | undefined;
    const add = async (leaderships: readonly PastLeadership[]) => {
      const [newest] = leaderships;
      const { predecessor, followsOutage } = leaderChange;
      cause ??= causeOf({ newest, predecessor, followsOutage }, { ask: this.#options.ask, signal });
      const isNewest = String(predecessor?.details?.epoch) === newest?.epoch;
      const endedAt = isNewest ? leaderChange.endedAt : null;
      const gapMs = gapAfter(newest, leaderChange);
      return withBegun(leaderships, this.#begun(published, gapMs, await cause), { endedAt });
    };
    const written = await changeHistory(this.#keeper(fence), add, signal);
    this.#written = { ...written, epoch: String(published.leadership.epoch) };
  }

  #begun(
    { leadership: { epoch, fence }, publishedAt }: PublishedLeadership,
    gapMs: number | null,
    cause: LeadershipCause,
  ): PastLeadership {
    const { host, webuiPort: port, pid, startedAt } = this.#options.node();
    const sessionId = formatSessionId(fence.zk.credentials.id);
    return {
      epoch: String(epoch),
      host,
      port,
      publishedAt,
      endedAt: null,
      ending: null,
      gapMs,
      cause,
      process: { pid, startedAt, sessionId },
    };
  }

  #keeper({ zk, path: latchPath }: FencedLeadership["fence"]): HistoryKeeper {
    const { path, acl, logger } = this.#options;
    return { zk, path, acl, latchPath, logger };
  }
}

/** The time without service since the newest recorded leadership; null if a part of it is unknown. */
function gapAfter(
  newest: PastLeadership | undefined,
  { predecessor, gapMs, vacantMs }: LeaderChange,
): number | null {
  if (newest === undefined || predecessor?.details === undefined) return gapMs;
  // The gap before a leadership that was not recorded is lost.
  if (String(predecessor.details.epoch) !== newest.epoch) return null;
  if (newest.ending === null) return newest.isDown ? null : gapMs;
  // It was alive to record its end. Each host measures its part with its own clock.
  const ownMs = gapMs ?? vacantMs;
  return ownMs === undefined ? null : ownMs + (newest.stopMs ?? 0);
}

function endingOf({ handover }: Leadership, end: LeadershipEnd): Ending {
  if (end.kind === "gave-up") return "command failed";
  return handover.aborted ? "switchover" : "stopped";
}
