/**
 * The lease of a JobManager. Its session timeout must be long, because a JVM pauses. Its supervisor does not, and so
 * tells a lost host from a paused JVM: it writes heartbeats, and the other supervisors evict the JobManager if they stop.
 *
 * The rules:
 * 1. Each heartbeat writes the supervisor's lease node. The data contain the constant T, and the sessions that the
 *    JobManager has opened through a leased relay.
 * 2. If a heartbeat that was sent at t is acknowledged, the relay may run until t + T - margin. At that deadline, the
 *    guard resets its connections, before it accepts a later deadline or passes on another byte (relay_lease.ts).
 * 3. The supervisor takes a new node, with a new name, only after a write has shown that the previous one is gone. If
 *    the deadline has passed by then, it first kills the JobManager.
 * 4. Another supervisor reads version v of that node, and has the reply at the time s. If v names the session of the
 *    first latch node, it deletes both nodes no earlier than s + T, in a transaction that requires v (election/eviction.ts).
 *
 * Claim: from the margin before an eviction on, the JobManager never has a connection to ZooKeeper.
 * a. The eviction finds version v. So each heartbeat that was committed before has written v, an earlier version, or an
 *    earlier node. It was sent before s, and its deadline is before s + T - margin.
 * b. Each later write to the node fails, after that deadline. By rule 3, there is no further renewal for this JVM.
 * Curator's LeaderLatch gives up leadership when it loses its connection, so Flink has one leader at a time. The JVM must
 * not return, because Curator would retry its writes: an old checkpoint could displace the one that the next leader uses.
 *
 * Nothing depends on the supervisor's own session, or on ZooKeeper's timeouts and leaders:
 * - If the lease ends without an eviction, as in an outage of ZooKeeper, the next heartbeat succeeds and prevents one. The
 *   JobManager reconnects, and still has its place.
 * - A new session of the supervisor continues to write the node of the previous one, until that expires.
 * - A session that no heartbeat has named yet is not evicted, and neither is one of a JobManager without a lease, under an
 *   older supervisor, or without any. They expire as in plain Flink.
 * - A frozen supervisor is treated like a lost host. A paused JVM is not, because the heartbeats continue.
 *
 * Assumptions:
 * - The JobManager reaches ZooKeeper only through the relay, and does not tolerate suspended connections. Its command
 *   line enforces both (launch.ts, lease_terms.ts).
 * - Its JVM and the guard run during the margin. Otherwise the JobManager considers itself the leader until both have
 *   continued, its client times out, or it is killed. It completes no checkpoint, but can make TaskManagers disconnect,
 *   which restarts their jobs. Plain Flink has the same after a pause beyond the session timeout.
 * - The network does not deliver a request later than the margin after the reset. The session would still accept it.
 * - The rates of the clocks differ by less than 0.1 %, and nobody else writes a lease node.
 * @module
 */
import * as v from "valibot";
import { type Acl, isFinal, isZkError, joinPath, orGone, type ZooKeeper } from "zookeeper";
import { delay } from "../base/async/delay.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { asError, type Logger } from "../base/log/logger.ts";
import { Printable, tryParse } from "../base/schema.ts";
import { register } from "../election/registration.ts";
import type { SessionSource } from "../coordination/services.ts";
import { monotonicNow } from "../base/clock.ts";
import { leaseTiming } from "./lease_terms.ts";

/** The data of a lease node. */
export type PublishedLease = v.InferOutput<typeof PublishedLease>;
const PublishedLease = v.object({
  /** `host:port` of the JobManager. */
  name: Printable,
  leaseMs: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(2 ** 31 - 1)),
  sessions: v.array(v.string()),
});

const MAX_DOUBLINGS = 2;

export interface LeaseOptions {
  name: string;
  leaseMs: number;
  /** `<root>/<cluster-id>` */
  namespace: string;
  acl: readonly Acl[];
  /** Resolves when no JobManager with one of the published sessions is alive. */
  killJobManager: (signal: AbortSignal) => Promise<void>;
  logger: Logger;
}

/** Writes the heartbeats of one JobManager, and calculates the deadline of its relay. */
export class JobManagerLease {
  /** The sessions that the JobManager has opened through a leased relay. */
  readonly sessions = new LatestValue<readonly string[]>([]);
  readonly timing: ReturnType<typeof leaseTiming>;
  readonly #options: LeaseOptions;
  readonly #renewals = new Set<() => void>();
  #node: { path: string; isCreated: boolean };
  #deadline = -Infinity;
  /** Since the last quick reply. */
  #timeouts = 0;

  constructor(options: LeaseOptions) {
    this.#options = options;
    this.timing = leaseTiming(options.leaseMs);
    this.#node = this.#newNode();
  }

  /** On the clock of monotonicNow(); -Infinity before the first heartbeat. */
  deadline(): number {
    return this.#deadline;
  }

  /** Calls the listener whenever the deadline has moved; returns a function that removes it. */
  onRenewal(listener: () => void): () => void {
    this.#renewals.add(listener);
    return () => this.#renewals.delete(listener);
  }

  /** Renews the lease, in each session of the supervisor, until the signal aborts. */
  async keep(source: SessionSource, signal: AbortSignal): Promise<void> {
    let problem: string | undefined;
    while (true) {
      const zk = await source.connected(signal);
      const { value: sessions } = this.sessions;
      try {
        await this.#beat(zk, sessions, signal);
        problem = undefined;
      } catch (error) {
        signal.throwIfAborted();
        // The session logs its outages, and the next connection must renew the lease immediately.
        if (isZkError(error, "ConnectionLoss") || isFinal(zk.state)) continue;
        if (problem !== String(error)) {
          this.#options.logger.error(
            "cannot renew the lease, without which the JobManager cannot reach ZooKeeper (masterd.flink.lease: 0 turns it off)",
            { error: asError(error) },
          );
        }
        problem = String(error);
      }
      await runTogether([
        (signal) => this.sessions.until((now) => now !== sessions, { signal }),
        (signal) => delay(this.timing.intervalMs, { signal }),
      ], signal);
    }
  }

  async #beat(zk: ZooKeeper, sessions: readonly string[], signal: AbortSignal): Promise<void> {
    if (await this.#write(zk, sessions, signal)) return;
    const mayBeEvicted = monotonicNow() >= this.#deadline;
    if (mayBeEvicted) await this.#options.killJobManager(signal);
    this.#node = this.#newNode();
    // Otherwise Flink is deleting all its nodes, and cannot finish if they return immediately.
    if (mayBeEvicted) await this.#write(zk, this.sessions.value, signal);
  }

  /** Returns false if the node is gone. */
  async #write(zk: ZooKeeper, sessions: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { name, leaseMs, acl } = this.#options;
    const { validMs, answerLimitMs } = this.timing;
    const { path, isCreated } = this.#node;
    // The timeouts of the long session would find a dead server too late. But if all servers are slow, the same limit
    // would discard each reply.
    const limitMs = Math.round(answerLimitMs * 2 ** Math.min(this.#timeouts, MAX_DOUBLINGS));
    const timer = setTimeout(() => {
      this.#timeouts++;
      zk.reconnect(new Error(`No heartbeat was acknowledged for ${limitMs} ms`));
    }, limitMs);
    try {
      // Without data, because a late create must not publish a lease that nobody renews.
      if (!isCreated) await register(zk, { path, data: new Uint8Array(), acl }, signal);
      this.#node.isCreated = true;
      const sentAt = monotonicNow();
      const data = encodeJson({ name, leaseMs, sessions });
      if (await orGone(zk.setData(path, data, { signal })) === undefined) return false;
      if (monotonicNow() - sentAt < answerLimitMs) this.#timeouts = 0;
      this.#renew(sentAt + validMs);
      return true;
    } finally {
      clearTimeout(timer);
    }
  }

  #renew(deadline: number): void {
    const gapMs = Math.round(monotonicNow() - this.#deadline);
    if (gapMs >= 0 && gapMs < Infinity) {
      this.#options.logger.warn("the lease of the JobManager had ended, and is renewed", { gapMs });
    }
    this.#deadline = deadline;
    for (const listener of [...this.#renewals]) listener();
  }

  #newNode(): { path: string; isCreated: boolean } {
    const path = joinPath(leasesPath(this.#options.namespace), crypto.randomUUID());
    return { path, isCreated: false };
  }
}

/** The parent of the lease nodes. */
export function leasesPath(namespace: string): string {
  return joinPath(namespace, "masterd-leases");
}

/** Undefined unless the data publish a lease for this session. */
export function decodeLease(data: Uint8Array, session: string): PublishedLease | undefined {
  const lease = tryParse(PublishedLease, parseObject(data));
  return lease?.sessions.includes(session) ? lease : undefined;
}
