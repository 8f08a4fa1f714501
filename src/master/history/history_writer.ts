/** Records the leaderships of this master and their outages in ZooKeeper, at once or as soon as that is possible. */
import type { Acl, ZooKeeper } from "#zookeeper";
import { abandonAfter, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import {
  isHeld,
  type LeaderInformation,
  type Leadership,
  type LeadershipEnd,
} from "../../election/leadership.ts";
import { formatSessionId } from "../../zookeeper/relay/session_text.ts";
import {
  type Fencing,
  type LeadershipCause,
  MAX_LEADERSHIPS,
  type PastLeadership,
} from "../../election/history.ts";
import {
  isSameLeadership,
  withBegun,
  withFencing,
  withInserted,
  withOwnFacts,
} from "../../election/history_changes.ts";
import {
  changeHistory,
  HistoryFormatError,
  type HistoryKeeper,
  writeHistory,
} from "../../election/history_node.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { NodeStatus } from "../../api/status.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { FollowedValues, MasterObserver, ObservedHeartbeat } from "../master_observer.ts";
import { type AskLeader, causeOf, endingOf, targetOf } from "./failover_cause.ts";
import { FailoverTimer, type LeaderChange } from "./failover_timer.ts";
import { Downtime, LASTING_STOP_MS, timeAgo } from "./downtime.ts";
import { readServiceNote, writeServiceNote } from "./last_service.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import type { FenceEvent } from "../../supervisor/fencing/status.ts";

export interface HistoryWriterOptions {
  /** The node that holds the history. */
  path: string;
  /** See last_service.ts. */
  lastServicePath: string;
  acl: readonly Acl[];
  /** This master, as in its status. */
  node: () => Pick<NodeStatus["node"], "host" | "webuiPort" | "pid" | "startedAt">;
  logger: Logger;
  ask?: AskLeader;
  /** Called with the downtime of each published term, and with undefined at its end. */
  onDowntime?: (downtime: Downtime | undefined) => void;
  /** How long writing may take. */
  limitMs?: number;
  /** How often a leader notes that it serves. */
  noteIntervalMs?: number;
}

type History = readonly PastLeadership[];

/** A leadership that this master has published. */
interface OwnLeadership {
  leadership: Leadership;
  /** Its entry as it was known at the publication. */
  begun: PastLeadership;
  downtime: Downtime;
  /** A forced leadership, which nobody observes in ZooKeeper, has served for a part of the gap. */
  followsForced: boolean;
  ended: AbortController;
  /** The history when it was last read or written; undefined until this leadership is in it. */
  history?: History;
  hasWarned?: boolean;
  /** Its command and the after-stop hook have ended while the lease still held. */
  hasStoppedInTime?: boolean;
}

/** A leadership whose end the history lacks. One that `wasListed` and is missing now was pushed out. */
interface LateEntry {
  entry: PastLeadership;
  wasListed: boolean;
}

/** Timeout for writing the end of a leadership. Its release does not wait for this write. */
const ENDING_LIMIT_MS = 2000;
const RETRY_MS = 5000;
const NOTE_INTERVAL_MS = 10_000;
const ANY_VERSION = -1;

/** Errors are logged; leadership never waits for the history or ends because of it. */
export class HistoryWriter implements MasterObserver, AsyncDisposable {
  readonly #options: HistoryWriterOptions;
  readonly #failoverTimer = new FailoverTimer();
  readonly #leaderChange = new LatestValue<LeaderChange | undefined>(undefined);
  /** Changes whenever there may be something to write. */
  readonly #requests = new LatestValue(0);
  #values: FollowedValues | undefined;
  #own: OwnLeadership | undefined;
  /** Newest first. */
  #late: readonly LateEntry[] = [];
  /** The node may have changed since it was read, or has no watch. */
  #isStale = true;
  #wasForced = false;
  /** That of the last term of this master. */
  #epoch = 0n;
  /** Not written yet, oldest first. */
  #fencings: readonly { fencing: Fencing; epoch: bigint }[] = [];
  /** For how long heartbeats had been missing when the last leader disappeared. */
  #missedMs = 0;
  #lastEnding: Promise<void> = Promise.resolve();

  constructor(options: HistoryWriterOptions) {
    this.#options = options;
  }

  elected({ epoch }: Leadership): void {
    this.#epoch = epoch;
  }

  fenced(event: FenceEvent): void {
    const proof = event.kind === "settled" && event.proof !== "off" ? event.proof : event.kind;
    if (proof !== "off" && proof !== "operator" && proof !== "watchdog") return;
    const { host, webuiPort: port } = this.#options.node();
    const fencing: Fencing = {
      host: event.host,
      proof,
      by: formatHostPort({ host, port }),
      at: timeAgo(0),
    };
    this.#fencings = [...this.#fencings, { fencing, epoch: this.#epoch }].slice(-MAX_LEADERSHIPS);
    this.#request();
  }

  published(leadership: Leadership): void {
    const followsForced = this.#wasForced;
    this.#wasForced = leadership.isForced ?? false;
    if (leadership.latchCheck === undefined && !leadership.isForced) return;
    const [begun, downtime, ended] = [
      this.#begun(leadership),
      new Downtime(),
      new AbortController(),
    ];
    this.#own = { leadership, begun, downtime, followsForced, ended };
    this.#options.onDowntime?.(downtime);
    const unsubscribe = leadership.onRenewal(() => downtime.renewed(leadership.deadline()));
    ended.signal.addEventListener("abort", unsubscribe, { once: true });
    this.#observe();
  }

  stopsForMove(target?: string): void {
    this.#own?.downtime.stopsForMove(target);
  }

  /**
   * Writes why the leadership ended. The request is sent before the release, and ZooKeeper processes the
   * requests of a session in order.
   */
  leadershipEnded(leadership: Leadership, end: LeadershipEnd): void {
    const own = this.#own;
    if (own?.leadership !== leadership) return;
    this.#own = undefined;
    this.#options.onDowntime?.(undefined);
    own.ended.abort();
    const entry = { ...finalEntry(own, end), ...this.#ownHook(own) };
    const writeLater = (): void => {
      const late = { entry, wasListed: own.history !== undefined };
      this.#late = [late, ...this.#late].slice(0, MAX_LEADERSHIPS);
      this.#request();
    };
    if (own.history === undefined || entry.ending === null) return writeLater();
    // There is no time to read the node. The watch has kept `history` current.
    const next = { leaderships: withOwnFacts(own.history, entry), version: ANY_VERSION };
    this.#lastEnding = abandonAfter(
      (signal) => writeHistory(this.#keeper(leadership.latchCheck!), next, signal),
      { act: "Writing the end", timeoutMs: ENDING_LIMIT_MS },
    ).then(() => {}, writeLater);
  }

  /** Waits for the last write. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#lastEnding;
  }

  async follow(values: FollowedValues, signal: AbortSignal): Promise<void> {
    const { leader, connection, heartbeat, command, evidence = [] } = this.#values = values;
    const observe = () => this.#observe();
    // The stop of the daemon ends this function first, and can then take long to stop the command.
    const onStop = () => command && this.#own?.downtime.observe({ kind: "idle" }, []);
    signal.addEventListener("abort", onStop, { once: true });
    await runTogether([
      (signal) =>
        connection.follow(({ kind }) => {
          this.#failoverTimer.connected(kind === "connected");
          this.#readAgain();
        }, signal),
      (signal) => leader.follow((seen) => this.#leaderSeen(seen, heartbeat), signal),
      (signal) => command?.follow(observe, signal) ?? aborted(signal),
      ...evidence.map((test) => (signal: AbortSignal) => test.missingSince.follow(observe, signal)),
      (signal) => this.#recordAll(signal),
      (signal) => this.#noteService(signal),
    ], signal);
  }

  #observe(): void {
    if (this.#own === undefined) return;
    const { command, evidence = [] } = this.#values ?? {};
    const failing = evidence.flatMap(({ cause, missingSince: { value: since } }) =>
      since === undefined ? [] : { cause, since }
    );
    this.#own.downtime.observe(command?.value, failing);
    const state = command?.value;
    const isGone = state?.kind === "idle" || state?.kind === "waiting" && state.lastEnd.isGone;
    this.#own.hasStoppedInTime = isGone && !this.#values?.afterStop?.().isFailing &&
      (this.#own.hasStoppedInTime || isHeld(this.#own.leadership));
    this.#request();
  }

  /** Says nothing if the hook may have succeeded only after a takeover, as on a host that was frozen. */
  #ownHook({ leadership, hasStoppedInTime }: OwnLeadership): Pick<PastLeadership, "afterStop"> {
    const { hasHook, isFailing } = this.#values?.afterStop?.() ?? {};
    if (isFailing) return { afterStop: "failed" };
    return hasHook && (hasStoppedInTime || isHeld(leadership)) ? { afterStop: "succeeded" } : {};
  }

  async #noteService(signal: AbortSignal): Promise<void> {
    const { lastServicePath: path, acl, logger, noteIntervalMs = NOTE_INTERVAL_MS } = this.#options;
    while (true) {
      await delay(untilTickMs(noteIntervalMs), { signal });
      const own = this.#own;
      // Until this leadership is in the history, the note of the previous one is still needed.
      if (own?.history === undefined || own.downtime.ms !== undefined || !isHeld(own.leadership)) {
        continue;
      }
      const note = { epoch: own.begun.epoch, at: timeAgo(0) };
      await abandonAfter(
        (signal) => writeServiceNote(own.leadership.latchCheck!.zk, note, { path, acl, signal }),
        { act: "Writing to ZooKeeper", timeoutMs: NOTE_INTERVAL_MS, signal },
      ).catch((error) => logger.debug("could not note the time of service", { error }));
    }
  }

  #leaderSeen(
    leader: LeaderInformation | undefined,
    heartbeat: ObservedHeartbeat | undefined,
  ): void {
    const before = this.#leaderChange.value;
    if (before && before.leaderSessionId !== leader?.leaderSessionId) {
      this.#missedMs = heartbeat?.missedMs ?? 0;
    }
    this.#failoverTimer.observe(leader, heartbeat?.silentSince, heartbeat?.failsafeServedAt);
    this.#leaderChange.set(this.#failoverTimer.leaderChange);
    this.#request();
  }

  #request(): void {
    this.#requests.set(this.#requests.value + 1);
  }

  readonly #readAgain = (): void => {
    this.#isStale = true;
    this.#request();
  };

  async #recordAll(signal: AbortSignal): Promise<void> {
    const { limitMs: timeoutMs = 10_000 } = this.#options;
    for await (const request of this.#requests.changes({ signal })) {
      if (this.#values?.connection.value.kind !== "connected") continue;
      const own = this.#own;
      const isWritten = await abandonAfter(async (signal) => {
        if (this.#fencings.length > 0) await this.#writeFencings(signal);
        if (own?.leadership.latchCheck) await this.#writeCurrent(own, signal);
        if (this.#late.length > 0) await this.#writeLate(signal);
      }, { act: "Writing the history", timeoutMs, signal }).then(() => true, (error) => {
        this.#isStale = true;
        // Otherwise the end of this leadership would overwrite what another version has written.
        if (own && error instanceof HistoryFormatError) own.history = undefined;
        if (!signal.aborted) this.#logFailure(own, error);
        return false;
      });
      const isUnreported = own?.downtime.ms !== undefined && !own.history?.[0]?.isDown;
      if (isWritten && !isUnreported) continue;
      await abandonAfter(
        (signal) => this.#requests.until((next) => next !== request, { signal }),
        { act: "Waiting for a change", timeoutMs: isWritten ? LASTING_STOP_MS : RETRY_MS, signal },
      ).catch(() => this.#request());
    }
  }

  #logFailure(own: OwnLeadership | undefined, error: Error): void {
    const { logger } = this.#options;
    if (own?.ended.signal.aborted || own?.leadership.lost.aborted) return;
    if (own === undefined || own.history !== undefined || own.hasWarned) {
      return logger.debug("could not update the history", { error });
    }
    own.hasWarned = true;
    logger.warn("could not write the leadership to the history", {
      epoch: own.leadership.epoch,
      error,
    });
  }

  async #writeCurrent(own: OwnLeadership, limit: AbortSignal): Promise<void> {
    const { leadership, history } = own;
    if (!this.#isStale && history && withOwnFacts(history, entryOf(own)) === history) return;
    using ended = new AnySignal([limit, leadership.lost, own.ended.signal]);
    const { signal } = ended;
    this.#isStale = false;
    const add = history === undefined ? await this.#addition(own, signal) : undefined;
    const change = async (stored: History): Promise<History> => {
      const begun = await add?.(stored) ?? stored;
      signal.throwIfAborted();
      return withOwnFacts(begun, entryOf(own));
    };
    own.history =
      (await changeHistory(this.#keeper(leadership.latchCheck!), change, signal)).leaderships;
    // The read has set no watch if the node did not exist.
    if (history === undefined) this.#readAgain();
  }

  /** Returns the change that adds a leadership, with the gap before it and its cause. */
  async #addition(
    own: OwnLeadership,
    signal: AbortSignal,
  ): Promise<(history: History) => Promise<History>> {
    const isOwn = (seen: LeaderChange | undefined): seen is LeaderChange =>
      seen?.leaderSessionId === own.leadership.leaderSessionId;
    const leaderChange = await this.#leaderChange.until(isOwn, { signal });
    let cause: LeadershipCause | undefined;
    return async (history) => {
      const [newest] = history;
      const { predecessor, followsOutage } = leaderChange;
      cause ??= await causeOf(
        { newest, predecessor, followsOutage },
        { ask: this.#options.ask, signal },
      );
      const isNewest = String(predecessor?.details?.epoch) === newest?.epoch;
      // A leader that has lost its lease, but not its session, stops serving long before it can withdraw.
      const isEndUnknown = isNewest && !this.#failoverTimer.sawSilence &&
        ["unknown", "zookeeper unavailable"].includes(cause);
      // The session of a crashed leader is closed only after its cleanup, which can take long.
      const cleanupMs = cause === "crashed" ? this.#missedMs : 0;
      const seenAt = isNewest && !isEndUnknown ? leaderChange.endedAt : null;
      const endedAt = seenAt && new Date(Date.parse(seenAt) - cleanupMs).toISOString();
      const seenMs = isEndUnknown || own.followsForced ? null : gapAfter(newest, leaderChange);
      const begun = { ...own.begun, gapMs: seenMs === null ? null : seenMs + cleanupMs, cause };
      if (newest?.ending !== null) return withBegun(history, begun, { endedAt });
      const wasReleased = cause === "crashed" && seenAt !== null && !this.#failoverTimer.sawSilence;
      // A master does not lead again before its own hook has succeeded.
      const isSameMaster = newest.host === begun.host && newest.port === begun.port;
      const isUnconfirmed = this.#values?.afterStop?.().hasHook && !wasReleased && !isSameMaster;
      return withBegun(history, begun, {
        endedAt,
        ...isUnconfirmed && { afterStop: "unconfirmed" },
        ...seenMs === null && !newest.isDown &&
          await this.#lastService(newest, { zk: own.leadership.latchCheck!.zk, signal }),
      });
    };
  }

  /** The last evidence of service of a leader whose end this master has not observed. */
  async #lastService(
    { epoch }: PastLeadership,
    { zk, signal }: { zk: ZooKeeper; signal: AbortSignal },
  ): Promise<Pick<PastLeadership, "lastServedAt">> {
    const note = await readServiceNote(zk, this.#options.lastServicePath, { signal });
    // In failsafe mode, a leader cannot write notes, but calls the standbys.
    const callAgeMs = monotonicNow() - (this.#values?.heartbeat?.failsafeServedAt ?? -Infinity);
    const lastServedAt = [
      ...note?.epoch === epoch ? [note.at] : [],
      ...Number.isFinite(callAgeMs) ? [timeAgo(callAgeMs)] : [],
    ].sort().at(-1);
    return lastServedAt === undefined ? {} : { lastServedAt };
  }

  /** Adds what this master could not write as leader. An entry that must wait for its successor is kept. */
  async #writeLate(signal: AbortSignal): Promise<void> {
    const zk = await this.#values?.zookeeper?.connected(signal);
    if (zk === undefined) return;
    const late = this.#late;
    const complete = (history: History, { entry, wasListed }: LateEntry): History =>
      withOwnFacts(wasListed ? history : withInserted(history, entry), entry);
    const { leaderships } = await changeHistory(
      this.#keeper({ zk }),
      (stored) => Promise.resolve(late.reduce(complete, stored)),
      signal,
    );
    const done = late.filter(({ entry, wasListed }) =>
      wasListed || leaderships.some((one) => isSameLeadership(one, entry))
    );
    this.#late = this.#late.filter((one) => !done.includes(one));
  }

  /** An empty history has no place for them, so they wait for its first entry. */
  async #writeFencings(signal: AbortSignal): Promise<void> {
    const zk = await this.#values?.zookeeper?.connected(signal);
    if (zk === undefined) return;
    const due = this.#fencings;
    const add = (stored: History): Promise<History> =>
      Promise.resolve(due.reduce(withFencing, stored));
    const { leaderships } = await changeHistory(this.#keeper({ zk }), add, signal);
    this.#isStale = true;
    if (leaderships.length > 0) this.#fencings = this.#fencings.filter((one) => !due.includes(one));
  }

  #begun({ epoch, latchCheck, isForced }: Leadership): PastLeadership {
    const { host, webuiPort: port, pid, startedAt } = this.#options.node();
    return {
      epoch: String(epoch),
      host,
      port,
      publishedAt: timeAgo(0),
      endedAt: null,
      ending: null,
      gapMs: null,
      cause: "unknown",
      process: latchCheck
        ? { pid, startedAt, sessionId: formatSessionId(latchCheck.zk.credentials.id) }
        : null,
      ...isForced && { isForced },
    };
  }

  #keeper({ zk, path: latchPath }: { zk: ZooKeeper; path?: string }): HistoryKeeper {
    const { path, acl, logger } = this.#options;
    return { zk, path, acl, latchPath, watch: this.#readAgain, logger };
  }
}

/** If this master dies while `isDown` is recorded, the next one does not count the gap from that death. */
function entryOf(
  { begun, downtime: { outages, isDown, servedMs } }: OwnLeadership,
): PastLeadership {
  return { ...begun, outages, ...isDown && { isDown, servedMs } };
}

function finalEntry(own: OwnLeadership, end: LeadershipEnd): PastLeadership {
  const { leadership, downtime: { ms: stopMs, servedMs, isDown } } = own;
  const isLost = leadership.lost.aborted || end.kind === "ended" && end.wasLost === true;
  const lastServedAt = timeAgo(own.downtime.unprovenMs({ isLost }));
  const entry = {
    ...entryOf(own),
    servedMs,
    lastServedAt,
    ...end.wasKilled && { wasKilled: true },
  };
  if (isLost) {
    // A daemon that was frozen learns only now that its guard has ended the service with the lease.
    const overdueMs = monotonicNow() - leadership.deadline();
    const unlistedMs = isDown ? 0 : stopMs ?? 0;
    const endedAt = timeAgo(Math.max(unlistedMs, Number.isFinite(overdueMs) ? overdueMs : 0));
    return { ...entry, endedAt };
  }
  const reason = { ending: endingOf(leadership, end), ...targetOf(leadership, end) };
  return { ...entry, endedAt: timeAgo(0), ...reason, ...stopMs !== undefined && { stopMs } };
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
