import assert from "node:assert/strict";
import { CREATOR_ACL, ZkError, type ZkErrorCode } from "#zookeeper";
import { Heartbeat, type HeartbeatObserver } from "../../../src/election/heartbeat.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";

const LAYOUT = electionLayout("/cluster");
const LATCH_PATH = `${LAYOUT.latch}/own`;
const SESSION_TIMEOUT_MS = 600;

function start(
  { tickTimeMs = 100, observer }: { tickTimeMs?: number; observer?: HeartbeatObserver } = {},
) {
  const fake = new FakeZooKeeper(new FakeEnsemble().add(LATCH_PATH));
  const log: string[] = [];
  const heartbeat = new Heartbeat(fake.asZooKeeper, {
    layout: LAYOUT,
    participant: "host-1:8081",
    version: "1.2.3",
    acl: CREATOR_ACL,
    tickTimeMs,
    observer,
    logger: createLogger("test", { write: (line) => log.push(line) }),
  });
  return { fake, heartbeat, log, [Symbol.asyncDispose]: () => heartbeat[Symbol.asyncDispose]() };
}

/** A heartbeat whose first write is acknowledged. */
async function confirmed() {
  const started = start();
  started.fake.connect(SESSION_TIMEOUT_MS);
  await started.heartbeat.confirm(testTimeout());
  return started;
}

function writes({ transactions }: FakeZooKeeper): string[][] {
  return transactions.map((steps) => steps.map(({ kind, path }) => `${kind} ${path}`));
}

function lost(code: ZkErrorCode = "ConnectionLoss"): never {
  throw new ZkError(code, { operation: "multi" });
}

/** Resolves when the deadline has changed. */
function renewed(heartbeat: Heartbeat): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = heartbeat.onRenewal(() => {
      unsubscribe();
      resolve();
    });
  });
}

Deno.test("Heartbeat registers its master with an ephemeral node", async () => {
  await using started = await confirmed();
  const { path, data, mode, acl } = started.fake.requestsOf("create")[0]!;
  assert.match(path, /^\/cluster\/masterd\/masters\/[0-9a-f-]{36}$/);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(data)), {
    participant: "host-1:8081",
    version: "1.2.3",
    leaseMs: 600,
  });
  assert.deepEqual({ mode, acl }, { mode: "ephemeral", acl: CREATOR_ACL });
});

Deno.test("Heartbeat starts the lease at the connect request once its first write is acknowledged", async () => {
  await using started = start();
  const { fake, heartbeat } = started;
  assert.equal(heartbeat.deadline(), -Infinity);
  const attachSentAt = performance.now();
  fake.connect(SESSION_TIMEOUT_MS, attachSentAt);
  assert.equal(heartbeat.deadline(), -Infinity);
  await heartbeat.confirm(testTimeout());
  assert.equal(heartbeat.deadline(), attachSentAt + SESSION_TIMEOUT_MS - 100);
});

Deno.test("Heartbeat.confirm() waits for further writes until there is a valid lease", async () => {
  await using started = start();
  const { fake, heartbeat } = started;
  fake.connect(SESSION_TIMEOUT_MS, performance.now() - 10 * SESSION_TIMEOUT_MS);
  await heartbeat.confirm(testTimeout());
  assert.ok(heartbeat.deadline() > performance.now());
  assert.ok(fake.transactions.length >= 4, "an anchor, a relay and a last write");
});

Deno.test("Heartbeat.confirm() does not accept a lease that ends before the next heartbeat", async () => {
  await using started = start();
  const { fake, heartbeat } = started;
  // After the margin of 100 ms, 50 ms are left; the next heartbeat follows after 70 ms.
  const attachSentAt = performance.now() - SESSION_TIMEOUT_MS + 150;
  fake.connect(SESSION_TIMEOUT_MS, attachSentAt);
  await heartbeat.confirm(testTimeout());
  assert.ok(heartbeat.deadline() > attachSentAt + SESSION_TIMEOUT_MS);
});

/** Whether confirm() resolved with the first of the two writes of a heartbeat. */
async function isProvenByFirstWrite({ fake, heartbeat }: ReturnType<typeof start>) {
  await heartbeat.confirm(testTimeout());
  const second = fake.transactions.length + 2;
  const [sent, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  fake.beforeTransaction = (count) => {
    if (count < second) return;
    sent.resolve();
    return answer.promise;
  };
  let isProven = false;
  const proof = heartbeat.confirm(testTimeout()).then(() => isProven = true);
  await sent.promise;
  await new Promise((resolve) => setTimeout(resolve, 0));
  const isEarly = isProven;
  answer.resolve();
  await proof;
  return isEarly;
}

// With only the first write, a standby would get the lease of an earlier sequence of writes, which
// may be shorter than the stop grace period of its command.
Deno.test("Heartbeat.confirm() does not resolve with the first write if the lease is short", async () => {
  await using started = start();
  started.fake.connect(SESSION_TIMEOUT_MS, performance.now() - SESSION_TIMEOUT_MS / 2);
  assert.equal(await isProvenByFirstWrite(started), false);
});

Deno.test("Heartbeat.confirm() resolves with the first write if the lease is long", async () => {
  await using started = start();
  started.fake.connect(SESSION_TIMEOUT_MS);
  assert.equal(await isProvenByFirstWrite(started), true);
});

Deno.test("Heartbeat checks the leader's latch node, and writes only its own node", async () => {
  await using started = await confirmed();
  const { fake, heartbeat } = started;
  const own = `setData ${fake.requestsOf("create")[0]!.path}`;
  let count = fake.transactions.length;
  const releaseLatch = heartbeat.holdLatch({ latchPath: LATCH_PATH, onGone: () => {} });
  await heartbeat.confirm(testTimeout());
  assert.deepEqual(writes(fake).slice(0, count).at(-1), [own]);
  assert.deepEqual(writes(fake).at(-1), [`check ${LATCH_PATH}`, own]);
  releaseLatch();
  count = fake.transactions.length;
  await heartbeat.confirm(testTimeout());
  assert.deepEqual(writes(fake).at(-1), [own]);
});

Deno.test("Heartbeat reports a missing latch node immediately, and continues without it", async () => {
  await using started = await confirmed();
  const { fake, heartbeat } = started;
  fake.ensemble.remove(LATCH_PATH);
  let gone = 0;
  heartbeat.holdLatch({ latchPath: LATCH_PATH, onGone: () => gone++ });
  await assert.rejects(heartbeat.confirm(testTimeout()), { code: "NoNode" });
  assert.equal(gone, 1);
  await heartbeat.confirm(testTimeout());
  assert.equal(gone, 1);
});

Deno.test("Heartbeat restores its registration if it was deleted", async () => {
  await using started = await confirmed();
  const { fake, heartbeat } = started;
  fake.ensemble.remove(fake.requestsOf("create")[0]!.path);
  await heartbeat.confirm(testTimeout());
  const created = fake.requestsOf("create");
  assert.equal(created.length, 2);
  assert.equal(created[0]!.path, created[1]!.path);
});

Deno.test("Heartbeat does not extend the lease after a write with unknown outcome", async () => {
  await using started = await confirmed();
  const { fake, heartbeat } = started;
  const before = heartbeat.deadline();
  fake.beforeTransaction = () => {
    fake.changeState({ kind: "suspended", sessionId: 1n, negotiatedTimeoutMs: SESSION_TIMEOUT_MS });
    lost();
  };
  const proof = heartbeat.confirm(testTimeout());
  await new Promise((resolve) => setTimeout(resolve, 0));
  assert.equal(heartbeat.deadline(), before);
  fake.beforeTransaction = () => {};
  fake.connect(SESSION_TIMEOUT_MS);
  await proof;
  assert.ok(heartbeat.deadline() > before);
});

Deno.test("Heartbeat ignores an answer received after its connection was replaced", async () => {
  await using started = await confirmed();
  const { fake, heartbeat } = started;
  const before = heartbeat.deadline();
  let afterFirst = Infinity;
  const attachSentAt = performance.now();
  fake.beforeTransaction = () => {
    fake.beforeTransaction = () => void (afterFirst = heartbeat.deadline());
    fake.connect(SESSION_TIMEOUT_MS, attachSentAt);
  };
  await heartbeat.confirm(testTimeout());
  assert.equal(afterFirst, before);
});

Deno.test("Heartbeat reconnects to another server if a write is not acknowledged", async () => {
  await using started = start();
  const { fake, heartbeat } = started;
  const left = Promise.withResolvers<void>();
  fake.reconnect = (reason) => {
    assert.match(reason.message, /^No heartbeat was acknowledged for 180 ms$/);
    left.resolve();
  };
  fake.beforeTransaction = () => left.promise.then(() => lost());
  fake.connect(SESSION_TIMEOUT_MS);
  await left.promise;
  fake.beforeTransaction = () => {};
  await heartbeat.confirm(testTimeout());
});

Deno.test("Heartbeat.confirm() rejects with the error of the write, which is logged once", async () => {
  await using started = start();
  const { fake, heartbeat, log } = started;
  fake.beforeTransaction = () => lost("NoAuth");
  fake.connect(SESSION_TIMEOUT_MS);
  await assert.rejects(heartbeat.confirm(testTimeout()), { code: "NoAuth" });
  await assert.rejects(heartbeat.confirm(testTimeout()), { code: "NoAuth" });
  fake.beforeTransaction = () => {};
  await heartbeat.confirm(testTimeout());
  assert.equal(log.length, 1);
  assert.match(log[0]!, /WARN .*heartbeat failed path=\/cluster\/masterd\/masters\//);
});

Deno.test("Heartbeat.confirm() rejects when the session ends, and afterwards", async () => {
  await using started = start();
  const { fake, heartbeat } = started;
  const proof = heartbeat.confirm(testTimeout());
  fake.changeState({ kind: "expired", sessionId: 1n });
  await assert.rejects(proof, { code: "SessionExpired" });
  await assert.rejects(heartbeat.confirm(testTimeout()), { code: "SessionExpired" });
});

Deno.test("Heartbeat stops when it is disposed, whatever it waits for", async () => {
  const waiting = start();
  await waiting[Symbol.asyncDispose]();
  await assert.rejects(waiting.heartbeat.confirm(testTimeout()), /The heartbeat was ended/);

  const pausing = start();
  pausing.fake.connect(SESSION_TIMEOUT_MS);
  const first = renewed(pausing.heartbeat);
  await first;
  await pausing[Symbol.asyncDispose]();
});

Deno.test("Heartbeat warns about a session shorter than two ticks of the servers", async () => {
  await using started = start({ tickTimeMs: SESSION_TIMEOUT_MS / 2 + 1 });
  started.fake.connect(SESSION_TIMEOUT_MS);
  assert.match(started.log.join(""), /shorter than two ticks.*sessionTimeoutMs=600 tickTimeMs=301/);
  await using fitting = start({ tickTimeMs: SESSION_TIMEOUT_MS / 2 });
  fitting.fake.connect(SESSION_TIMEOUT_MS);
  assert.doesNotMatch(fitting.log.join(""), /shorter than two ticks/);
});

Deno.test("Heartbeat reports the latency of each acknowledged write, and each failed write", async () => {
  const received: string[] = [];
  const latencies: number[] = [];
  await using started = start({
    observer: {
      heartbeatAnswered: (latencyMs) => {
        received.push("answered");
        latencies.push(latencyMs);
      },
      heartbeatFailed: () => received.push("failed"),
    },
  });
  const { fake, heartbeat } = started;
  fake.beforeTransaction = async (count) => {
    if (count === 2) await new Promise((resolve) => setTimeout(resolve, 30));
    if (count === 3) lost();
  };
  fake.connect(SESSION_TIMEOUT_MS);
  await heartbeat.confirm(testTimeout());
  await heartbeat.confirm(testTimeout());
  // The first write fails because the registration does not exist yet, which still counts as a
  // response.
  assert.deepEqual(received.slice(0, 3), ["answered", "failed", "answered"]);
  assert.ok(latencies[0]! >= 29 && latencies.every((latencyMs) => latencyMs >= 0), `${latencies}`);
});

Deno.test("Heartbeat ends immediately if its session is closed just before a beat", async () => {
  await using started = await confirmed();
  const { fake } = started;
  const closed = Promise.withResolvers<void>();
  const connected = fake.connected.bind(fake);
  fake.connected = async (options) => {
    await connected(options);
    fake.changeState({ kind: "closed" });
    setTimeout(closed.resolve);
  };
  await closed.promise;
  assert.equal(fake.listeners.size, 0);
});
