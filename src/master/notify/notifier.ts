import { aborted } from "../../base/async/abortable.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { SessionSource } from "../../coordination/services.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import { monotonicNow } from "../../base/clock.ts";
import { Alarm } from "../cluster_feed/cluster_feed.ts";
import {
  type Announced,
  ChangeDetector,
  describeChange,
  type Leader,
  type Observation,
  SETTLE_MS,
} from "./changes.ts";
import {
  createEvent,
  type EventSource,
  fenceEvent,
  type NotifyEvent,
  randomToken,
  testEvent,
} from "./event.ts";
import { isOut } from "./long_outage.ts";
import { runNotifyCommand } from "./notify_command.ts";
import { MAX_WAITING, Outbox, TOO_MANY } from "./outbox.ts";
import {
  masterOf,
  newRecord,
  type NotifyRecord,
  type RecordView,
  SharedRecord,
} from "./shared_record.ts";
import { assignEvents, isOutdated } from "./pending_events.ts";
import type { FenceEvent } from "../../supervisor/fencing/status.ts";

export interface NotifierOptions {
  /** As last loaded. */
  configuration: () => Configuration;
  logger: Logger;
  /** How long the retries of an event may delay the next one. */
  maxDelayMs?: number;
}

/** What a notifier knows about its cluster. */
export interface ClusterView {
  source: EventSource;
  sessions: SessionSource | undefined;
  recordPath(namespace: string): string;
  /** The published leader; undefined if none is expected, or that is not known. */
  leader(): Leader | null | undefined;
  /** There are findings only some time after the first call with `asksNodes`. */
  observe(options: { asksNodes: boolean }): Omit<Observation, "reportsVerdict">;
  /** Keeps the view current until the signal aborts. */
  follow(onChange: () => void, signal: AbortSignal): Promise<void>;
}

const INTERVAL_MS = 500;
/** Asking all nodes would compete with a failover, which is normally over by then. */
const QUIET_MS = 1000;
/** The time for servers to elect their leader, or for the reporter to confirm an outage. */
const DOUBT_MS = 3 * SETTLE_MS;

/**
 * Compares the cluster with what was announced, and runs the notify command for the difference. With ZooKeeper, a master
 * first adds the event to the shared record, and removes it afterwards; if it dies in between, another one repeats the
 * event. Without ZooKeeper, each master reports alone.
 */
export class Notifier {
  readonly #options: NotifierOptions;
  readonly #cluster: ClusterView;
  readonly #source: EventSource;
  readonly #alarm = new Alarm();
  readonly #detector = new ChangeDetector();
  readonly #outbox: Outbox;
  readonly #shared: SharedRecord | undefined;
  /** The record as last read. */
  #record: NotifyRecord | undefined;
  #sharedAt = monotonicNow();
  #hasWriteFailed = false;
  /** What this master has announced since it lost the record, and how often each subject. */
  #alone: { token: string; announced: Announced; counts: Map<string, number> } | undefined;
  /** The first pending event with its member, and when this master saw that first. */
  #first: { key: string; since: number } | undefined;
  /** What it has announced alone, until it has corrected that; `since` is when the record returned. */
  #ownAlarm: { token: string; announced: Announced; since: number } | undefined;
  /** When this master first saw each pending event. */
  #seenAt = new Map<string, number>();
  #isTestDue = false;
  #operation: RecordView["operation"];
  /** The ID of an event with the severity `ok` that has waited until a later one reported an outage. */
  #overtaken: string | undefined;

  constructor(options: NotifierOptions, cluster: ClusterView) {
    const { configuration, logger, maxDelayMs } = options;
    this.#options = options;
    this.#cluster = cluster;
    this.#source = cluster.source;
    this.#outbox = new Outbox({
      send: (event, signal) => runNotifyCommand(configuration().notify!, event, signal),
      onFinished: () => this.#alarm.ring(),
      waitingSince: () => this.#waitingSince(),
      maxDelayMs,
      logger,
    });
    const { zookeeper } = configuration();
    this.#shared = cluster.sessions && new SharedRecord({
      source: cluster.sessions,
      path: cluster.recordPath(zookeeper.namespace),
      acl: nodeAcl(zookeeper),
      master: cluster.source.reportedBy,
      logger,
    });
  }

  /** Why the last run of the command failed. */
  get problem(): string | undefined {
    return this.#outbox.problem;
  }

  /** Whether these problems were announced other than as planned work, and no event is pending. */
  hasDelivered(problems: readonly string[]): boolean {
    const { pending, announced } = this.#record ?? newRecord();
    return pending.length === 0 && !announced.verdict.isPlanned &&
      problems.every((one) => announced.verdict.problems.includes(one));
  }

  /** Sends a test event if the last run failed, so that the finding can end without waiting for an incident. */
  retest(): void {
    this.#isTestDue = this.problem !== undefined;
  }

  /** It bypasses the shared record: only this master knows of it, and the power-off may have cost ZooKeeper its quorum. */
  fenced(fencing: FenceEvent): void {
    const event = fenceEvent(this.#source, fencing);
    if (event) this.#outbox.add(event);
  }

  async run(signal: AbortSignal): Promise<void> {
    await runTogether([
      (signal) => this.#shared?.follow(signal) ?? aborted(signal),
      (signal) => this.#outbox.run(signal),
      (signal) => this.#cluster.follow(() => this.#alarm.ring(), signal),
      async (signal) => {
        while (true) {
          await this.#alarm.next(INTERVAL_MS, signal);
          await this.#step(signal);
        }
      },
    ], signal);
    if (this.#options.configuration().notify === undefined) await this.#shared?.leave();
  }

  async #step(signal: AbortSignal): Promise<void> {
    if (this.#isTestDue) this.#outbox.add(testEvent(this.#source));
    this.#isTestDue = false;
    const view = await this.#synchronize(signal);
    const now = monotonicNow();
    const { token, announced: before } = view?.record ?? this.#alone ?? this.#record ?? newRecord();
    const observation = this.#observe(view, now);
    const kind = this.#detector.observe(observation, before, now);
    // A short interruption, such as an election among the servers, is not worth duplicates.
    const isInterrupted = this.#shared && view === undefined && now - this.#sharedAt < SETTLE_MS;
    if (kind === undefined || isInterrupted) return;
    const { subject, facts, announced } = this.#detector.describe(kind, observation, before);
    const event = createEvent({ ...this.#source, ...facts, id: `${token}-${subject}` });
    if (view !== undefined) {
      const pending = [...view.record.pending, { member: view.own, event }];
      const lost = pending.length > MAX_WAITING ? pending.splice(1, 1)[0]!.event : undefined;
      const record = { ...view.record, token: randomToken(), announced, pending };
      if (!await this.#write(view, record, signal)) return;
      if (lost) {
        this.#options.logger.error("notification lost", {
          id: lost.id,
          text: lost.message,
          problem: TOO_MANY,
        });
      }
      this.#deliverFirst({ ...view, record });
    } else {
      const counts = this.#alone?.counts ?? new Map<string, number>();
      const count = (counts.get(subject) ?? 0) + 1;
      this.#alone = { token, announced, counts: counts.set(subject, count) };
      const mayBeDuplicate = this.#options.configuration().highAvailability.mode.kind !== "none";
      const id = count === 1 ? event.id : `${event.id}.${count}`;
      this.#deliverAlone({ ...event, id, mayBeDuplicate });
    }
    this.#detector.reported(kind, announced, now);
  }

  /** Updates the shared record, and delivers the events that it assigns to this master. Undefined if it is unusable. */
  async #synchronize(signal: AbortSignal): Promise<RecordView | undefined> {
    const read = this.#shared?.view;
    if (read === undefined) return undefined;
    const merged = this.#withOwnAnnouncements(read.record);
    const pending = this.#unfinished({ ...read, record: merged });
    const isCurrent = merged === read.record && pending.length === merged.pending.length &&
      pending.every((entry, index) => entry === merged.pending[index]);
    const needsWrite = !isCurrent || this.#hasWriteFailed;
    const isDone = !needsWrite || await this.#write(read, { ...merged, pending }, signal);
    const view = this.#shared?.view;
    if (view === undefined || this.#hasWriteFailed) return undefined;
    this.#sharedAt = monotonicNow();
    if (!isDone) return view;
    for (const { event } of merged.pending) {
      const isDropped = !pending.some((entry) => entry.event.id === event.id);
      if (isDropped && !this.#outbox.isFinished(event.id)) this.#logOutdated(event);
    }
    this.#endOwnAlarm(view.record);
    [this.#record, this.#alone] = [view.record, undefined];
    // This includes an event whose write has succeeded without a reply.
    this.#deliverFirst(view);
    return view;
  }

  /** Undefined if another master waits: that one takes over an event that fails here. */
  #waitingSince(): number | undefined {
    const [first, ...later] = this.#record?.pending ?? [];
    if (later[0] === undefined || later.at(-1)!.member !== first!.member) return undefined;
    return this.#alone ? undefined : this.#seenAt.get(later[0].event.id);
  }

  #deliverFirst({ record: { pending }, own }: RecordView): void {
    this.#seenAt = new Map(
      pending.map(({ event: { id } }) => [id, this.#seenAt.get(id) ?? monotonicNow()]),
    );
    const [first] = pending;
    if (first?.member !== own) return;
    this.#outbox.add(
      first.event,
      (signal) => !this.#isFalseAllClear(first.event) && this.#shared!.isNext(first.event, signal),
    );
  }

  /** An `ok` can be late, after a failed run or a reboot. While the service seems down, it waits for the next event. */
  #isFalseAllClear({ id, severity }: NotifyEvent): boolean {
    if (severity !== "ok") return false;
    if (isOut(this.#record?.pending.at(-1)?.event.service)) {
      this.#overtaken = id;
      return true;
    }
    const waitedMs = this.#first?.key.startsWith(`${id} `) ? monotonicNow() - this.#first.since : 0;
    const { state } = this.#cluster.observe({ asksNodes: true }).service;
    // If only this master cannot see the leader, no later event comes.
    return state === "down" || state === "unknown" && waitedMs < DOUBT_MS;
  }

  /** Others do not wait for an event that is not in the record. Once that is readable again, it must agree. */
  #deliverAlone(event: NotifyEvent): void {
    this.#outbox.add(event, () => {
      const announced = this.#alone ? undefined : this.#record?.announced;
      const newest = event.severity === "ok" ? this.#alone?.announced ?? announced : announced;
      if (newest === undefined || !isOutdated(event, newest)) return true;
      this.#logOutdated(event);
      return false;
    });
  }

  #logOutdated({ id, message: text }: NotifyEvent): void {
    this.#options.logger.warn("notification replaced by a newer one", { id, text });
  }

  /** Adds what this master has announced alone, so that the recovery is reported, too. */
  #withOwnAnnouncements(record: NotifyRecord): NotifyRecord {
    if (this.#alone === undefined) return record;
    const { token, announced } = this.#alone;
    const leaderlessToken = announced.isLeaderless ? token : record.leaderlessToken;
    if (token === record.token) {
      return { ...record, token: randomToken(), announced, leaderlessToken };
    }
    // The others have announced something since.
    if (this.#record !== undefined) return record;
    // This master has started without ZooKeeper, and does not know which leader was announced.
    const { verdict } = announced;
    return { ...record, token: randomToken(), announced: { ...record.announced, verdict } };
  }

  /** A master that was cut off may have reported the lack of a leader that the others have never missed. */
  #endOwnAlarm({ announced: { leader, isLeaderless }, leaderlessToken }: NotifyRecord): void {
    const alarm = this.#alone ? { ...this.#alone, since: monotonicNow() } : this.#ownAlarm;
    this.#ownAlarm = undefined;
    const { token, announced, since = 0 } = alarm ?? {};
    if (!announced?.isLeaderless || token === leaderlessToken || isLeaderless || !leader) return;
    const leadership = { kind: "other", leader } as const;
    const isCurrent = this.#cluster.leader()?.sessionId === leader.sessionId;
    const { service } = this.#cluster.observe({ asksNodes: true });
    // The leader has not been asked again yet, and no later event would correct this one.
    if ((!isCurrent || service.state === "unknown") && monotonicNow() - since < SETTLE_MS) {
      this.#ownAlarm = alarm;
      return;
    }
    // The alarm was right, and the next leader will be announced.
    if (!isCurrent) return;
    const observation = {
      leadership,
      service,
      findings: undefined,
      problems: [],
      reportsVerdict: false,
    };
    const { subject, facts } = describeChange("leader", observation, announced);
    const id = `${token}-${subject}`;
    this.#deliverAlone(createEvent({ ...this.#source, ...facts, id, mayBeDuplicate: true }));
  }

  #unfinished(view: RecordView): NotifyRecord["pending"] {
    const pending = view.record.pending.filter(({ event }) =>
      !this.#outbox.isFinished(event.id) && event.id !== this.#overtaken
    );
    const [first] = pending;
    if (first === undefined) return [];
    const key = `${first.event.id} ${first.member}`;
    if (this.#first?.key !== key) this.#first = { key, since: monotonicNow() };
    return assignEvents(
      { ...view, record: { ...view.record, pending } },
      {
        isFailing: this.#outbox.isPausing(first.event.id),
        ageMs: monotonicNow() - this.#first.since,
      },
    );
  }

  async #write(view: RecordView, record: NotifyRecord, signal: AbortSignal): Promise<boolean> {
    try {
      const isWritten = await this.#shared!.write(view, record, signal);
      this.#hasWriteFailed = false;
      if (isWritten) this.#record = record;
      return isWritten;
    } catch (error) {
      signal.throwIfAborted();
      if (!this.#hasWriteFailed) {
        this.#options.logger.warn("cannot record a notification", { error: error as Error });
      }
      this.#hasWriteFailed = true;
      return false;
    }
  }

  #observe(view: RecordView | undefined, now: number): Observation {
    const leader = this.#cluster.leader();
    const masters = view?.members.map(masterOf).sort() ?? [];
    const reporter = masters.find((name) => name === leader?.name) ?? masters[0];
    const ageMs = this.#detector.leaderChangeAgeMs(now);
    const isFailover = leader === null && ageMs < QUIET_MS && !view?.record.announced.isLeaderless;
    const reportsVerdict = view === undefined ||
      reporter === this.#source.reportedBy && !isFailover;
    const asksNodes = reportsVerdict || ageMs >= QUIET_MS;
    // A rolling restart of ZooKeeper hides its own mark for a moment.
    if (view !== undefined || now - this.#sharedAt >= DOUBT_MS) this.#operation = view?.operation;
    const seen = this.#cluster.observe({ asksNodes });
    // Work on ZooKeeper is not meant to interrupt this service, so it excuses no outage.
    const isOperating = this.#operation === "cluster" ||
      this.#operation === "servers" && !isOut(seen.service);
    return { ...seen, reportsVerdict, isOperating };
  }
}
