import { monotonicNow } from "../../base/clock.ts";
import type { Server } from "./connect_string.ts";

/**
 * The servers in random order, to try them in turn: clients are spread over the ensemble, and each
 * tries all other servers before it returns to the same one.
 */
export class ServerList {
  readonly #servers: readonly Server[];
  #next = 0;
  #last: Server | undefined;
  #avoided: { server: Server | undefined; until: number } | undefined;

  constructor(servers: readonly Server[], random: () => number = Math.random) {
    this.#servers = shuffled(servers, random);
  }

  get size(): number {
    return this.#servers.length;
  }

  /** The next server to try. */
  next(): Server {
    const server = this.#servers[this.#next % this.#servers.length];
    if (server === undefined) throw new RangeError("Cannot choose a server: the list is empty");
    this.#next++;
    if (server === this.#avoided?.server && monotonicNow() < this.#avoided.until) {
      return this.next();
    }
    return this.#last = server;
  }

  /**
   * Skips the last server for a while, because it was silent. During an election the others refuse connections at once,
   * and waiting for a lost host in every round would outlast a lease. Only one of at least three servers is skipped, so
   * that the rest includes a member of every quorum.
   */
  avoidLast(durationMs: number): void {
    if (this.size >= 3) this.#avoided = { server: this.#last, until: monotonicNow() + durationMs };
  }
}

function shuffled<T>(items: readonly T[], random: () => number): T[] {
  const result = [...items];
  for (let last = result.length - 1; last > 0; last--) {
    const other = Math.floor(random() * (last + 1));
    [result[last], result[other]] = [result[other]!, result[last]!];
  }
  return result;
}
