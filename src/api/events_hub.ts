import { delay } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import type { EventFeed, JournalFeed, StatePayload } from "./events_feed.ts";
import { formatComment, formatEvent } from "./events_format.ts";
import { EventStream } from "./events_stream.ts";
import { COMMON_HEADERS, RequestError } from "../net/http/server/responses.ts";

export interface EventHubOptions {
  journal: JournalFeed;
  /** Called when a stream was opened. */
  onOpen?: () => void;
  /** 1000 by default. */
  maxStreams?: number;
  /** How long a reader may be late; 30 s by default. */
  maxUnreadMs?: number;
  /** Interval between comments, which show that the master is alive; 15 s by default. */
  beatIntervalMs?: number;
  /** A monotonic clock in milliseconds. */
  now?: () => number;
}

/** The states that streams send, in this order. */
const STATES = ["cluster", "lease", "beat"] as const;
type State = typeof STATES[number];

const BEAT = formatComment("beat");

/** All open event streams. Each event is encoded once for all of them. */
export class EventHub implements EventFeed, Disposable {
  readonly journal: JournalFeed;
  readonly #options: EventHubOptions;
  readonly #streams = new Set<EventStream>();
  readonly #states: Record<State, StatePayload> = {
    cluster: { version: 0, bytes: undefined },
    lease: { version: 0, bytes: undefined },
    beat: { version: 0, bytes: BEAT },
  };
  readonly #stopListening: () => void;
  #isWaking = false;
  #isClosed = false;

  constructor(options: EventHubOptions) {
    this.#options = options;
    this.journal = options.journal;
    this.#stopListening = this.journal.onEntry(() => this.#wakeStreams());
  }

  get states(): readonly StatePayload[] {
    return STATES.map((name) => this.#states[name]);
  }

  /** How many streams are open. */
  get size(): number {
    return this.#streams.size;
  }

  /**
   * Opens a stream; `Last-Event-ID` is the last event of the journal that the reader has.
   * @throws {RequestError} 503 if too many streams are open, or this master is stopping
   */
  open(request: Request): Response {
    const { maxStreams = 1000, onOpen } = this.#options;
    if (this.#isClosed || this.size >= maxStreams) {
      const reason = this.#isClosed ? "This master is stopping" : "Too many streams are open";
      throw new RequestError(503, reason, { headers: { "retry-after": "5" } });
    }
    // The server drops the body of this answer without canceling it.
    if (request.method === "HEAD") return eventResponse(null);
    const stream = this.#newStream(request.headers.get("last-event-id") ?? undefined);
    this.#streams.add(stream);
    onOpen?.();
    return eventResponse(stream.body);
  }

  /** Sends a new state to all current and future streams, until it is replaced or `forget()` is called. */
  send(name: Exclude<State, "beat">, data: unknown): void {
    this.#set(name, formatEvent(name, data));
  }

  /** Replaces a state for the streams that have not read it yet. The others get no event. */
  refresh(name: Exclude<State, "beat">, data: unknown): void {
    this.#states[name] = { ...this.#states[name], bytes: formatEvent(name, data) };
  }

  /** Stops sending the last state to new streams, because it is out of date. */
  forget(name: Exclude<State, "beat">): void {
    this.#states[name] = { ...this.#states[name], bytes: undefined };
  }

  /** Sends comments at intervals, and closes streams whose readers are too slow. */
  async run(signal: AbortSignal): Promise<void> {
    while (true) {
      await delay(this.#options.beatIntervalMs ?? 15_000, { signal });
      this.#closeSlowStreams();
      this.#set("beat", BEAT);
    }
  }

  /** Ends all streams, and opens no more. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#stopListening();
    this.endStreams();
  }

  /** Ends all streams. Their readers reconnect, for which they need a token that is still valid. */
  endStreams(): void {
    for (const stream of this.#streams) stream.end();
    this.#streams.clear();
  }

  #newStream(lastEventId: string | undefined): EventStream {
    const stream = new EventStream(this, {
      journalNumber: this.journal.numberOf(lastEventId),
      seen: STATES.map((name) => name === "beat" ? this.#states.beat.version : 0),
      onEnd: () => this.#streams.delete(stream),
      now: this.#options.now ?? (() => monotonicNow()),
    });
    return stream;
  }

  #set(name: State, bytes: Uint8Array): void {
    this.#states[name] = { version: this.#states[name].version + 1, bytes };
    this.#wakeStreams();
  }

  // Events that occur together are sent together.
  #wakeStreams(): void {
    if (this.#isWaking || this.#streams.size === 0) return;
    this.#isWaking = true;
    queueMicrotask(() => {
      this.#isWaking = false;
      for (const stream of this.#streams) stream.notify();
    });
  }

  #closeSlowStreams(): void {
    const { maxUnreadMs = 30_000 } = this.#options;
    for (const stream of this.#streams) {
      if (stream.unreadMs() < maxUnreadMs) continue;
      this.#streams.delete(stream);
      stream.fail(new Error("The reader of the events is too slow"));
    }
  }
}

// Compressing the same bytes for each reader would cost too much processor time.
function eventResponse(body: ReadableStream<Uint8Array> | null): Response {
  return new Response(body, {
    headers: {
      ...COMMON_HEADERS,
      "cache-control": "no-store, no-transform",
      "content-type": "text/event-stream",
      "x-accel-buffering": "no",
    },
  });
}
