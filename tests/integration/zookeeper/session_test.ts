import assert from "node:assert/strict";
import { type ClientOptions, isZkError, type WatchEvent } from "../../../src/zookeeper/mod.ts";
import { SilentServer } from "../../support/silent_server.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { reached, traceStates } from "../../support/session_trace.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { bytes, newRoot, open, shared, sharedServer } from "../../support/zookeeper_clients.ts";

const server = await sharedServer();

/** A client behind a proxy, another client without it, and a root node for both. */
async function openBoth(options: ClientOptions = {}) {
  const root = await newRoot(server.address);
  const stack = new AsyncDisposableStack();
  const proxy = stack.use(TcpProxy.start({ target: server.address }));
  const other = stack.use(await open(`${server.address}${root}`));
  const zk = stack.use(await open(`${proxy.address}${root}`, { closeTimeoutMs: 100, ...options }));
  return { proxy, zk, other, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

Deno.test("connect() opens a session that close() closes immediately", shared, async () => {
  const root = await newRoot(server.address);
  await using other = await open(`${server.address}${root}`);
  const zk = await open(`${server.address}${root}`);
  const states = traceStates(zk);
  await zk.create("/e", bytes("x"), { mode: "ephemeral" });
  const gone = Promise.withResolvers<WatchEvent>();
  assert.equal(
    (await other.exists("/e", { watch: gone.resolve }))?.ephemeralOwner,
    zk.credentials.id,
  );
  await zk.close();
  assert.equal((await gone.promise).kind, "deleted");
  assert.deepEqual(states, ["connected", "closed"]);
});

Deno.test(
  "the server limits the session timeout, and the client uses the negotiated one",
  shared,
  async () => {
    await using zk = await open(server.address, { sessionTimeoutMs: 60_000 });
    assert.equal(zk.state.kind === "connected" && zk.state.negotiatedTimeoutMs, 10_000);
  },
);

Deno.test("a session and its ephemeral nodes survive a lost connection", shared, async () => {
  await using both = await openBoth();
  const { zk, other, proxy } = both;
  const states = traceStates(zk);
  const { id } = zk.credentials;
  await zk.create("/e", bytes("x"), { mode: "ephemeral" });
  proxy.cutConnections();
  await reached(zk, "suspended");
  await reached(zk, "connected");
  assert.equal(zk.credentials.id, id);
  assert.equal((await other.exists("/e"))?.ephemeralOwner, id);
  await zk.setData("/e", bytes("y"), { signal: testTimeout() });
  assert.deepEqual(states, ["connected", "suspended", "connected"]);
});

Deno.test(
  "a session can be reattached and closed by a client with its credentials",
  shared,
  async () => {
    await using both = await openBoth();
    const { zk, other, proxy } = both;
    await zk.create("/e", bytes("x"), { mode: "ephemeral" });
    const gone = Promise.withResolvers<WatchEvent>();
    await other.exists("/e", { watch: gone.resolve });
    await proxy.setMode("refuse");
    proxy.cutConnections();
    await reached(zk, "suspended");

    const heir = await open(server.address, { credentials: zk.credentials });
    assert.equal(heir.credentials.id, zk.credentials.id);
    await heir.close();
    assert.equal((await gone.promise).kind, "deleted");

    const waiting = assert.rejects(
      zk.getData("/", { signal: testTimeout() }),
      (error) => isZkError(error, "SessionExpired"),
    );
    await proxy.setMode("pass");
    await waiting;
    assert.equal(zk.state.kind, "expired");
  },
);

Deno.test(
  "a session disconnected too long has expired, and only the server reports this",
  shared,
  async () => {
    await using both = await openBoth({ sessionTimeoutMs: 1000 });
    const { zk, other, proxy } = both;
    await zk.create("/e", bytes("x"), { mode: "ephemeral" });
    const received: WatchEvent[] = [];
    await zk.getData("/e", { watch: (event) => received.push(event) });
    const gone = Promise.withResolvers<WatchEvent>();
    await other.exists("/e", { watch: gone.resolve });
    await proxy.setMode("drop");
    await gone.promise;
    assert.equal(zk.state.kind, "suspended");
    assert.deepEqual(received, []);
    proxy.cutConnections();
    await proxy.setMode("pass");
    await reached(zk, "expired");
    assert.deepEqual(received, [{ kind: "sessionEnded", path: "/e" }]);
  },
);

Deno.test(
  "connect() with an unknown session or a wrong password reports an expired session",
  shared,
  async () => {
    await using zk = await open(server.address);
    const { id, password } = zk.credentials;
    for (
      const credentials of [
        { id: id + 1n, password },
        { id, password: new Uint8Array(16) },
      ]
    ) {
      await assert.rejects(
        open(server.address, { credentials }),
        (error) => isZkError(error, "SessionExpired"),
      );
    }
    // The server disconnected the owner when the wrong password arrived, and then accepted it
    // again.
    await until(() => zk.exists("/", { signal: testTimeout() }), (stat) => stat !== undefined);
    assert.equal(zk.credentials.id, id);
  },
);

Deno.test(
  "connect() is not blocked by a server that accepts connections but never answers",
  shared,
  async () => {
    await using silent = SilentServer.start();
    const address = `${silent.address},${server.address}`;
    // The order is random; the chance that ten sessions miss the silent server is one in a
    // thousand.
    for (let round = 0; round < 10 && silent.acceptedCount === 0; round++) {
      await using zk = await open(address, { connectTimeoutMs: 200 });
      await zk.exists("/");
    }
    assert.ok(silent.acceptedCount > 0);
  },
);

for (const mode of ["drop", "hold-requests", "hold-replies"] as const) {
  Deno.test(
    `a connection in mode ${mode} is detected as broken before the session expires`,
    shared,
    async () => {
      await using both = await openBoth({ sessionTimeoutMs: 3000 });
      const { zk, proxy } = both;
      const { id } = zk.credentials;
      await zk.exists("/");
      const brokenAt = performance.now();
      await proxy.setMode(mode);
      const unknown = assert.rejects(
        zk.setData("/", bytes(mode)),
        (error) => isZkError(error, "ConnectionLoss"),
      );
      await reached(zk, "suspended");
      const noticedMs = performance.now() - brokenAt;
      assert.ok(noticedMs > 1000, `${noticedMs} ms`);
      await unknown;
      await proxy.setMode("pass");
      await reached(zk, "connected");
      assert.equal(zk.credentials.id, id);
    },
  );
}

Deno.test("close() on a dead connection ends within its limit", shared, async () => {
  const failures: string[] = [];
  await using both = await openBoth({
    closeTimeoutMs: 5000,
    onEvent: (event) => event.kind === "close-failed" && failures.push(event.error.message),
  });
  await both.proxy.setMode("drop");
  await both.zk.close({ limitMs: 100 });
  assert.deepEqual(failures, ["The server did not close the session within 100 ms"]);
  assert.equal(both.zk.state.kind, "closed");
});
