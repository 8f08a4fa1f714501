import { monotonicNow } from "../../os/clock.ts";
import { type Peers, Signer } from "./messages.ts";
import { type FailsafeRecord, isLater, type Member, type PromiseTerms } from "./record.ts";

/** Why the first candidate of the queue must not lead yet. */
export interface Obstacle {
  reason: string;
  /** The masters that may lead instead. */
  yieldsTo: readonly string[];
  /** When it ends by itself, on the clock of monotonicNow(). */
  until?: number;
}

export type PromiseAnswer =
  | { kind: "promised"; signature: string }
  | { kind: "not-authentic" | "elected" };

/**
 * Gives promises and keeps them: rules 4 to 6 of the proof in promises.ts. Every master does so,
 * whatever its own `masterd.failsafe` says. Create it after binding the web port, which shows that
 * the previous process with this address can give no more promises.
 */
export class FailsafeMember implements Member {
  readonly participant: string;
  readonly memberId: string = crypto.randomUUID();
  readonly cluster: string;
  readonly peers: Peers;
  readonly #startedAt = monotonicNow();
  /** The latest terms and the latest end of all promises. */
  #promise: PromiseTerms & { until: number } | undefined;
  #state: { kind: "standby" | "elected" } | { kind: "excluded"; reason: string } = {
    kind: "standby",
  };

  constructor(options: { participant: string; cluster: string; peers: Peers }) {
    this.participant = options.participant;
    this.cluster = options.cluster;
    this.peers = options.peers;
  }

  /** Why this master does not take over without an operator. */
  get problem(): string | undefined {
    return this.#state.kind === "excluded" ? this.#state.reason : undefined;
  }

  /** A request for 0 ms only tests the connection and the keys. */
  answer(request: unknown): PromiseAnswer {
    const opened = new Signer(this, this).open(request);
    if (opened === undefined) return { kind: "not-authentic" };
    if (this.#state.kind === "elected") return { kind: "elected" };
    const { terms, signature } = opened;
    if (terms.promiseMs > 0) this.#remember(terms);
    return { kind: "promised", signature };
  }

  /**
   * This master is first in the queue, and has then read the record. It may lead if there is no
   * obstacle. It gives no more promises, so a leader that alone has lost ZooKeeper is replaced.
   */
  elect(record: FailsafeRecord | undefined): Obstacle | undefined {
    const names = record?.members.map(({ participant }) => participant) ?? [];
    if (names.length > 0 && !names.includes(this.participant)) {
      const reason = `${record!.leader} may still lead in failsafe mode, and does not know this ` +
        `master; start one of ${names.join(", ")}, or see \`masterd reset-failsafe --help\``;
      this.#state = { kind: "excluded", reason };
      return { reason, yieldsTo: names };
    }
    this.#state = { kind: "elected" };
    return this.#givenPromise(record) ?? this.#forgottenPromise(record);
  }

  /** This master runs no command, and starts none before the next `elect()`. */
  standBy(): void {
    this.#state = { kind: "standby" };
  }

  #remember(terms: PromiseTerms): void {
    const now = monotonicNow();
    const old = this.#promise !== undefined && this.#promise.until > now
      ? this.#promise
      : undefined;
    const until = Math.max(now + terms.promiseMs, old?.until ?? now);
    this.#promise = { ...old !== undefined && isLater(old, terms) ? old : terms, until };
  }

  #givenPromise(record: FailsafeRecord | undefined): Obstacle | undefined {
    const promise = this.#promise;
    if (promise === undefined || record !== undefined && isLater(record, promise)) return undefined;
    return waitFor(promise.leader, promise.until);
  }

  #forgottenPromise(record: FailsafeRecord | undefined): Obstacle | undefined {
    if (record === undefined || record.leader === this.participant) return undefined;
    const own = record.members.find(({ participant }) => participant === this.participant);
    if (own === undefined || own.memberId === this.memberId) return undefined;
    return waitFor(record.leader, this.#startedAt + record.promiseMs);
  }
}

function waitFor(leader: string, until: number): Obstacle | undefined {
  if (monotonicNow() >= until) return undefined;
  return { reason: `${leader} may rely on a promise of this master`, yieldsTo: [leader], until };
}
