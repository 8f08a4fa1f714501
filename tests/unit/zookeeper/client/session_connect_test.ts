import assert from "node:assert/strict";
import { connect, isZkError, openTcpSocket } from "../../../../src/zookeeper/mod.ts";
import { aborted } from "../../../../src/base/async/abortable.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { freePort } from "../../../support/ports.ts";
import { FakeServer } from "../../../support/wire/fake_server.ts";
import { serverAndSession, startSession } from "./opened_session.ts";
import { failedAttempts, reached } from "../../../support/session_trace.ts";
import { HeldTimeouts } from "./held_timeouts.ts";

const PASSWORD = new Uint8Array(16).fill(3);

Deno.test("connect() opens a session and returns its ID, timeout and server", async () => {
  await using server = FakeServer.start();
  const connecting = connect(server.address, {
    sessionTimeoutMs: 7000,
    closeTimeoutMs: 0,
    signal: testTimeout(),
  });
  const startedAt = performance.now();
  const connection = await server.establish({
    sessionId: -9n,
    timeoutMs: 4000,
    password: PASSWORD,
  });
  await using zk = await connecting;
  assert.ok(zk.state.kind === "connected");
  const { attachSentAt, ...state } = zk.state;
  assert.deepEqual(state, {
    kind: "connected",
    sessionId: -9n,
    negotiatedTimeoutMs: 4000,
    server: server.address,
  });
  assert.ok(attachSentAt >= startedAt && attachSentAt <= performance.now());
  assert.deepEqual(zk.credentials, { id: -9n, password: PASSWORD });
  assert.deepEqual(await connection.connectRequest, {
    protocolVersion: 0,
    lastZxidSeen: 0n,
    timeoutMs: 7000,
    sessionId: 0n,
    password: new Uint8Array(16),
    isReadOnlyAllowed: false,
  });
});

Deno.test("connect() aborted leaves nothing open", async () => {
  await using server = FakeServer.start();
  const controller = new AbortController();
  const connecting = connect(server.address, { signal: controller.signal });
  const connection = await server.accept();
  await connection.connectRequest;
  controller.abort(new Error("stop"));
  await assert.rejects(connecting, /stop/);
  await connection.ended;
});

Deno.test("connect() aborted before it begins leaves nothing open", async () => {
  await using server = FakeServer.start();
  const signal = AbortSignal.abort(new Error("stop"));
  await assert.rejects(connect(server.address, { signal }), /stop/);
});

Deno.test("connect() reattaches to the session of given credentials", async () => {
  const credentials = { id: 77n, password: PASSWORD };
  await using opened = await serverAndSession({
    credentials,
    response: { sessionId: 77n, password: PASSWORD },
  });
  const { sessionId, password } = await opened.connection.connectRequest;
  assert.deepEqual({ id: sessionId, password }, credentials);
  assert.equal(opened.zk.state.kind, "connected");
});

for (
  const [what, response] of [
    ["a timeout of 0", { timeoutMs: 0, sessionId: 0n }],
    ["another session", { sessionId: 78n }],
  ] as const
) {
  Deno.test(`connect() treats ${what} as an expired session`, async () => {
    await using server = FakeServer.start();
    const connecting = connect(server.address, {
      credentials: { id: 77n, password: PASSWORD },
      signal: testTimeout(),
    });
    const expiry = assert.rejects(connecting, (error) => isZkError(error, "SessionExpired"));
    const connection = await server.establish(response);
    await expiry;
    await connection.ended;
    assert.equal(server.acceptedCount, 1);
  });
}

Deno.test("the next server is tried if one closes the connection without a response", async () => {
  await using closing = FakeServer.start();
  await using good = FakeServer.start();
  await using started = startSession(`${closing.address},${good.address}`);
  const connection = await closing.accept();
  await connection.connectRequest;
  connection.close();
  await good.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.match(failedAttempts(started.events)[0]!, /closed the connection without a response/);
});

Deno.test("the next server is tried in time if one does not answer", async () => {
  using timeouts = new HeldTimeouts(200);
  await using silent = FakeServer.start();
  await using good = FakeServer.start();
  await using started = startSession(`${silent.address},${good.address}`, {
    connectTimeoutMs: 200,
  });
  const connection = await silent.accept();
  await connection.connectRequest;
  timeouts.expire();
  await good.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.deepEqual(failedAttempts(started.events), [
    `Server ${silent.address} did not respond within 200 ms`,
  ]);
  await connection.ended;
});

Deno.test("each server gets an equal part of the session timeout", async () => {
  using timeouts = new HeldTimeouts(25);
  await using silent = FakeServer.start();
  await using started = startSession(`${silent.address},${silent.address}`, {
    sessionTimeoutMs: 100,
  });
  await silent.accept();
  timeouts.expire();
  await silent.accept();
  assert.match(failedAttempts(started.events)[0]!, /did not respond within 25 ms/);
});

Deno.test("the next server is tried if one refuses a new session", async () => {
  await using server = FakeServer.start();
  await using started = startSession(server);
  await server.establish({ timeoutMs: 0, sessionId: 0n });
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.match(failedAttempts(started.events)[0]!, /refused to open a session/);
});

Deno.test("a server that refuses connections is retried", async () => {
  await using started = startSession(`127.0.0.1:${freePort()}`);
  await until(() => failedAttempts(started.events).length, (count) => count >= 3);
  assert.equal(started.zk.state.kind, "connecting");
});

Deno.test("connect() works if one of three host names cannot be resolved", async () => {
  await using server = FakeServer.start();
  const asked: string[] = [];
  await using started = startSession(`good:${server.port},bad:1,ugly:2`, {
    resolveHost: (hostname) => {
      asked.push(hostname);
      if (hostname === "good") return Promise.resolve(["127.0.0.1"]);
      if (hostname === "ugly") return Promise.resolve([]);
      return Promise.reject(new Error("getaddrinfo ENOTFOUND bad"));
    },
  });
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.equal(asked.at(-1), "good");
  const state = await reached(started.zk, "connected");
  assert.equal(state.server, `good:${server.port}`);
});

Deno.test("a host name is resolved again at each attempt", async () => {
  await using server = FakeServer.start();
  const answers = [["127.0.0.2"], ["127.0.0.1"]];
  await using started = startSession(`zk:${server.port}`, {
    resolveHost: () => Promise.resolve(answers.shift() ?? assert.fail("asked too often")),
  });
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.equal(failedAttempts(started.events).length, 1);
  assert.equal(answers.length, 0);
});

Deno.test("all addresses of a host name are tried in order", async () => {
  await using server = FakeServer.start();
  const tried: string[] = [];
  await using started = startSession(`zk:${server.port}`, {
    resolveHost: () => Promise.resolve(["127.0.0.2", "127.0.0.1"]),
    openSocket: (address, options) => {
      tried.push(`${address.hostname} of ${options.serverName}`);
      return openTcpSocket(address, options);
    },
  });
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.deepEqual(tried, ["127.0.0.2 of zk", "127.0.0.1 of zk"]);
  assert.deepEqual(failedAttempts(started.events), []);
});

Deno.test("a silent address leaves time for the host's other address", async () => {
  using timeouts = new HeldTimeouts(250, 500);
  await using silent = FakeServer.start();
  await using server = FakeServer.start();
  await using started = startSession("zk:1", {
    connectTimeoutMs: 500,
    resolveHost: () => Promise.resolve(["silent", "good"]),
    openSocket: ({ hostname }, options) => {
      const { port } = hostname === "good" ? server : silent;
      return openTcpSocket({ hostname: "127.0.0.1", port }, options);
    },
  });
  await (await silent.accept()).connectRequest;
  timeouts.expire();
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.equal(silent.acceptedCount, 1);
  assert.deepEqual(failedAttempts(started.events), []);
});

Deno.test("a DNS lookup that never ends is limited by a timeout", async () => {
  using timeouts = new HeldTimeouts(200);
  await using server = FakeServer.start();
  let isFirst = true;
  await using started = startSession(`zk:${server.port}`, {
    connectTimeoutMs: 200,
    resolveHost: () => {
      if (!isFirst) return Promise.resolve(["127.0.0.1"]);
      isFirst = false;
      queueMicrotask(() => timeouts.expire());
      return new Promise(() => {});
    },
  });
  await server.establish();
  await started.zk.connected({ signal: testTimeout() });
  assert.match(failedAttempts(started.events)[0]!, /did not respond within 200 ms/);
});

Deno.test("a socket that opens after its timeout is closed", async () => {
  using timeouts = new HeldTimeouts(200);
  await using server = FakeServer.start();
  let isFirst = true;
  await using started = startSession(server, {
    connectTimeoutMs: 200,
    openSocket: async (address, options) => {
      if (isFirst) timeouts.expire();
      isFirst = false;
      return await openTcpSocket(address, { ...options, signal: testTimeout() });
    },
  });
  const late = await server.accept();
  await assert.rejects(late.connectRequest, /said nothing/);
  await late.ended;
  assert.equal(failedAttempts(started.events).length, 1);
});

Deno.test("a reconnection does not wait the whole timeout for a lost host", async () => {
  await using server = FakeServer.start();
  await using started = startSession(`${server.address},127.0.0.1:1,${server.address}`, {
    async openSocket(address, options) {
      if (address.port === 1) await aborted(options.signal);
      return await openTcpSocket(address, options);
    },
  });
  const connection = await server.establish({ timeoutMs: 40_000 });
  await reached(started.zk, "connected");
  connection.close();
  await server.establish();
  const [failure] = failedAttempts(started.events);
  assert.ok(Number(/:1 did not respond within (\d+) ms/.exec(failure!)?.[1]) < 10_000, failure);
});
