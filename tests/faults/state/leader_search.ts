import { delay } from "../../../src/base/async/delay.ts";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import type { Master } from "../master.ts";

const PAUSE_MS = 20;

/** The state API of one leadership. */
export interface LeaderEndpoint {
  epoch: bigint;
  /** URL of the state of this leadership, which only its leader serves. */
  url: string;
}

/** Polls every master for its role, and selects the leader with the largest epoch. */
export class LeaderSearch implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #searching: Promise<unknown>;
  readonly #newest = new LatestValue<LeaderEndpoint | undefined>(undefined);

  constructor(masters: readonly Master[]) {
    this.#searching = Promise.all(masters.map((master) => this.#ask(master)));
  }

  /** Returns the newest leader, dead or alive, and waits for the first one. */
  newest(options: { signal: AbortSignal }): Promise<LeaderEndpoint> {
    return this.#newest.until((place) => place !== undefined, options);
  }

  /** Waits for a leader with at least this epoch. */
  from(epoch: bigint, options: { signal: AbortSignal }): Promise<LeaderEndpoint> {
    const isThere = (place?: LeaderEndpoint): place is LeaderEndpoint =>
      (place?.epoch ?? -1n) >= epoch;
    return this.#newest.until(isThere, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#searching;
  }

  async #ask(master: Master): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const place = await placeOf(master).catch(() => undefined);
      const known = this.#newest.value;
      if (place && (known === undefined || place.epoch > known.epoch)) this.#newest.set(place);
      await delay(PAUSE_MS, { signal }).catch(() => {});
    }
  }
}

async function placeOf(master: Master): Promise<LeaderEndpoint | undefined> {
  const { leader, node: { rpcPort } } = await master.status();
  if (!leader?.own || leader.epoch === null || rpcPort === null) return undefined;
  const base = `http://localhost:${rpcPort}/rpc/v1/leaderships`;
  return { epoch: BigInt(leader.epoch), url: `${base}/${leader.leaderSessionId}/state` };
}
