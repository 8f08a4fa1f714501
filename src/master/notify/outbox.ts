import { delay } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { NotifyEvent } from "./event.ts";

export interface OutboxOptions {
  /** Runs the command once; returns why it failed. */
  send: (event: NotifyEvent, signal: AbortSignal) => Promise<string | undefined>;
  /** Called when an event was delivered or given up. */
  onFinished: () => void;
  /** Since when a later event has been waiting outside this outbox. */
  waitingSince?: () => number | undefined;
  logger: Logger;
  retryPausesMs?: readonly number[];
  maxDelayMs?: number;
}

/** Is asked before each run. If not, the event leaves the outbox unfinished, and can be added again. */
type IsDue = (signal: AbortSignal) => boolean | Promise<boolean>;

interface Delivery {
  event: NotifyEvent;
  isDue: IsDue;
  state: "active" | "pausing" | "withdrawn" | "finished";
  runs: number;
  addedAt: number;
}

/** Beyond this number, the oldest waiting event is dropped. */
export const MAX_WAITING = 20;
const PROBLEM_LIFETIME_MS = 24 * 3_600_000;
export const TOO_MANY = "too many events are waiting";
const RETRY_PAUSES_MS = [1000, 4000, 15_000];
/** How long retries may delay the next event: enough for all pauses of one event. */
const MAX_DELAY_MS = 25_000;
const REMEMBERED_IDS = 200;

/** Delivers the events of this master in order, each with a few retries. */
export class Outbox {
  readonly #options: OutboxOptions;
  readonly #waiting = new LatestValue<readonly Delivery[]>([]);
  /** Recent events by their ID. */
  readonly #known = new Map<string, Delivery>();
  #problem: string | undefined;
  #lastRunAt = 0;

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  /** Why the last run failed; undefined if it succeeded, or was too long ago to say anything about the next. */
  get problem(): string | undefined {
    return monotonicNow() - this.#lastRunAt < PROBLEM_LIFETIME_MS ? this.#problem : undefined;
  }

  isFinished(id: string): boolean {
    return this.#known.get(id)?.state === "finished";
  }

  /** Whether the event has failed, and its next run has not begun. */
  isPausing(id: string): boolean {
    return this.#known.get(id)?.state === "pausing";
  }

  /** Ignores an event that is waiting or finished. */
  add(event: NotifyEvent, isDue: IsDue = () => true): void {
    const before = this.#known.get(event.id);
    if (before !== undefined && before.state !== "withdrawn") return;
    const delivery: Delivery = {
      event,
      isDue,
      state: "active",
      runs: before?.runs ?? 0,
      addedAt: monotonicNow(),
    };
    this.#known.set(event.id, delivery);
    if (this.#known.size > REMEMBERED_IDS) this.#known.delete(this.#known.keys().next().value!);
    const waiting = [...this.#waiting.value, delivery];
    if (waiting.length > MAX_WAITING) this.#giveUp(waiting.shift()!, TOO_MANY);
    this.#waiting.set(waiting);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (true) {
      await this.#waiting.until(({ length }) => length > 0, { signal });
      const [delivery, ...rest] = this.#waiting.value;
      this.#waiting.set(rest);
      await this.#deliver(delivery!, signal);
    }
  }

  async #deliver(delivery: Delivery, signal: AbortSignal): Promise<void> {
    const { send, logger, retryPausesMs = RETRY_PAUSES_MS } = this.#options;
    const { event, isDue } = delivery;
    while (await isDue(signal)) {
      // A run that failed may have delivered the event nevertheless.
      const mayBeDuplicate = event.mayBeDuplicate || delivery.runs > 0;
      this.#problem = await send({ ...event, mayBeDuplicate }, signal);
      this.#lastRunAt = monotonicNow();
      if (this.#problem === undefined) {
        logger.info("notification sent", { id: event.id, text: event.message });
        return this.#finish(delivery);
      }
      const pauseMs = retryPausesMs[delivery.runs++];
      if (pauseMs === undefined || this.#isOutdatedAfter(pauseMs)) {
        return this.#giveUp(delivery, this.#problem);
      }
      logger.warn("the notify command failed", { id: event.id, problem: this.#problem, pauseMs });
      delivery.state = "pausing";
      await delay(pauseMs, { signal });
      delivery.state = "active";
    }
    delivery.state = "withdrawn";
  }

  /**
   * The pauses of several failing events must not add up. A receiver that is back would get alarms whose cause is long
   * gone, while the event that describes the present waits behind them.
   */
  #isOutdatedAfter(pauseMs: number): boolean {
    const { waitingSince, maxDelayMs = MAX_DELAY_MS } = this.#options;
    const since = waitingSince?.() ?? this.#waiting.value[0]?.addedAt;
    return since !== undefined && monotonicNow() + pauseMs - since > maxDelayMs;
  }

  #giveUp(delivery: Delivery, problem: string): void {
    const { id, message: text } = delivery.event;
    this.#options.logger.error("notification lost", { id, text, problem });
    this.#finish(delivery);
  }

  #finish(delivery: Delivery): void {
    delivery.state = "finished";
    this.#options.onFinished();
  }
}
