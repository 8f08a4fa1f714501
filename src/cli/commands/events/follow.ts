import { isDeepStrictEqual } from "node:util";
import { AnySignal } from "../../../base/async/any_signal.ts";
import { backoff } from "../../../base/async/backoff.ts";
import { delay } from "../../../base/async/delay.ts";
import { LatestValue } from "../../../base/async/latest_value.ts";
import { runTogether } from "../../../base/async/run_together.ts";
import { parseJson } from "../../../base/json_document.ts";
import { formatHostPort, type HostPort } from "../../../config/values/host_port.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import { parseEvent, type ReadEvent } from "./journal_text.ts";

export interface FollowOptions {
  /** Yields the master to follow, and each change; undefined while it is unknown. */
  masters: (signal: AbortSignal) => AsyncIterable<HostPort | undefined>;
  web?: WebClient;
  /** Shows an event; false if the output is closed. */
  show: (event: ReadEvent) => Promise<boolean>;
  /** Reports each change of the master, and why a stream ended. */
  report: (text: string) => void;
}

/** The timeout of a silent stream. Masters send a comment every 15 s. */
const IDLE_MS = 40_000;
const RETRY_DELAY = { initialMs: 500, maxMs: 5000 };

/**
 * Shows the journal of a master and then each new event, until the signal aborts or the output is closed. If the master
 * changes, events that are older than the last one are omitted, according to the clocks of both masters.
 */
export async function follow(options: FollowOptions, signal: AbortSignal): Promise<void> {
  const master = new LatestValue<HostPort | undefined>(undefined);
  await runTogether([
    async (signal) => {
      for await (const place of options.masters(signal)) {
        if (place !== undefined && !isDeepStrictEqual(place, master.value)) master.set(place);
      }
    },
    (signal) => new Follower(master, options).run(signal),
  ], signal);
}

class Follower {
  readonly #master: LatestValue<HostPort | undefined>;
  readonly #options: FollowOptions;
  #last: ReadEvent | undefined;

  constructor(master: LatestValue<HostPort | undefined>, options: FollowOptions) {
    this.#master = master;
    this.#options = options;
  }

  /** Returns when the output is closed. */
  async run(signal: AbortSignal): Promise<void> {
    let retryDelay = backoff(RETRY_DELAY);
    let before: HostPort | undefined;
    while (true) {
      const place = await this.#master.until((known) => known !== undefined, {
        signal,
      }) as HostPort;
      if (place !== before) {
        this.#options.report(`following ${formatHostPort(place)}`);
        retryDelay = backoff(RETRY_DELAY);
      }
      before = place;
      try {
        if (!await this.#followOne(place, signal)) return;
      } catch (error) {
        signal.throwIfAborted();
        if (this.#master.value !== place) continue;
        this.#options.report(`${formatHostPort(place)}: ${(error as Error).message}`);
      }
      if (this.#master.value === place) await delay(retryDelay.next().value, { signal });
    }
  }

  /** Follows until the stream ends or the master changes; false if the output is closed. */
  async #followOne(place: HostPort, signal: AbortSignal): Promise<boolean> {
    const other = new AbortController();
    using either = new AnySignal([signal, other.signal]);
    const watching = this.#untilOther(place, either.signal).then(() => other.abort());
    try {
      const { web = new WebClient() } = this.#options;
      const stream = { lastEventId: this.#last?.id, idleMs: IDLE_MS, signal: either.signal };
      for await (const { event, id, data } of web.events(place, stream)) {
        const read = event === "journal" ? parseEvent(parseJson(data), id) : undefined;
        if (read !== undefined && !await this.#show(read)) return false;
      }
      return true;
    } finally {
      other.abort();
      await watching;
    }
  }

  async #show(event: ReadEvent): Promise<boolean> {
    const isFromOtherJournal = this.#last !== undefined &&
      journalIdOf(event) !== journalIdOf(this.#last);
    if (isFromOtherJournal && event.at < this.#last!.at) return true;
    this.#last = event;
    return await this.#options.show(event);
  }

  async #untilOther(place: HostPort, signal: AbortSignal): Promise<void> {
    for await (const known of this.#master.changes({ signal })) {
      if (known !== place) return;
    }
  }
}

function journalIdOf({ id }: ReadEvent): string {
  return id.slice(0, id.lastIndexOf("."));
}
