/**
 * The lease of a JobManager. Its session timeout must be long, because a JVM pauses. Its supervisor does not, and so
 * tells a lost host from a paused JVM: it writes heartbeats, and the other supervisors evict the JobManager if they stop.
 *
 * The rules:
 * 1. Each heartbeat writes the supervisor's lease node. The data contain the constant T, and the sessions that the
 *    JobManager has opened through a leased relay.
 * 2. If a heartbeat that was sent at t is acknowledged, the relay may run until t + T - margin. At that deadline, the
 *    guard resets its connections, before it accepts a later deadline or passes on another byte (relay_lease.ts).
 * 3. The supervisor takes a new node, with a new name, only after a write has shown that the previous one is gone.
 * 4. Another supervisor reads version v of that node, and has the reply at the time s. If v names the session of the
 *    first latch node, it evicts that no earlier than s + T, in a transaction that requires v (election/eviction.ts).
 *
 * Claim: when an eviction is committed, the JobManager has been without a connection for the margin.
 * a. The node exists with version v. By rule 3, each heartbeat that was committed until then has written v, an earlier
 *    version, or an earlier node. So it was sent before s, and its deadline is before s + T - margin.
 * b. All other heartbeats are acknowledged after the eviction, so by rule 2 they cannot prevent the reset.
 * c. Curator's LeaderLatch gives up leadership when it loses its connection. After a later heartbeat has opened the relay
 *    again, it reads the queue, misses its node, and joins at the end.
 *
 * Nothing depends on the supervisor's own session, or on ZooKeeper's timeouts and leaders:
 * - A new session continues to write the node of the previous one. If that expires, nobody is evicted until the next node
 *   exists, and the relay's deadline passes as before.
 * - A session that no heartbeat has named yet is not evicted, and neither is one of a JobManager without a lease, under an
 *   older supervisor, or without any. They expire as in plain Flink.
 * - A frozen supervisor is treated like a lost host. A paused JVM is not, because the heartbeats continue.
 *
 * Assumptions:
 * - The JobManager reaches ZooKeeper only through the relay, and does not tolerate suspended connections. Its command
 *   line enforces both (launch.ts, lease_terms.ts).
 * - Its JVM and the guard run during the margin. Otherwise the JobManager considers itself the leader until both have
 *   continued, or its client times out. It cannot reach ZooKeeper meanwhile, so it completes no checkpoint, and
 *   TaskManagers reject its fencing token. Plain Flink relies on the same after a pause beyond the session timeout.
 * - The network does not deliver a request later than the margin after the reset. The session would still accept it.
 * - A server that has resumed a session has applied what the ensemble's leader had committed before it confirmed that
 *   session. Otherwise the JobManager could see its deleted node; jobmanager_watch.ts then kills it.
 * - The rates of the clocks differ by less than 0.1 %, and nobody else writes a lease node.
 * @module
 */
import * as v from "valibot";
import { type Acl, isFinal, isZkError, joinPath, type ZooKeeper } from "zookeeper";
import { delay } from "../base/async/delay.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { asError, type Logger } from "../base/log/logger.ts";
import { Printable, tryParse } from "../base/schema.ts";
import { register } from "../election/registration.ts";
import type { SessionSource } from "../election/services/services.ts";
import { monotonicNow } from "../os/clock.ts";
import { leaseTiming } from "./lease_terms.ts";

/** The data of a lease node. */
export type PublishedLease = v.InferOutput<typeof PublishedLease>;
const PublishedLease = v.object({
  /** `host:port` of the JobManager. */
  name: Printable,
  leaseMs: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(2 ** 31 - 1)),
  sessions: v.array(v.string()),
});

export interface LeaseOptions {
  name: string;
  leaseMs: number;
  /** `<root>/<cluster-id>` */
  namespace: string;
  acl: readonly Acl[];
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
          this.#options.logger.warn("cannot renew the lease of the JobManager", {
            error: asError(error),
          });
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
    const { name, leaseMs, acl } = this.#options;
    const { validMs, answerLimitMs } = this.timing;
    const { path, isCreated } = this.#node;
    // The timeouts of the long session would find a dead server too late.
    const timer = setTimeout(() => {
      zk.reconnect(new Error(`No heartbeat was acknowledged for ${Math.round(answerLimitMs)} ms`));
    }, answerLimitMs);
    try {
      // Without data, because a late create must not publish a lease that nobody renews.
      if (!isCreated) await register(zk, { path, data: new Uint8Array(), acl }, signal);
      this.#node.isCreated = true;
      const sentAt = monotonicNow();
      await zk.setData(path, encodeJson({ name, leaseMs, sessions }), { signal });
      this.#renew(sentAt + validMs);
    } catch (error) {
      if (!isZkError(error, "NoNode")) throw error;
      this.#node = this.#newNode();
      // Flink cannot finish deleting its nodes if they return immediately, so that waits for the interval. After a
      // long outage, however, the JobManager is waiting for this lease.
      if (isCreated && monotonicNow() >= this.#deadline) await this.#beat(zk, sessions, signal);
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
