/**
 * Failsafe mode: a leader whose heartbeats are not acknowledged continues while every master that
 * could succeed it promises not to lead for a time D. Promises only delay a master that ZooKeeper
 * has elected; they never elect one.
 *
 * The rules of the leader:
 * 1. It lists the members in a persistent record. Each write checks its latch node and the version
 *    of the record, and has a later revision than all before. Until it has read its write back, it
 *    needs the members of both the old and the new record, and relies on no promise if either is
 *    empty or not its own.
 * 2. It starts a write only if the lease of its session outlasts all promises that it has used, or
 *    after its command has stopped. It then discards them, and all answers that are under way.
 * 3. Its deadline is the later of that lease and the earliest promise of all other members. A
 *    promise counts for D, less the margin of the lease, from before its request was sent. A
 *    leadership whose deadline has passed is never extended.
 *
 * The rules of a master that is first in the queue, and has then read the record:
 * 4. If there are members and it is not one of them, it does not lead.
 * 5. It gives no more promises, and waits until D after its last one, unless the record has a later
 *    revision than its promises.
 * 6. If the record lists another process with its address, it waits until D after its own start.
 *
 * Claim: no master M starts to lead at a time t before the deadline of the leader L. Take the first
 * M that does. The latch node of L is gone, so t is beyond the lease (lease.ts), and L relies on
 * promises. Whether L knows that its session has expired does not matter.
 * a. L cannot write without a first latch node, so M has read the last record R of L. By rule 1, R
 *    has members, and L needs a promise from each. By rule 4, M is one of them. So a master that
 *    has joined since, or was removed as dead, is not M, and removing a live one is harmless.
 * b. L thus has a promise from the address of M, requested at a time s with t < s + D. Its
 *    signature covers the address and a nonce, so it was given after s, however messages were
 *    delayed or repeated. A repeated request only makes M wait longer.
 * c. By rule 2, it was requested after the write of R began, so R has no later revision. If this
 *    process of M gave it, it did so before its election, and waits beyond s + D by rule 5.
 * d. Otherwise an earlier process gave it, so this one started after s. R was composed before s,
 *    and cannot contain its random ID. It waits beyond s + D by rule 6.
 *
 * So nobody has led in between if L becomes first again with a new session before its deadline. It
 * keeps its epoch then; all later leaders still have younger latch nodes.
 *
 * Assumptions: those of lease.ts; one process per address at a time; nobody else changes the record.
 * Older versions and other programs ignore rules 4 to 6. So the record has no members until all
 * configured masters have shown that they follow them, and again from the sight of any other
 * candidate until its upgrade or an operator's reset. One that first appears while the leader cannot
 * read ZooKeeper is held back only by the members before it in the queue.
 * @module
 */
import { withLimit } from "../../base/async/abortable.ts";
import { asError } from "../../base/log/logger.ts";
import { monotonicNow } from "../../os/clock.ts";
import type { FailsafeMember } from "./member.ts";
import { Signer } from "./messages.ts";
import type { Member, PromiseTerms } from "./record.ts";

export interface PromisesOptions {
  own: FailsafeMember;
  epoch: bigint;
  promiseMs: number;
  /** For different clock rates, late timers and the time to kill the command. */
  marginMs: number;
  /** Called with the time until which all members have promised. */
  onPromised: (until: number) => void;
}

/** The promises that one leader has requested and received. */
export class Promises {
  readonly #options: PromisesOptions;
  readonly #ends = new Map<string, number>();
  readonly #failures = new Map<string, string>();
  /** The members of all records that ZooKeeper may contain; none if one of them has none. */
  #members: readonly Member[] = [];
  #serial = 0;
  #wereRequested = false;

  constructor(options: PromisesOptions) {
    this.#options = options;
  }

  get terms(): PromiseTerms {
    const { own, epoch, promiseMs } = this.#options;
    return { leader: own.participant, epoch, serial: this.#serial, promiseMs };
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** Whether a member may be bound by a promise for the current revision. */
  get wereRequested(): boolean {
    return this.#wereRequested;
  }

  /** Why the last request to a member has failed. */
  get problem(): string | undefined {
    return this.#others.map(({ participant }) => this.#failures.get(participant)).find(Boolean);
  }

  /** A record with these members is about to be written; returns its terms. */
  revise(next: readonly Member[]): PromiseTerms {
    const all = new Map([...this.#members, ...next].map((one) => [one.participant, one]));
    this.#members = this.#members.length > 0 && next.length > 0 ? [...all.values()] : [];
    this.#serial++;
    this.#ends.clear();
    this.#wereRequested = false;
    return this.terms;
  }

  /** Sets the members of the latest record, once it was read back. None turn the mode off. */
  settle(members: readonly Member[]): void {
    this.#members = members;
  }

  /** Asks all members for a promise. Calls may overlap, and never reject. */
  async request(signal: AbortSignal): Promise<void> {
    if (this.#members.length === 0) return;
    const { terms } = this;
    const until = monotonicNow() + terms.promiseMs - this.#options.marginMs;
    this.#wereRequested = true;
    await Promise.all(this.#members.map(async (member) => {
      const isPromised = member.participant === terms.leader ||
        await this.#ask(member, terms, signal);
      if (isPromised && terms.serial === this.#serial) this.#count(member, until);
    }));
  }

  /** Tests whether all members would promise, without binding them. Never rejects. */
  async probe(signal: AbortSignal): Promise<void> {
    const terms = { ...this.terms, promiseMs: 0 };
    await Promise.all(this.#others.map((member) => this.#ask(member, terms, signal)));
  }

  get #others(): Member[] {
    return this.#members.filter(({ participant }) => participant !== this.#options.own.participant);
  }

  #count({ participant }: Member, until: number): void {
    this.#ends.set(participant, Math.max(until, this.#ends.get(participant) ?? until));
    const ends = this.#members.map((member) => this.#ends.get(member.participant) ?? -Infinity);
    if (ends.length > 0) this.#options.onPromised(Math.min(...ends));
  }

  async #ask(member: Member, terms: PromiseTerms, signal: AbortSignal): Promise<boolean> {
    const { own, promiseMs } = this.#options;
    const { participant } = member;
    const signer = new Signer(member, own);
    const request = signer.request(terms);
    const limit = { act: "The request", timeoutMs: Math.ceil(promiseMs / 2), signal };
    try {
      const answer = await withLimit(
        (signal) => own.peers.send(participant, request, signal),
        limit,
      );
      if (!signer.isPromise(answer, request)) throw new Error("Its answer has no valid signature");
      this.#failures.delete(participant);
      return true;
    } catch (error) {
      this.#failures.set(participant, `${participant} gives no promise: ${asError(error).message}`);
      return false;
    }
  }
}
