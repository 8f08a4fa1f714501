import { OPEN_ACL, ZkError, type ZkErrorCode } from "#zookeeper";
import type { HeldLatch } from "../../../src/election/heartbeat.ts";
import { LatchLeadership } from "../../../src/election/latch_leadership.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";

export const NODE = { name: "latch-1", path: "/latch/latch-1", czxid: 3n };
export const SESSION_ID = 7n;
export const SUSPENDED = {
  kind: "suspended",
  sessionId: SESSION_ID,
  negotiatedTimeoutMs: 4000,
} as const;
export const CONNECTED = {
  ...SUSPENDED,
  kind: "connected",
  server: "a:1",
  attachSentAt: 0,
} as const;
const signal = new AbortController().signal;

/** A heartbeat whose deadline the test changes. */
class FakeHeartbeat {
  readonly renewals = new Set<() => void>();
  held: HeldLatch | undefined;
  deadlineMs = 1000;
  refusal: ZkErrorCode | undefined;
  /** Called while confirm() is running. */
  onProve: () => void = () => {};

  deadline(): number {
    return this.deadlineMs;
  }

  onRenewal(listener: () => void): () => void {
    this.renewals.add(listener);
    return () => this.renewals.delete(listener);
  }

  renew(deadlineMs: number): void {
    this.deadlineMs = deadlineMs;
    for (const listener of [...this.renewals]) listener();
  }

  holdLatch(latch: HeldLatch): () => void {
    this.held = latch;
    return () => this.held = undefined;
  }

  async confirm(): Promise<void> {
    await Promise.resolve();
    this.onProve();
    if (this.refusal !== undefined) throw new ZkError(this.refusal, { operation: "multi" });
  }
}

/** A candidate that is next in the queue; disposal leaves nothing behind. */
export function candidate({ tolerateSuspendedConnections = true } = {}) {
  const ensemble = new FakeEnsemble().put(NODE.path, { owner: SESSION_ID, czxid: NODE.czxid });
  const fake = new FakeZooKeeper(ensemble, SESSION_ID);
  fake.state = CONNECTED;
  const heartbeat = new FakeHeartbeat();
  const clock = { now: 0 };
  const zk = fake.asZooKeeper;
  const layout = electionLayout("/cluster");
  const leadership = new LatchLeadership({
    publisher: { zk, layout, acl: OPEN_ACL, latchPath: NODE.path },
    node: NODE,
    heartbeat,
    switchover: {
      handover: signal,
      onLeading: () => {},
      onPublished: () => {},
      [Symbol.asyncDispose]: () => Promise.resolve(),
    },
    tolerateSuspendedConnections,
    version: "1",
    logger: createLogger("test", { write: () => {} }),
    stopping: signal,
    now: () => clock.now,
  });
  // A leadership that has ended has no timer, which a test must not leave behind.
  const end = () => heartbeat.held?.onGone();
  return { fake, heartbeat, clock, leadership, [Symbol.dispose]: () => void end() };
}

/** Like `candidate`, but as leader with a lease until 1000 ms. */
export async function leader(options: Parameters<typeof candidate>[0] = {}) {
  const candidacy = candidate(options);
  await candidacy.leadership.confirm(signal);
  return candidacy;
}
