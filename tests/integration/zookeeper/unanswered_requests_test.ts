import assert from "node:assert/strict";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { failedAttempts, reached } from "../../support/session_trace.ts";
import type { SessionEvent, ZooKeeper } from "../../../src/zookeeper/mod.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { bytes, newRoot, open, shared, sharedServer } from "../../support/zookeeper_clients.ts";

const SESSION_TIMEOUT_MS = 2000;

const server = await sharedServer();

interface Owner extends AsyncDisposable {
  zk: ZooKeeper;
  events: SessionEvent[];
  /** Its ephemeral node. */
  path: string;
}

/** A session behind a proxy with an ephemeral node. */
async function openOwner(proxy: TcpProxy): Promise<Owner> {
  const events: SessionEvent[] = [];
  const path = `${await newRoot(server.address)}/owned`;
  const zk = await open(proxy.address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    closeTimeoutMs: 500,
    onEvent: (event) => events.push(event),
  });
  await zk.create(path, bytes("x"), { mode: "ephemeral", signal: testTimeout() });
  return { zk, events, path, [Symbol.asyncDispose]: () => zk.close() };
}

Deno.test(
  "a session whose requests arrive but are never answered expires after its timeout",
  shared,
  async () => {
    await using proxy = TcpProxy.start({ target: server.address });
    await using observer = await open(server.address);
    await using owner = await openOwner(proxy);
    const { zk, path } = owner;
    await proxy.setMode("hold-replies");
    zk.reconnect(new Error("no answer came"));
    await until(
      () => observer.exists(path, { signal: testTimeout() }),
      (stat) => stat === undefined,
    );
    assert.equal(zk.state.kind, "suspended");
    await proxy.setMode("pass");
    await reached(zk, "expired");
  },
);

Deno.test(
  "a session survives reconnect attempts that a frozen server did not answer",
  shared,
  async () => {
    await using proxy = TcpProxy.start({ target: server.address });
    await using owner = await openOwner(proxy);
    const { zk, events, path } = owner;
    const { id } = zk.credentials;
    server.freeze();
    zk.reconnect(new Error("no answer came"));
    await until(() => failedAttempts(events).length, (count) => count >= 3);
    server.resume();
    await reached(zk, "connected");
    assert.equal(zk.credentials.id, id);
    assert.equal((await zk.exists(path, { signal: testTimeout() }))?.ephemeralOwner, id);
  },
);
