import assert from "node:assert/strict";
import {
  digestAuthentication,
  isZkError,
  type SessionState,
  type WatchEvent,
} from "../../../../src/zookeeper/mod.ts";
import { FakeServer } from "../../../support/wire/fake_server.ts";
import { eventFrame, failsWith, replyFrame } from "../../../support/wire/frames.ts";
import { HeldTimeouts } from "./held_timeouts.ts";
import { serverAndSession, startSession } from "./opened_session.ts";
import { reached, traceStates } from "../../../support/session_trace.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

Deno.test("a lost connection is replaced within the same session", async () => {
  await using opened = await serverAndSession({ sessionTimeoutMs: 7000 });
  const { server, zk, connection } = opened;
  const states = traceStates(zk);
  const reply = zk.getData("/a");
  await connection.answer("getData", { zxid: 42n });
  await reply;
  connection.close();
  await reached(zk, "suspended");
  const again = await server.establish({ timeoutMs: 5000 });
  const state = await reached(zk, "connected");
  const request = await again.connectRequest;
  assert.deepEqual({ id: request.sessionId, password: request.password }, zk.credentials);
  assert.equal(request.lastZxidSeen, 42n);
  assert.equal(request.timeoutMs, 7000, "asked for anew");
  assert.equal(state.negotiatedTimeoutMs, 5000);
  assert.deepEqual(states, ["connected", "suspended", "connected"]);
  assert.equal(opened.events.filter(({ kind }) => kind === "connection-lost").length, 1);
});

Deno.test("reconnect() switches to the next server", async () => {
  await using useless = FakeServer.start();
  await using useful = FakeServer.start();
  await using started = startSession(`${useless.address},${useful.address}`);
  const { zk } = started;
  const first = await useless.establish({ sessionId: 5n });
  await reached(zk, "connected");
  const writing = zk.setData("/a", new Uint8Array());
  await first.request();
  const reason = new Error("it does not answer writes");
  zk.reconnect(reason);
  await assert.rejects(writing, (error: Error) => {
    return isZkError(error, "ConnectionLoss") && error.cause === reason;
  });
  const next = await useful.establish({ sessionId: 5n });
  assert.equal((await next.connectRequest).sessionId, 5n);
  const { server } = await reached(zk, "connected");
  assert.equal(server, useful.address);
  await first.ended;
});

Deno.test("reconnect() without a connection does nothing", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server);
  const accepting = server.accept();
  started.zk.reconnect(new Error("too early"));
  await accepting;
  assert.equal(started.zk.state.kind, "connecting");
  assert.equal(server.acceptedCount, 1);
});

Deno.test("timeouts are those of the current connection", async () => {
  await using opened = await serverAndSession({ response: { timeoutMs: 60_000 } });
  opened.connection.close();
  // Long enough that even a busy machine sends a ping before it expires.
  const second = await opened.server.establish({ timeoutMs: 1500 });
  second.answersPings = false;
  await second.pings.next();
  // The read timeout of the first connection would be forty seconds.
  await opened.server.establish({ timeoutMs: 60_000 });
  await second.ended;
});

Deno.test("the next server gets its part of the negotiated timeout", async () => {
  await using good = FakeServer.start();
  await using silent = FakeServer.start();
  await using started = startSession(`${good.address},${silent.address}`, {
    sessionTimeoutMs: 600_000,
  });
  const first = await good.establish({ timeoutMs: 3000 });
  await reached(started.zk, "connected");
  first.close();
  await silent.accept();
  // The client first opens a test session to check whether the server answers.
  await (await good.establish()).answer("closeSession");
  await good.establish();
  await reached(started.zk, "connected");
});

Deno.test("a pending request fails with ConnectionLoss while the session is suspended", async () => {
  await using opened = await serverAndSession();
  const { zk, connection } = opened;
  let state: SessionState | undefined;
  const failed = assert.rejects(
    zk.setData("/a", new Uint8Array()).catch((error) => {
      state = zk.state;
      throw error;
    }),
    (error: Error) => isZkError(error, "ConnectionLoss") && error.cause instanceof Error,
  );
  await connection.request();
  connection.close();
  await failed;
  assert.equal(state?.kind, "suspended");
});

Deno.test("watches are set again before any other request", async () => {
  await using opened = await serverAndSession({ chroot: "/app" });
  const { server, zk, connection } = opened;
  const watch = () => {};
  const replies = [
    zk.getData("/d", { watch }),
    zk.getChildren("/c", { watch }),
    zk.exists("/e", { watch }),
  ];
  await connection.answer("getData", { zxid: 9n });
  await connection.answer("getChildren2");
  await connection.answer("exists", { error: -101, zxid: 11n });
  await Promise.all(replies);
  connection.close();
  await reached(zk, "suspended");
  const waiting = zk.getData("/x");
  const again = await server.establish();
  const request = await again.request();
  assert.deepEqual([request.operation, request.xid], ["setWatches", -8]);
  assert.deepEqual(request.body, {
    relativeZxid: 100n,
    data: ["/app/d"],
    exist: ["/app/e"],
    child: ["/app/c"],
  });
  assert.equal(again.requestsLeft, 0);
  assert.equal(zk.state.kind, "suspended");
  await again.reply(request);
  await again.answer("getData");
  await waiting;
});

Deno.test("missed changes are reported before the session is connected again", async () => {
  await using opened = await serverAndSession();
  const { server, zk, connection } = opened;
  const received: [WatchEvent, SessionState["kind"]][] = [];
  const reply = zk.getData("/d", { watch: (event) => received.push([event, zk.state.kind]) });
  await connection.answer("getData");
  await reply;
  connection.close();
  const again = await server.establish();
  const request = await again.request();
  await again.send(eventFrame(3, "/d"), replyFrame(request));
  await reached(zk, "connected");
  assert.deepEqual(received, [[{ kind: "dataChanged", path: "/d" }, "suspended"]]);
});

Deno.test("persistent watches are set again with setWatches2", async () => {
  await using opened = await serverAndSession();
  const { server, zk, connection } = opened;
  const adding = [
    zk.addWatch("/p", "persistent", () => {}),
    zk.addWatch("/", "persistentRecursive", () => {}),
  ];
  await connection.answer("addWatch");
  await connection.answer("addWatch");
  await Promise.all(adding);
  connection.close();
  const again = await server.establish();
  const request = await again.answer("setWatches2");
  assert.deepEqual(request.body.persistent, ["/p"]);
  assert.deepEqual(request.body.persistentRecursive, ["/"]);
  await reached(zk, "connected");
});

Deno.test("watches are set again in packets that a server accepts", async () => {
  await using opened = await serverAndSession();
  const { server, zk, connection } = opened;
  const paths = Array.from({ length: 50 }, (_, index) => `/${index}`.padEnd(8000, "x"));
  const replies = paths.map((path) => zk.getData(path, { watch: () => {} }));
  for (const request of await connection.requests(paths.length)) await connection.reply(request);
  await Promise.all(replies);
  connection.close();
  const again = await server.establish();
  const packets = [];
  for (let count = 0; count < paths.length;) {
    const request = await again.answer("setWatches");
    const size = request.body.data.join("").length;
    assert.ok(size <= 128 * 1024, `${size} bytes of paths`);
    count += request.body.data.length;
    packets.push(...request.body.data);
  }
  assert.deepEqual(packets, paths);
  await reached(zk, "connected");
});

Deno.test("watches are set again in packets below the configured limit", async () => {
  const maxRequestBytes = 500;
  await using opened = await serverAndSession({ maxRequestBytes });
  const { zk, connection } = opened;
  const paths = ["/a", "/b", "/c"].map((path) => path.padEnd(300, "x"));
  const replies = paths.map((path) => zk.getData(path, { watch: () => {} }));
  for (const request of await connection.requests(paths.length)) await connection.reply(request);
  await Promise.all(replies);
  connection.close();
  const again = await opened.server.establish();
  for (let count = 0; count < paths.length; count++) await again.answer("setWatches");
  await reached(zk, "connected");
});

Deno.test("credentials are sent on each connection, before anything else", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server, {
    authentications: [digestAuthentication("bob", "pass"), digestAuthentication("eve", "word")],
  });
  const { zk } = started;
  const waiting = zk.getData("/a", { watch: () => {} });
  const first = await server.establish();
  for (const credentials of ["bob:pass", "eve:word"]) {
    const request = await first.request();
    assert.deepEqual([request.operation, request.xid], ["auth", -4]);
    assert.equal(request.body.scheme, "digest");
    assert.equal(new TextDecoder().decode(request.body.credentials), credentials);
    assert.equal(first.requestsLeft, 0, "one after the other");
    await first.reply(request);
  }
  await first.answer("getData");
  await waiting;
  first.close();
  const second = await server.establish();
  await second.answer("auth");
  await second.answer("auth");
  await second.answer("setWatches");
  await reached(zk, "connected");
});

Deno.test("the next server is tried if one disconnects during authentication", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server, {
    authentications: [digestAuthentication("bob", "pass")],
  });
  const first = await server.establish();
  await first.request();
  first.close();
  const second = await server.establish();
  await second.answer("auth");
  await reached(started.zk, "connected");
});

Deno.test("an authentication that never ends stops with its connection", async () => {
  await using server = FakeServer.start();
  const authentication = { authenticate: () => new Promise<void>(() => {}) };
  await using started = startSession(server, { authentications: [authentication] });
  const connection = await server.establish();
  connection.close();
  await server.establish();
  await started.zk.close();
  assert.equal(started.zk.state.kind, "closed");
});

Deno.test("the next server is tried if one stops answering during authentication", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server, {
    authentications: [digestAuthentication("bob", "pass")],
  });
  const first = await server.establish({ timeoutMs: 1500 });
  first.answersPings = false;
  await first.request();
  const second = await server.establish();
  await second.answer("auth");
  await reached(started.zk, "connected");
});

Deno.test("a failed authentication ends the session", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server, {
    authentications: [digestAuthentication("bob", "wrong")],
  });
  const { zk } = started;
  const refused = (error: Error) =>
    isZkError(error, "AuthFailed") && isZkError(error.cause, "AuthFailed");
  const waiting = [
    assert.rejects(zk.getData("/a"), refused),
    assert.rejects(zk.connected({ signal: testTimeout() }), refused),
  ];
  const connection = await server.establish();
  await connection.answer("auth", { error: -115 });
  const state = await reached(zk, "auth-failed");
  assert.ok(isZkError(state.cause, "AuthFailed"));
  await Promise.all(waiting);
  await connection.ended;
  await assert.rejects(zk.getData("/a"), refused);
  assert.equal(server.acceptedCount, 1);
});

for (
  const [what, response] of [
    ["a timeout of 0", { timeoutMs: 0, sessionId: 0n }],
    ["another session", { sessionId: 0x9999n }],
  ] as const
) {
  Deno.test(`${what} on a reconnect ends the session and fails waiting requests`, async () => {
    await using opened = await serverAndSession();
    const { server, zk, connection } = opened;
    const { id } = zk.credentials;
    const received: WatchEvent[] = [];
    const reply = zk.getData("/w", { watch: (event) => received.push(event) });
    await connection.answer("getData");
    await reply;
    connection.close();
    await reached(zk, "suspended");
    const waiting = assert.rejects(zk.getData("/a"), failsWith("SessionExpired"));
    const again = await server.establish(response);
    await waiting;
    assert.deepEqual(zk.state, { kind: "expired", sessionId: id });
    assert.deepEqual(received, [{ kind: "sessionEnded", path: "/w" }]);
    await again.ended;
    await assert.rejects(zk.getData("/a"), failsWith("SessionExpired"));
    assert.equal(server.acceptedCount, 2);
  });
}

Deno.test("an urgent attempt leaves a server that becomes silent after its handshake", async () => {
  using timeouts = new HeldTimeouts(1234);
  await using server = FakeServer.start();
  await using _ = startSession(server, {
    sessionTimeoutMs: 600_000,
    urgentTimeoutMs: () => 4 * 1234,
    authentications: [digestAuthentication("user", "secret")],
  });
  const silent = await server.establish({ timeoutMs: 600_000 });
  await silent.request();
  timeouts.expire();
  await silent.ended;
});

Deno.test("an extension does not change the negotiated timeout", async () => {
  const cases = [[50_000, 0], [60_000, 0], [60_000, 200], [60_000, 750], [70_000, 0]] as const;
  for (const [timeoutMs, grantedMs] of cases) {
    await using opened = await serverAndSession({
      sessionTimeoutMs: 60_000,
      extensionMs: 750,
      response: { timeoutMs: timeoutMs + grantedMs },
    });
    assert.equal((await opened.connection.connectRequest).timeoutMs, 60_750);
    const { negotiatedTimeoutMs, extensionMs = 0 } = await reached(opened.zk, "connected");
    assert.deepEqual([negotiatedTimeoutMs, extensionMs], [timeoutMs, grantedMs]);
  }
});
