import assert from "node:assert/strict";
import { openTcpSocket } from "../../../../src/zookeeper/mod.ts";
import { type FakeConnection, FakeServer } from "../../../support/wire/fake_server.ts";
import { type OpenedSession, serverAndSession, startSession } from "./opened_session.ts";
import { failedAttempts, reached } from "../../../support/session_trace.ts";
import { HeldTimeouts } from "./held_timeouts.ts";

const LIMIT = { connectTimeoutMs: 250 };
const OTHER_ID = 0x99n;

/** Lets the client give up on its connect request. */
async function timeOut(attempt: FakeConnection, timeouts: HeldTimeouts): Promise<void> {
  await attempt.connectRequest;
  timeouts.expire();
  await attempt.ended;
}

/** Closes the first connection, and does not answer the following reconnect. */
async function leaveUnanswered({ server, zk, connection }: OpenedSession, timeouts: HeldTimeouts) {
  connection.close();
  const attempt = await server.accept();
  assert.equal((await attempt.connectRequest).sessionId, zk.credentials.id);
  await timeOut(attempt, timeouts);
}

/** Accepts a connect request, which must be for a test session. */
async function acceptProbe(server: FakeServer): Promise<FakeConnection> {
  const probe = await server.accept();
  const { sessionId, password, timeoutMs } = await probe.connectRequest;
  assert.deepEqual({ sessionId, password }, { sessionId: 0n, password: new Uint8Array(16) });
  assert.equal(timeoutMs, 1, "the shortest that the server grants");
  return probe;
}

Deno.test("after an unanswered reconnect, the session is not renewed until another session is answered", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using opened = await serverAndSession(LIMIT);
  const { server, zk } = opened;
  const { credentials } = zk;
  await leaveUnanswered(opened, timeouts);
  for (let attempt = 0; attempt < 3; attempt++) await timeOut(await acceptProbe(server), timeouts);
  assert.equal(zk.state.kind, "suspended");

  const probe = await server.establish({ sessionId: OTHER_ID });
  await probe.answer("closeSession");
  const again = await server.establish();
  const { sessionId: id, password } = await again.connectRequest;
  assert.deepEqual({ id, password }, credentials);
  await reached(zk, "connected");
  await probe.ended;
  assert.deepEqual(zk.credentials, credentials);
  assert.equal(failedAttempts(opened.events).length, 4);

  // The reconnect was answered, so that the next one needs no test session.
  again.close();
  const next = await server.establish();
  assert.equal((await next.connectRequest).sessionId, credentials.id);
});

Deno.test("a session that expired meanwhile is reported once servers answer again", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using opened = await serverAndSession(LIMIT);
  await leaveUnanswered(opened, timeouts);
  const probe = await opened.server.establish({ sessionId: OTHER_ID });
  await probe.answer("closeSession");
  await opened.server.establish({ timeoutMs: 0, sessionId: 0n });
  await reached(opened.zk, "expired");
});

Deno.test("after an unanswered reconnect, the next server is first tested with another session", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using silent = FakeServer.start();
  await using good = FakeServer.start();
  await using started = startSession(`${good.address},${silent.address}`, LIMIT);
  const first = await good.establish();
  await reached(started.zk, "connected");
  first.close();
  await timeOut(await silent.accept(), timeouts);
  await (await good.establish({ sessionId: OTHER_ID })).answer("closeSession");
  await good.establish();
  await reached(started.zk, "connected");
});

Deno.test("no test session is needed if the server closed the connection", async () => {
  using _ = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using opened = await serverAndSession(LIMIT);
  const { server, zk, connection } = opened;
  connection.close();
  for (let attempt = 0; attempt < 3; attempt++) {
    const refused = await server.accept();
    assert.equal((await refused.connectRequest).sessionId, zk.credentials.id);
    refused.close();
  }
  await server.establish();
  await reached(zk, "connected");
});

Deno.test("no test session is needed if the socket did not open", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  let blocked = 0;
  await using opened = await serverAndSession({
    ...LIMIT,
    openSocket: (address, options) => {
      if (blocked === 0) return openTcpSocket(address, options);
      blocked--;
      return new Promise((_, reject) => {
        options.signal.addEventListener("abort", () => reject(options.signal.reason));
        timeouts.expire();
      });
    },
  });
  const { zk, connection } = opened;
  blocked = 2;
  connection.close();
  const again = await opened.server.establish();
  assert.equal((await again.connectRequest).sessionId, zk.credentials.id);
  await reached(zk, "connected");
  assert.equal(failedAttempts(opened.events).length, 2);
});

Deno.test("a test session is needed if one address did not answer and another was refused", async () => {
  using timeouts = new HeldTimeouts(250, 500);
  let addresses = ["127.0.0.1"];
  await using opened = await serverAndSession({
    connectTimeoutMs: 500,
    resolveHost: () => Promise.resolve(addresses),
  });
  // The port is closed on the second address.
  addresses = ["127.0.0.1", "127.0.0.2"];
  await leaveUnanswered(opened, timeouts);
  await acceptProbe(opened.server);
});

Deno.test("a new session needs no test session, whether or not the last attempt was answered", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using server = FakeServer.start();
  await using started = startSession(server, { ...LIMIT, sessionTimeoutMs: 7000 });
  await timeOut(await server.accept(), timeouts);
  const again = await server.establish();
  assert.equal((await again.connectRequest).timeoutMs, 7000);
  await reached(started.zk, "connected");
});

Deno.test("a test session that the server does not close is left to expire", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using opened = await serverAndSession(LIMIT);
  await leaveUnanswered(opened, timeouts);
  const probe = await opened.server.establish({ sessionId: OTHER_ID });
  await probe.request();
  timeouts.expire();
  await opened.server.establish();
  await reached(opened.zk, "connected");
  await probe.ended;
});

Deno.test("close() aborts the opening of a test session", async () => {
  using timeouts = new HeldTimeouts(LIMIT.connectTimeoutMs);
  await using opened = await serverAndSession(LIMIT);
  await leaveUnanswered(opened, timeouts);
  const probe = await acceptProbe(opened.server);
  await opened.zk.close();
  await probe.ended;
  assert.equal(opened.zk.state.kind, "closed");
});
