import type { Acl } from "zookeeper";
import { abandonAfter, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { LeaderInformation, Leadership, LeadershipEnd } from "../../election/leadership.ts";
import { formatSessionId } from "../../zookeeper/relay/session_text.ts";
import {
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
import type { FollowedValues, MasterObserver, ObservedHeartbeat } from "../master_observer.ts";
import type { FencedLeadership } from "../state/state_service.ts";
import { type AskLeader, causeOf, endingOf } from "./failover_cause.ts";
import { FailoverTimer, type LeaderChange } from "./failover_timer.ts";
import { Downtime } from "./downtime.ts";
import { nextVersion } from "../../zookeeper/wire/constants.ts";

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
  /** A forced leadership is not recorded, but has served for a part of the gap. */
  followsForced: boolean;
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
  readonly #downtime = new Downtime();
  /** Changes whenever `isDown` in the history may be out of date. */
  readonly #markRequests = new LatestValue(0);
  #isMarking = false;
  #wasForced = false;
  #lastEnding: Promise<void> = Promise.resolve();

  constructor(options: HistoryWriterOptions) {
    this.#options = options;
  }

  published(leadership: Leadership): void {
    const followsForced = this.#wasForced;
    this.#wasForced = leadership.isForced ?? false;
    if (leadership.fence === undefined) return;
    this.#downtime.published();
    const publishedAt = new Date().toISOString();
    this.#published.set({ leadership: leadership as FencedLeadership, publishedAt, followsForced });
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
    const leaderships = withEnded(written.leaderships, {
      epoch,
      endedAt,
      stopMs: this.#downtime.ms,
      ending,
      wasKilled: end.wasKilled,
    });
    const keeper = this.#keeper(fence);
    // There is no time to learn whether a write of `isDown` comes first, so both cases are tried.
    const versions = [written.version, ...this.#isMarking ? [nextVersion(written.version)] : []];
    const write = (signal: AbortSignal) =>
      Promise.any(
        versions.map((version) => writeHistory(keeper, { leaderships, version }, signal)),
      );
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
    { leader, connection, heartbeat, command, evidence = [] }: FollowedValues,
    signal: AbortSignal,
  ): Promise<void> {
    const tests = evidence.map(({ missingSince }) => missingSince);
    const observe = () => this.#downtime.observe(command?.value, tests.map(({ value }) => value));
    await runTogether([
      (signal) =>
        connection.follow(
          ({ kind }) => this.#failoverTimer.connected(kind === "connected"),
          signal,
        ),
      (signal) => leader.follow((seen) => this.#leaderSeen(seen, heartbeat?.silentSince), signal),
      (signal) => command?.follow(observe, signal) ?? aborted(signal),
      ...tests.map((test) => (signal: AbortSignal) => test.follow(observe, signal)),
      (signal) => this.#downtime.isDown.follow(() => this.#requestMark(), signal),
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

  #requestMark(): void {
    this.#markRequests.set(this.#markRequests.value + 1);
  }

  /** If this master dies while its service is down, the next one must not count the gap from that death. */
  async #recordFailures(signal: AbortSignal): Promise<void> {
    const { limitMs: timeoutMs = 10_000, logger } = this.#options;
    for await (const _ of this.#markRequests.changes({ signal })) {
      const isDown = this.#downtime.isDown.value;
      const [before, leadership] = [this.#written, this.#published.value?.leadership];
      if (before === undefined || before.epoch !== String(leadership?.epoch)) continue;
      const { epoch } = before;
      const mark = (all: readonly PastLeadership[]) =>
        Promise.resolve(withDown(all, { epoch, isDown }));
      using ended = new AnySignal([signal, leadership!.lost]);
      this.#isMarking = true;
      try {
        const written = await abandonAfter(
          (signal) => changeHistory(this.#keeper(leadership!.fence), mark, signal),
          { act: "Writing the history", timeoutMs, signal: ended.signal },
        );
        if (this.#written === before) this.#written = { ...written, epoch };
      } catch (error) {
        logger.debug("could not write the state of the service to the history", {
          epoch,
          error: error as Error,
        });
      }
      this.#isMarking = false;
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
      // A leader that has lost its lease, but not its session, stops serving long before it can withdraw.
      const isEndUnknown = isNewest && !this.#failoverTimer.sawSilence &&
        ["unknown", "zookeeper unavailable"].includes(await cause);
      const endedAt = isNewest && !isEndUnknown ? leaderChange.endedAt : null;
      const gapMs = isEndUnknown || published.followsForced ? null : gapAfter(newest, leaderChange);
      return withBegun(leaderships, this.#begun(published, gapMs, await cause), { endedAt });
    };
    const written = await changeHistory(this.#keeper(fence), add, signal);
    this.#written = { ...written, epoch: String(published.leadership.epoch) };
    if (this.#downtime.isDown.value) this.#requestMark();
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
