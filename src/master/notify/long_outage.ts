/**
 * Keeps a long outage from flooding the receiver. While no host can serve, the masters take turns, and each turn changes
 * the leader and the findings. The count of events is part of the shared record, because the reporter changes, too.
 * @module
 */
import * as v from "valibot";
import type { ServiceStatus } from "../../api/cluster_document.ts";
import { Count, Printable, validItems } from "../../base/schema.ts";

const MAX_CAUSES = 50;

/** What was announced since the service last worked steadily. */
export type Outage = v.InferOutput<typeof Outage>;
export const Outage = v.object({
  events: Count,
  /** The names of the critical findings that these events were about. */
  causes: validItems(Printable, MAX_CAUSES),
});

/** An ordinary failure needs fewer events. */
const FREE_EVENTS = 8;
const PAUSE = { firstMs: 60_000, maxMs: 4 * 3_600_000 };
/** Longer than a turn, because a command without a health check counts as up until it exits. */
const STEADY_MS = 25_000;
/** The reporter would have announced another failure within this time. */
const CALM_MS = 60_000;

export interface OutageFacts {
  service: ServiceStatus;
  /** The session of the leader. */
  leader: string | undefined;
  outage: Outage | undefined;
  /** Whether the last event has said that the service is up. */
  isAnnouncedUp: boolean;
}

/** Whether clients may get no answer. */
export function isOut(service: Pick<ServiceStatus, "state"> | null | undefined): boolean {
  return service?.state === "down" || service?.state === "unknown";
}

export class LongOutage {
  readonly #serving = new Age();
  readonly #announcement = new Age();
  /** Undefined if there is none, or it has ended. */
  #outage: Outage | undefined;
  #isUp = true;
  #isQuiet = false;

  /** Call it before the other methods, with the time of a monotonic clock. */
  observe({ service, leader, outage, isAnnouncedUp }: OutageFacts, now: number): void {
    const isServing = !isOut(service);
    const isSteady = this.#serving.of(`${isServing} ${leader}`, now) >= STEADY_MS && isServing;
    const silenceMs = this.#announcement.of(`${outage?.events} ${isAnnouncedUp}`, now);
    this.#outage = isSteady || isAnnouncedUp && silenceMs >= CALM_MS ? undefined : outage;
    this.#isUp = service.state === "up";
    const excess = (this.#outage?.events ?? 0) - FREE_EVENTS;
    const pauseMs = Math.min(PAUSE.maxMs, PAUSE.firstMs * 2 ** excess);
    // The last event before a pause must not say that the service is up.
    this.#isQuiet = excess >= 0 && !isAnnouncedUp && (this.#isUp || silenceMs < pauseMs);
  }

  /** Whether an event must wait. One about a new critical finding never does. */
  delays(cause: string | undefined): boolean {
    return this.#isQuiet && (cause === undefined || this.#outage!.causes.includes(cause));
  }

  /** The outage after one more event. */
  afterEvent(cause: string | undefined): Outage | undefined {
    if (this.#isUp && !this.#isQuiet) return this.#outage;
    const { events = 0, causes = [] } = this.#outage ?? {};
    return { events: events + 1, causes: [...new Set(cause ? [...causes, cause] : causes)] };
  }
}

/** For how long a value has been the same. */
class Age {
  #last: { value: string; since: number } | undefined;

  of(value: string, now: number): number {
    if (this.#last?.value !== value) this.#last = { value, since: now };
    return now - this.#last.since;
  }
}
