import {
  type AcknowledgedWrite,
  type Lease,
  leaseBudget,
  type reconnected,
} from "../../../src/election/lease.ts";
import type { RandomSource } from "../../support/random_source.ts";
import { Member, type ModelState, Stream, Term, Timeline } from "./quorum_model.ts";

/** The client's rule for its lease: the real one, or one that is too weak. */
export interface Rule {
  start: (tickTimeMs: number) => Lease;
  reconnected: typeof reconnected;
  acknowledged: (lease: Lease, write: AcknowledgedWrite) => Lease;
}

/** The result of a run. */
export interface Outcome {
  /** How much longer the session lasted than the client's latest deadline. */
  spareMs: number;
  marginMs: number;
  /** Whether the clocks of the client and the servers run at the same rate. */
  isClockTrue: boolean;
}

const SERVERS = 3;
const TIMEOUTS_MS = [2000, 4000, 10_000];

/**
 * Simulates one client and three servers with random delays, partitions and leader changes until
 * the session expires, and compares the client's deadline with the actual expiry. A share of the
 * session may be an extension.
 */
export function runModel(random: RandomSource, rule: Rule, extendedShare = 0): Outcome {
  const sessionTimeoutMs = TIMEOUTS_MS[random.below(TIMEOUTS_MS.length)]!;
  const extensionMs = extendedShare * sessionTimeoutMs;
  const tickTimeMs = (sessionTimeoutMs - extensionMs) / (2 + random.below(4));
  const terms = { sessionTimeoutMs: sessionTimeoutMs - extensionMs, tickTimeMs };
  const timeline = new Timeline();
  const model: ModelState = {
    timeline,
    random,
    sessionTimeoutMs,
    tickTimeMs,
    expiredAt: undefined,
  };
  const ensemble = new Ensemble(model);
  const client = new Client(model, ensemble, {
    ...rule,
    reconnected: (lease, { sentAt }) => rule.reconnected(lease, { ...terms, sentAt, extensionMs }),
  });
  client.connect();
  const breaks = random.below(4);
  for (let count = 0; count < breaks; count++) {
    timeline.after(random.below(4 * sessionTimeoutMs), () => client.injectFault());
  }
  timeline.after(random.below(5 * sessionTimeoutMs), () => client.isolate());
  timeline.runUntil(() => model.expiredAt !== undefined, 40 * sessionTimeoutMs);
  // Earlier acknowledgements may still be in transit.
  const expiredAt = model.expiredAt!;
  timeline.runUntil(() => timeline.now > expiredAt + sessionTimeoutMs, 50 * sessionTimeoutMs);
  const { marginMs } = leaseBudget(terms);
  const spareMs = expiredAt - client.believedUntil;
  return { spareMs, marginMs, isClockTrue: client.clockRate === 1 };
}

/** Three servers, one of which leads. */
class Ensemble {
  readonly #model: ModelState;
  members: Member[] = [];
  #deposed: Member | undefined;

  constructor(model: ModelState) {
    this.#model = model;
    this.elect();
  }

  /** Elects a new leader; uncommitted writes of the old one are lost. */
  elect(): void {
    this.#deposed = this.members.find(({ isLeader }) => isLeader);
    this.#deposed?.term.depose();
    const term = new Term(this.#model);
    const leader = this.#model.random.below(SERVERS);
    this.members = Array.from(
      { length: SERVERS },
      (_, index) => new Member(this.#model, term, index === leader),
    );
    term.start(this.members.filter(({ isLeader }) => !isLeader));
  }

  /** A server that accepts clients; it may be an old leader that has not noticed the election. */
  any(): Member {
    if (this.#deposed !== undefined && this.#model.random.below(3) === 0) return this.#deposed;
    return this.members[this.#model.random.below(SERVERS)]!;
  }
}

interface Connection {
  member: Member;
  requests: Stream;
  replies: Stream;
}

class Client {
  readonly #model: ModelState;
  readonly #ensemble: Ensemble;
  readonly #rule: Rule;
  readonly clockRate: number;
  readonly #clockOffset: number;
  readonly #pace: "pairs" | "single" | "wild";
  #lease: Lease;
  #connection: Connection | undefined;
  #isIsolated = false;
  #writes = 0;
  /** The latest deadline of the client, in server time. */
  believedUntil = -Infinity;

  constructor(model: ModelState, ensemble: Ensemble, rule: Rule) {
    const { random, tickTimeMs } = model;
    this.#model = model;
    this.#ensemble = ensemble;
    this.#rule = rule;
    this.#lease = rule.start(tickTimeMs);
    this.clockRate = random.below(2) === 0 ? 1 : 1 + (random.below(2001) - 1000) / 1e6;
    this.#clockOffset = random.below(1e6);
    this.#pace = (["pairs", "single", "wild"] as const)[random.below(3)]!;
  }

  connect(): void {
    if (this.#isIsolated) return;
    const { sessionTimeoutMs } = this.#model;
    const member = this.#ensemble.any();
    const [requests, replies] = [new Stream(this.#model), new Stream(this.#model)];
    const connection = { member, requests, replies };
    this.#connection = connection;
    const sentAt = this.#clock();
    const reconnected = () => {
      if (this.#connection !== connection) return;
      this.#believe(this.#rule.reconnected(this.#lease, { sentAt, sessionTimeoutMs }));
      this.#write(connection);
    };
    requests.send(() => member.attach(() => replies.send(reconnected)));
    this.#model.timeline.after(sessionTimeoutMs / 3, () => {
      if (this.#connection === connection && this.#lease.attachSentAt !== sentAt) this.connect();
    });
  }

  /** Runs a random event that a session can survive for a while. */
  injectFault(): void {
    const { random } = this.#model;
    const kind = random.below(3);
    if (kind === 0) this.#ensemble.elect();
    if (kind === 1) this.#interruptLink();
    // A server without a leader, or a client without a server, reconnects sooner or later.
    if (kind !== 1) this.#model.timeline.after(random.below(500), () => this.connect());
  }

  /**
   * Starts the end of the session: no other server is reachable, and this one may be partitioned.
   */
  isolate(): void {
    this.#isIsolated = true;
    if (this.#model.random.below(3) > 0) return this.#interruptLink();
    this.#connection?.requests.interrupt();
    this.#connection?.replies.interrupt();
  }

  #interruptLink(): void {
    const { member, requests } = this.#connection!;
    const { random } = this.#model;
    if (member.isLeader) return requests.interrupt();
    const way = random.below(3);
    if (way !== 0) member.toLeader.interrupt();
    if (way !== 1) member.fromLeader.interrupt();
  }

  #write(connection: Connection): void {
    const { timeline, sessionTimeoutMs, tickTimeMs } = this.#model;
    const { member, requests, replies } = connection;
    const number = ++this.#writes;
    const sentAt = this.#clock();
    let isAnswered = false;
    const acknowledged = () => {
      isAnswered = true;
      if (this.#connection === connection) this.#acknowledged(connection, sentAt);
    };
    requests.send(() => member.write(() => replies.send(acknowledged)));
    const { answerLimitMs } = leaseBudget({ sessionTimeoutMs, tickTimeMs });
    timeline.after(answerLimitMs, () => {
      if (!isAnswered && this.#connection === connection && this.#writes === number) this.connect();
    });
  }

  #acknowledged(connection: Connection, sentAt: number): void {
    const write = { sentAt, acknowledgedAt: this.#clock() };
    this.#believe(this.#rule.acknowledged(this.#lease, write));
    this.#model.timeline.after(this.#pauseMs(), () => {
      if (this.#connection === connection) this.#write(connection);
    });
  }

  #believe(lease: Lease): void {
    this.#lease = lease;
    const until = (lease.deadline - this.#clockOffset) / this.clockRate;
    this.believedUntil = Math.max(this.believedUntil, until);
  }

  #pauseMs(): number {
    const { random, sessionTimeoutMs, tickTimeMs } = this.#model;
    const { beatIntervalMs } = leaseBudget({ sessionTimeoutMs, tickTimeMs });
    if (this.#pace === "wild") return random.below(beatIntervalMs * 1.5);
    return this.#pace === "pairs" && this.#writes % 2 === 0 ? 0 : beatIntervalMs;
  }

  #clock(): number {
    return this.#model.timeline.now * this.clockRate + this.#clockOffset;
  }
}
