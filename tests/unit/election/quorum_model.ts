import { leaseBudget } from "../../../src/election/lease.ts";
import type { RandomSource } from "../../support/random_source.ts";

/** State shared by all parts of the model. */
export interface ModelState {
  timeline: Timeline;
  random: RandomSource;
  sessionTimeoutMs: number;
  tickTimeMs: number;
  /** When the leader ended the session. */
  expiredAt: number | undefined;
}

/** Simulated time that advances from event to event. */
export class Timeline {
  now = 0;
  readonly #events: { at: number; act: () => void }[] = [];

  after(ms: number, act: () => void): void {
    const at = this.now + ms;
    let index = this.#events.length;
    while (index > 0 && this.#events[index - 1]!.at <= at) index--;
    this.#events.splice(index, 0, { at, act });
  }

  runUntil(isDone: () => boolean, limitMs: number): void {
    while (!isDone()) {
      const event = this.#events.pop();
      if (event === undefined) return;
      if (event.at > limitMs) throw new Error(`The model did not end within ${limitMs} ms`);
      this.now = event.at;
      event.act();
    }
  }
}

/** One direction of a connection: ordered, with random delays, until it is interrupted. */
export class Stream {
  readonly #model: ModelState;
  #busyUntil = 0;
  #isInterrupted = false;
  #deliversLate = false;

  constructor(model: ModelState) {
    this.#model = model;
  }

  send(deliver: () => void): void {
    if (this.#isInterrupted) return;
    const { timeline, random, tickTimeMs } = this.#model;
    // Mostly fast, and sometimes as slow as half a tick.
    const delayMs = random.below(20) === 0 ? random.below(tickTimeMs / 2) : random.below(20);
    this.#busyUntil = Math.max(this.#busyUntil, timeline.now) + delayMs;
    timeline.after(this.#busyUntil - timeline.now, () => {
      if (!this.#isInterrupted || this.#deliversLate) deliver();
    });
  }

  /** Accepts no more messages; pending ones are lost or still delivered. */
  interrupt(): void {
    this.#deliversLate = this.#model.random.below(2) === 0;
    this.#isInterrupted = true;
  }
}

/** The session from the view of one ZooKeeper leader: its expiry tracker and its commits. */
export class Term {
  readonly #model: ModelState;
  /** The leader checks for expired sessions at multiples of this time. */
  readonly #bucketMs: number;
  #isOver = false;
  #expiresAt = Infinity;

  constructor(model: ModelState) {
    this.#model = model;
    this.#bucketMs = model.random.below(2) === 0 ? 1 : model.tickTimeMs;
  }

  /** A new leader gives each session its full timeout. */
  start(followers: readonly Member[]): void {
    this.touch();
    this.#ping(followers);
  }

  depose(): void {
    this.#isOver = true;
  }

  touch(): void {
    if (this.#isOver || this.#model.expiredAt !== undefined) return;
    const { timeline, sessionTimeoutMs } = this.#model;
    const at = timeline.now + sessionTimeoutMs;
    const expiresAt = (Math.floor(at / this.#bucketMs) + 1) * this.#bucketMs;
    this.#expiresAt = expiresAt;
    timeline.after(expiresAt - timeline.now, () => {
      if (!this.#isOver && this.#expiresAt === expiresAt) this.#model.expiredAt ??= timeline.now;
    });
  }

  /** Commits a write when a quorum has it, unless the leader or the session has ended by then. */
  commit(onCommit: () => void): void {
    const { timeline, random } = this.#model;
    timeline.after(random.below(20), () => {
      if (!this.#isOver && this.#model.expiredAt === undefined) onCommit();
    });
  }

  #ping(followers: readonly Member[]): void {
    if (this.#isOver || this.#model.expiredAt !== undefined) return;
    for (const follower of followers) follower.ping();
    const { timeline, random, tickTimeMs, sessionTimeoutMs } = this.#model;
    const { beatIntervalMs } = leaseBudget({ tickTimeMs, sessionTimeoutMs });
    // Sometimes late, but within the tolerance.
    const lateMs = (beatIntervalMs - tickTimeMs / 2) * 0.85 * (random.below(1000) / 1000);
    timeline.after(tickTimeMs / 2 + lateMs, () => this.#ping(followers));
  }
}

/** A server connected to one leader; the leader itself forwards nothing. */
export class Member {
  readonly term: Term;
  readonly isLeader: boolean;
  readonly toLeader: Stream;
  readonly fromLeader: Stream;
  #isTouched = false;

  constructor(model: ModelState, term: Term, isLeader: boolean) {
    this.term = term;
    this.isLeader = isLeader;
    this.toLeader = new Stream(model);
    this.fromLeader = new Stream(model);
  }

  /** Reattaches a session: the leader decides whether it is alive, and resets its timeout. */
  attach(reply: () => void): void {
    this.#askLeader(() => {
      this.term.touch();
      this.#answer(reply);
    });
  }

  /** A follower keeps the session's activity until the next PING, and forwards the write. */
  write(reply: () => void): void {
    if (this.isLeader) this.term.touch();
    else this.#isTouched = true;
    this.#askLeader(() => this.term.commit(() => this.#answer(reply)));
  }

  /** The leader's PING, and the follower's response with the activity of its sessions. */
  ping(): void {
    this.fromLeader.send(() => {
      const isTouched = this.#isTouched;
      this.#isTouched = false;
      this.toLeader.send(() => {
        if (isTouched) this.term.touch();
      });
    });
  }

  #askLeader(act: () => void): void {
    if (this.isLeader) act();
    else this.toLeader.send(act);
  }

  #answer(reply: () => void): void {
    if (this.isLeader) reply();
    else this.fromLeader.send(reply);
  }
}
