import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { NotifyEvent } from "./event.ts";

export interface OutboxOptions {
  /** Runs the command once; returns why it failed. */
  send: (event: NotifyEvent, signal: AbortSignal) => Promise<string | undefined>;
  /** Called when an event was delivered or given up. */
  onFinished: () => void;
  logger: Logger;
  retryPausesMs?: readonly number[];
}

/** Beyond this number, the oldest waiting event is dropped. */
export const MAX_WAITING = 20;
const RETRY_PAUSES_MS = [1000, 4000, 15_000];
const REMEMBERED_IDS = 200;

/** Delivers the events of this master in order, each with a few retries. */
export class Outbox {
  readonly #options: OutboxOptions;
  readonly #waiting = new LatestValue<readonly NotifyEvent[]>([]);
  /** Whether each recent event is finished. */
  readonly #known = new Map<string, boolean>();
  #problem: string | undefined;

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  /** Why the last run failed; undefined if it succeeded. */
  get problem(): string | undefined {
    return this.#problem;
  }

  isFinished(id: string): boolean {
    return this.#known.get(id) === true;
  }

  /** Ignores an event that was added before. */
  add(event: NotifyEvent): void {
    if (this.#known.has(event.id)) return;
    this.#known.set(event.id, false);
    if (this.#known.size > REMEMBERED_IDS) this.#known.delete(this.#known.keys().next().value!);
    const waiting = [...this.#waiting.value, event];
    if (waiting.length > MAX_WAITING) this.#giveUp(waiting.shift()!, "too many events are waiting");
    this.#waiting.set(waiting);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (true) {
      await this.#waiting.until(({ length }) => length > 0, { signal });
      const [event, ...rest] = this.#waiting.value;
      this.#waiting.set(rest);
      await this.#deliver(event!, signal);
    }
  }

  async #deliver(event: NotifyEvent, signal: AbortSignal): Promise<void> {
    const { send, logger, retryPausesMs = RETRY_PAUSES_MS } = this.#options;
    for (let attempt = 0;; attempt++) {
      // A run that failed may have delivered the event nevertheless.
      const mayBeDuplicate = event.mayBeDuplicate || attempt > 0;
      this.#problem = await send({ ...event, mayBeDuplicate }, signal);
      if (this.#problem === undefined) break;
      const pauseMs = retryPausesMs[attempt];
      if (pauseMs === undefined) return this.#giveUp(event, this.#problem);
      logger.warn("the notify command failed", { id: event.id, problem: this.#problem, pauseMs });
      await delay(pauseMs, { signal });
    }
    logger.info("notification sent", { id: event.id, text: event.message });
    this.#finish(event);
  }

  #giveUp(event: NotifyEvent, problem: string): void {
    this.#options.logger.error("notification lost", { id: event.id, text: event.message, problem });
    this.#finish(event);
  }

  #finish({ id }: NotifyEvent): void {
    this.#known.set(id, true);
    this.#options.onFinished();
  }
}
