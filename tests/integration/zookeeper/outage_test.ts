import assert from "node:assert/strict";
import { connect, isZkError, retryOnConnectionLoss } from "../../../src/zookeeper/mod.ts";
import { reached, traceStates } from "../../support/session_trace.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { bytes, open, shared, sharedServer } from "../../support/zookeeper_clients.ts";

const server = await sharedServer();

Deno.test(
  "a frozen server is detected, and the session survives",
  shared,
  async () => {
    await using zk = await open(server.address, { sessionTimeoutMs: 3000, closeTimeoutMs: 1000 });
    const { id } = zk.credentials;
    await zk.create("/frozen", bytes("x"), { mode: "ephemeral" });
    const frozenAt = performance.now();
    server.freeze();
    await reached(zk, "suspended");
    const noticedMs = performance.now() - frozenAt;
    server.resume();
    // The last response may be one ping interval older than the freeze.
    assert.ok(noticedMs > 900, `${noticedMs} ms`);
    await reached(zk, "connected");
    assert.equal(zk.credentials.id, id);
    assert.equal((await zk.exists("/frozen", { signal: testTimeout() }))?.ephemeralOwner, id);
  },
);

Deno.test(
  "a session survives a restart of its server, with its nodes and watches",
  shared,
  async () => {
    await using zk = await open(server.address, { sessionTimeoutMs: 10_000 });
    const { id } = zk.credentials;
    const states = traceStates(zk);
    await zk.create("/kept", bytes("x"), { mode: "ephemeral" });
    const changed = Promise.withResolvers<unknown>();
    await zk.getData("/kept", { watch: changed.resolve });
    await server.kill();
    await reached(zk, "suspended");
    const reading = retryOnConnectionLoss(() => zk.getData("/kept", { signal: testTimeout() }), {
      signal: testTimeout(),
    });
    await server.restart();
    const { data, stat } = await reading;
    assert.equal(stat.ephemeralOwner, id);
    assert.deepEqual(data, bytes("x"));
    assert.deepEqual(states, ["connected", "suspended", "connected"]);
    await zk.setData("/kept", bytes("y"));
    assert.deepEqual(await changed.promise, { kind: "dataChanged", path: "/kept" });
  },
);

Deno.test("connect() rejects when its signal aborts and no server answers", shared, async () => {
  await server.stop();
  const signal = AbortSignal.timeout(300);
  await assert.rejects(connect(server.address, { signal }), { name: "TimeoutError" });
  await server.restart();
});

Deno.test("a write in progress when the server dies has an unknown outcome", shared, async () => {
  await using zk = await open(server.address, { sessionTimeoutMs: 10_000 });
  await zk.create("/unknown", bytes("0"));
  server.freeze();
  const write = assert.rejects(
    zk.setData("/unknown", bytes("1")),
    (error) => isZkError(error, "ConnectionLoss"),
  );
  await server.kill();
  await write;
  await server.restart();
  const { data } = await zk.getData("/unknown", { signal: testTimeout() });
  assert.ok(["0", "1"].includes(new TextDecoder().decode(data)));
});
