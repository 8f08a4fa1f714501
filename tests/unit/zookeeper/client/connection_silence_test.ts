import assert from "node:assert/strict";
import { connectionTimeouts } from "../../../../src/zookeeper/client/timing.ts";
import { operations } from "../../../../src/zookeeper/wire/operations.ts";
import { openConnection } from "./opened_connection.ts";

/**
 * Long, because a busy machine may stall for hundreds of milliseconds, after which a shorter
 * session would expire before its first ping.
 */
const SHORT_MS = 1500;
/** For a connection that must stay open, also on a busy machine. */
const STALL_PROOF_MS = 4500;

Deno.test("a connection pings only when it is idle", async () => {
  const startedAt = performance.now();
  await using opened = await openConnection(SHORT_MS);
  for (let count = 0; count < 3; count++) await opened.fake.pings.next();
  assert.ok(performance.now() - startedAt >= 2 * connectionTimeouts(SHORT_MS).pingAfterMs);
});

Deno.test("a connection ends if the server is silent for its read timeout", async () => {
  const startedAt = performance.now();
  await using opened = await openConnection(SHORT_MS);
  opened.fake.answersPings = false;
  const reason = await opened.connection.ended;
  assert.match(reason.message, /^Server 127\.0\.0\.1:\d+ was silent for \d+ ms$/);
  assert.ok(performance.now() - startedAt >= connectionTimeouts(SHORT_MS).readTimeoutMs);
  assert.ok(opened.fake.pings.count > 0, "it asked before");
  await opened.fake.ended;
});

Deno.test("a connection pings even if the server keeps sending", async () => {
  await using opened = await openConnection(SHORT_MS);
  opened.fake.answersPings = false;
  let hasPing = false;
  const pinged = opened.fake.pings.next().then(() => {
    hasPing = true;
  });
  // Received data shows that the server is alive, but does not tell the server that the client is.
  while (!hasPing) {
    await opened.fake.notify(3, "/a");
    await new Promise((resolve) => setTimeout(resolve));
  }
  await pinged;
});

Deno.test("a connection does not ping while requests are sent often enough", async () => {
  await using opened = await openConnection(STALL_PROOF_MS);
  const { connection, fake } = opened;
  const { pingAfterMs } = connectionTimeouts(STALL_PROOF_MS);
  const until = performance.now() + 2 * pingAfterMs;
  let gaps = 0;
  for (let sentAt = performance.now(); sentAt < until;) {
    const reply = connection.call({
      operation: operations.getData,
      body: { path: "/a", watch: false },
    });
    await fake.answer("getData");
    await reply;
    // On a machine that stalls, a ping after the gap is correct.
    if (performance.now() - sentAt >= pingAfterMs - 1) gaps++;
    sentAt = performance.now();
  }
  assert.ok(fake.pings.count <= gaps, `${fake.pings.count} pings, ${gaps} gaps`);
});

Deno.test("a connection stays open beyond its read timeout while pings are answered", async () => {
  await using opened = await openConnection(STALL_PROOF_MS);
  const startedAt = performance.now();
  let end: Error | undefined;
  opened.connection.ended.then((reason) => end = reason);
  while (performance.now() - startedAt < 2 * connectionTimeouts(STALL_PROOF_MS).readTimeoutMs) {
    await opened.fake.pings.next();
  }
  assert.equal(end, undefined);
});
