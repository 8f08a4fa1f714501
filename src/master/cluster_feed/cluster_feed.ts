import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { diagnose, type Finding } from "../../diagnosis/rules/diagnosis.ts";
import { type ClusterSnapshot, type ServerSnapshot } from "../../diagnosis/snapshot.ts";
import type { WebClient } from "../../api/client/web_client.ts";
import type { LeaderInformation } from "../../election/leadership.ts";
import type { Pause } from "../../election/pause.ts";
import type { ClusterDocument, FailoverStatus } from "../../api/cluster_document.ts";
import type { EventHub } from "../../api/events_hub.ts";
import type { NodeStatus } from "../../api/status.ts";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { FollowedValues, MasterObserver } from "../master_observer.ts";
import { changeKey, clusterDocument, leaseOf } from "../../diagnosis/cluster_document.ts";
import { judgeFailover } from "../../diagnosis/failover.ts";
import type { Candidates } from "../../diagnosis/collect/election_reader.ts";
import {
  electionOf,
  masterSnapshot,
  type MasterView,
} from "../../diagnosis/collect/master_snapshot.ts";
import { ownStatus } from "../../diagnosis/collect/master_status.ts";
import { type Viewers, whileTrue } from "./viewers.ts";
import { type CollectSurvey, SURVEY_LIMIT_MS, SurveyPoll } from "./survey_poll.ts";
import { askLeader, type LeaderAnswer } from "./leader_poll.ts";

export interface ClusterFeedOptions {
  /** The status of this master with its first workers, and the number of all. */
  own: () => { status: NodeStatus; workersCount: number };
  collect: CollectSurvey;
  acceptsSwitchovers: boolean;
  /** Undefined if ZooKeeper is not used. */
  candidates: LatestValue<Candidates | undefined> | undefined;
  pause: LatestValue<Pause | undefined>;
  web?: WebClient;
  hub: EventHub;
  viewers: Viewers;
  logger: Logger;
}

/** The document contains the ages of workers, so it is sent at least this often. */
const REFRESH_MS = 5000;
const LEASE_EVERY_MS = 1000;
const MIN_PAUSE_MS = 250;
/** How long the first request waits for the other nodes. */
const FIRST_ANSWER_MS = SURVEY_LIMIT_MS + 500;
const FIRST_EVENT_MS = 300;
const FAILURE_PAUSE_MS = 5000;

/** Provides the state of the cluster over HTTP; collects it only while there are viewers. */
export class ClusterFeed implements MasterObserver {
  readonly #options: ClusterFeedOptions;
  readonly #alarm = new Alarm();
  readonly #answer = new LatestValue<LeaderAnswer>({ kind: "pending" });
  /** The leadership that the answer is about. */
  readonly #answeredFor = new LatestValue<string | undefined>(undefined);
  readonly #isComplete = new LatestValue(false);
  /** Contains the last known leader when this master has stopped. */
  #leader: LatestValue<LeaderInformation | undefined> | undefined;
  #isFollowing = false;
  /** The candidates as they were when the connection was last lost. Each new connection reads them again. */
  #outdated: Candidates | undefined;
  readonly #survey: SurveyPoll;
  #lastServers: readonly ServerSnapshot[] | undefined;
  #lastFailover: FailoverStatus | undefined;
  #lastFindings: readonly Finding[] = [];
  /** Whether this master has noticed a change since then. */
  #hasChanged = true;
  /** `document` is the newest one with that key. */
  #sent: { key: string; document: ClusterDocument; at: number; leaseAt: number } | undefined;

  constructor(options: ClusterFeedOptions) {
    this.#options = options;
    this.#survey = new SurveyPoll(options.collect);
  }

  /** The current document. The first request waits for the other nodes, for a limited time. */
  async document(): Promise<ClusterDocument> {
    this.#options.viewers.asked();
    if (this.#isFollowing) await this.#untilComplete(FIRST_ANSWER_MS);
    return this.#snapshot().document();
  }

  /**
   * The findings for the metrics. While nodes are slow, these are from the end of the previous collection, because a
   * late response would make this master look down.
   */
  async findings(): Promise<readonly Finding[]> {
    if (!this.#isFollowing) return [];
    const { wanted } = this.#options.viewers;
    if (!wanted.value && !this.#hasChanged && !this.#survey.isDue) return this.#lastFindings;
    // A scrape needs one collection, and does not count as a viewer afterwards.
    wanted.set(true);
    await this.#untilComplete(FIRST_EVENT_MS);
    return this.#isComplete.value ? this.#snapshot().findings() : this.#lastFindings;
  }

  /** The ZooKeeper servers at the end of the last collection, which `findings()` starts. */
  servers(): readonly ServerSnapshot[] | undefined {
    return this.#lastServers;
  }

  /** Whether a failover would work, from the same collection as `findings()`. */
  failover(): FailoverStatus | undefined {
    if (!this.#isFollowing) return undefined;
    return this.#isComplete.value ? judgeFailover(this.#snapshot().snapshot) : this.#lastFailover;
  }

  /** The current snapshot, without waiting. Undefined until all nodes were asked. */
  snapshot(): ClusterSnapshot | undefined {
    this.#options.viewers.asked();
    return this.#isComplete.value ? this.#snapshot().snapshot : undefined;
  }

  /** Something may have changed. */
  changed(): void {
    this.#hasChanged = true;
    this.#alarm.ring();
  }

  /** A page sets its clock by the first document, and an unchanged one may have been sent days ago. */
  streamOpened(): void {
    const { hub, viewers } = this.#options;
    const now = new Date().toISOString();
    if (this.#sent) hub.refresh("cluster", { ...this.#sent.document, now });
    viewers.asked();
    this.changed();
  }

  async follow({ leader, connection }: FollowedValues, signal: AbortSignal): Promise<void> {
    const { viewers: { wanted }, hub } = this.#options;
    this.#leader = leader;
    this.#isFollowing = true;
    try {
      await runTogether([
        (signal) => hub.run(signal),
        (signal) => this.#followConnection(connection, signal),
        (signal) => whileTrue(wanted, (signal) => this.#serveViewers(leader, signal), signal),
      ], signal);
    } finally {
      this.#isFollowing = false;
      this.#send();
      hub[Symbol.dispose]();
    }
  }

  #followConnection(connection: FollowedValues["connection"], signal: AbortSignal): Promise<void> {
    let wasConnected = false;
    return connection.follow(({ kind }) => {
      if (wasConnected && kind !== "connected") {
        this.#survey.connectionLost();
        this.#outdated = this.#options.candidates?.value;
      }
      wasConnected = kind === "connected";
    }, signal);
  }

  // An error here must not end a leadership.
  async #serveViewers(
    leader: LatestValue<LeaderInformation | undefined>,
    signal: AbortSignal,
  ): Promise<void> {
    const { candidates, pause, web, logger } = this.#options;
    const own = () => this.#options.own().status.node;
    const onAnswer = (asked?: LeaderInformation) => this.#answeredFor.set(asked?.leaderSessionId);
    try {
      await runTogether([
        (signal) => askLeader(this.#answer, { leader, own, web, onAnswer }, signal),
        (signal) => this.#askNodes(signal),
        (signal) => this.#ringAt(this.#survey.last, signal),
        (signal) => this.#ringAt(leader, signal),
        (signal) => this.#ringAt(this.#answer, signal),
        (signal) => this.#ringAt(pause, signal),
        (signal) => this.#ringAt(candidates ?? new LatestValue(undefined), signal),
        (signal) => this.#sendChanges(signal),
      ], signal);
    } catch (error) {
      signal.throwIfAborted();
      logger.error("cannot collect the state of the cluster", { error: error as Error });
      await delay(FAILURE_PAUSE_MS, { signal });
    } finally {
      this.#isComplete.set(false);
      this.#forget();
    }
  }

  async #askNodes(signal: AbortSignal): Promise<void> {
    const { candidates } = this.#options;
    const election = () => electionOf(this.#view());
    if (candidates !== undefined && election().kind === "seen") {
      // A survey without the registrations would be out of date immediately.
      const limit = { act: "Reading the candidates", timeoutMs: SURVEY_LIMIT_MS, signal };
      await abandonAfter((signal) => candidates.until(Boolean, { signal }), limit).catch(() =>
        signal.throwIfAborted()
      );
    }
    await this.#survey.run(election, signal);
  }

  async #ringAt(value: LatestValue<unknown>, signal: AbortSignal): Promise<void> {
    for await (const _ of value.changes({ signal })) {
      const hasSurvey = this.#survey.last.value !== undefined;
      this.#isComplete.set(hasSurvey && this.#answer.value.kind !== "pending");
      this.#alarm.ring();
    }
  }

  async #untilComplete(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    const wait = async (signal: AbortSignal) => {
      await this.#isComplete.until(Boolean, { signal });
      // A publication outlasts a power failure, so all is not well until that leader was asked.
      await this.#answeredFor.until((id) => {
        const published = this.#leader?.value?.leaderSessionId;
        return published === undefined || published === id || this.#view().own.role === "leader";
      }, { signal });
    };
    // After the timeout, the document contains what is known by then.
    await abandonAfter(wait, { act: "Collecting the cluster", timeoutMs, signal }).catch(() => {});
    signal?.throwIfAborted();
  }

  /** Sends changes to the streams while there are viewers. */
  async #sendChanges(signal: AbortSignal): Promise<void> {
    const { hub, viewers } = this.#options;
    await this.#untilComplete(FIRST_EVENT_MS, signal);
    while (true) {
      const leader = this.#leaderKey();
      const since = monotonicNow();
      if (this.#isComplete.value) {
        const { snapshot, findings } = this.#snapshot();
        this.#lastFindings = findings();
        this.#lastServers = snapshot.servers;
        this.#lastFailover = judgeFailover(snapshot);
        this.#hasChanged = false;
        if (!viewers.check()) return;
      }
      if (hub.size > 0) this.#send();
      else this.#forget();
      await this.#alarm.next(LEASE_EVERY_MS, signal);
      let leftMs = MIN_PAUSE_MS;
      while (leftMs > 0 && this.#leaderKey() === leader && !this.#isUnsent()) {
        await this.#alarm.next(leftMs, signal);
        leftMs = MIN_PAUSE_MS - (monotonicNow() - since);
      }
    }
  }

  #send(): void {
    const { hub } = this.#options;
    if (hub.size === 0) return;
    const snapshot = this.#snapshot();
    const { ticks } = snapshot;
    const document = snapshot.document();
    const key = changeKey(document);
    const sent = this.#sent ?? { key: "", at: -Infinity, leaseAt: -Infinity };
    const isOld = document.workers.length > 0 && ticks - sent.at >= REFRESH_MS;
    const isNew = key !== sent.key || isOld;
    if (isNew) hub.send("cluster", document);
    const isLeaseDue = ticks - sent.leaseAt >= LEASE_EVERY_MS - MIN_PAUSE_MS / 2;
    const lease = isLeaseDue ? snapshot.lease() : undefined;
    if (lease === null) hub.forget("lease");
    else if (lease !== undefined) hub.send("lease", lease);
    this.#sent = {
      key,
      document,
      at: isNew ? ticks : sent.at,
      leaseAt: isLeaseDue ? ticks : sent.leaseAt,
    };
  }

  /** Without streams nothing is collected, so the last document becomes out of date. */
  #forget(): void {
    this.#sent = undefined;
    this.#options.hub.forget("cluster");
    this.#options.hub.forget("lease");
  }

  #isUnsent(): boolean {
    return this.#sent === undefined && this.#options.hub.size > 0;
  }

  /** A change of this key is sent immediately. */
  #leaderKey(): string {
    const { role, leader } = this.#options.own().status;
    return `${role} ${leader?.leaderSessionId ?? ""}`;
  }

  #view(): Omit<MasterView, "survey"> {
    const { own, candidates, pause } = this.#options;
    return {
      own: ownStatus(own()),
      leader: this.#leader?.value,
      candidates: candidates?.value,
      isOutdated: this.#outdated !== undefined && this.#outdated === candidates?.value,
      leaderAnswer: this.#answer.value,
      pause: pause.value,
    };
  }

  #snapshot() {
    const { acceptsSwitchovers } = this.#options;
    const view = this.#view();
    const { own } = view;
    const snapshot = masterSnapshot({ ...view, survey: this.#survey.validFor(electionOf(view)) });
    const ticks = monotonicNow();
    const options = { own, now: new Date(), ticks, acceptsSwitchovers, web: this.#options.web };
    return {
      snapshot,
      ticks,
      document: () => clusterDocument(snapshot, options),
      findings: () => diagnose(snapshot),
      lease: () => leaseOf(snapshot, options),
    };
  }
}

/** Wakes up a loop that otherwise waits for a limited time. */
export class Alarm {
  #isRung = false;
  #waiting: PromiseWithResolvers<void> | undefined;

  ring(): void {
    this.#isRung = true;
    this.#waiting?.resolve();
  }

  /** Resolves when it has rung since the last call, or after `limitMs`; rejects with the signal's reason. */
  async next(limitMs: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (!this.#isRung) {
      const waiting = this.#waiting = Promise.withResolvers();
      const timer = setTimeout(() => waiting.resolve(), Math.max(0, limitMs));
      const onAbort = () => waiting.reject(signal.reason);
      signal.addEventListener("abort", onAbort, { once: true });
      try {
        await waiting.promise;
      } finally {
        this.#waiting = undefined;
        clearTimeout(timer);
        signal.removeEventListener("abort", onAbort);
      }
    }
    this.#isRung = false;
  }
}
