import { LatestValue } from "../../../src/base/async/latest_value.ts";
import type {
  ConnectionState,
  HighAvailabilityServices,
} from "../../../src/coordination/services.ts";
import type {
  LeaderAddress,
  LeaderInformation,
  Leadership,
} from "../../../src/election/leadership.ts";

/** A leadership that the test ends. */
export class FakeLeadership implements Leadership {
  readonly leaderSessionId = crypto.randomUUID();
  readonly epoch: bigint;
  readonly released = Promise.withResolvers<void>();
  readonly published = Promise.withResolvers<LeaderAddress>();
  readonly #lost = new AbortController();
  readonly #handover = new AbortController();
  readonly #services: FakeServices;
  readonly #renewals = new Set<() => void>();
  #deadline = Infinity;
  isReleased = false;

  constructor(services: FakeServices, epoch: bigint) {
    this.#services = services;
    this.epoch = epoch;
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get handover(): AbortSignal {
    return this.#handover.signal;
  }

  deadline(): number {
    return this.#deadline;
  }

  onRenewal(listener: () => void): () => void {
    this.#renewals.add(listener);
    return () => this.#renewals.delete(listener);
  }

  /** Moves the deadline, as a heartbeat does. */
  renew(deadline: number): void {
    this.#deadline = deadline;
    for (const listener of this.#renewals) listener();
  }

  lose(reason: string): void {
    this.#lost.abort(new Error(reason));
  }

  askForHandover(reason: string): void {
    this.#handover.abort(new Error(reason));
  }

  async publish(address: LeaderAddress, options: { signal: AbortSignal }): Promise<void> {
    await this.#services.onPublish(options.signal);
    const { leaderSessionId, epoch } = this;
    this.#services.leader.set({
      leaderSessionId,
      address: `http://${address.host}:${address.webuiPort}`,
      details: { ...address, epoch, version: "0.0.0" },
    });
    this.published.resolve(address);
  }

  async release(): Promise<void> {
    await this.#services.onRelease();
    this.isReleased = true;
    this.released.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** High-availability services whose leader the test selects. */
export class FakeServices implements HighAvailabilityServices {
  readonly connection = new LatestValue<ConnectionState>({ kind: "none" });
  readonly leader = new LatestValue<LeaderInformation | undefined>(undefined);
  readonly leaderships: FakeLeadership[] = [];
  onPublish: (signal: AbortSignal) => Promise<void> = () => Promise.resolve();
  onRelease: () => Promise<void> = () => Promise.resolve();
  isDisposed = false;
  #campaigns = 0;
  readonly #elections = new LatestValue(0);

  /** Elects the current candidate, or the next one. */
  elect(): void {
    this.#elections.set(this.#elections.value + 1);
  }

  async campaign({ signal }: { signal: AbortSignal }): Promise<Leadership> {
    const mine = ++this.#campaigns;
    await this.#elections.until((elections) => elections >= mine, { signal });
    const leadership = new FakeLeadership(this, BigInt(mine));
    this.leaderships.push(leadership);
    return leadership;
  }

  followLeader({ signal }: { signal: AbortSignal }): AsyncIterable<LeaderInformation | undefined> {
    return this.leader.changes({ signal });
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.isDisposed = true;
    return Promise.resolve();
  }
}
