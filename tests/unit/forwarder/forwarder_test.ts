import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { abortable } from "../../../src/base/async/abortable.ts";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import {
  type ForwardOptions,
  forwardToLeader,
  listen,
  listenWhenFree,
} from "../../../src/forwarder/forwarder.ts";
import type { LeaderInformation } from "../../../src/election/leadership.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { resetConnection } from "../../../src/net/tcp_reset.ts";
import { writeAll } from "../../../src/zookeeper/mod.ts";
import { freePort } from "../../support/ports.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const host = "127.0.0.1";
const ANY_PORT = { host, port: 0 };

function startForwarder(options: Partial<ForwardOptions> = {}) {
  const listener = listen(ANY_PORT);
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const stop = new AbortController();
  let log = "";
  const logger = createLogger("test", { write: (line) => log += line });
  const running = forwardToLeader(listener, {
    leader,
    logger,
    holdTimeoutMs: TEST_TIMEOUT_MS,
    ...options,
  }, stop.signal);
  return {
    leader,
    port: listener.addr.port,
    connect: () => Deno.connect({ hostname: host, port: listener.addr.port }),
    logs: (text: string) => until(() => log, (log) => log.includes(text)),
    async stop() {
      stop.abort();
      await running;
    },
    async [Symbol.asyncDispose]() {
      await this.stop();
      listener.close();
    },
  };
}

function leaderAt(port: number): LeaderInformation {
  const details = {
    host,
    webuiPort: 1,
    rpcPort: 1,
    epoch: 1n,
    version: "",
    serviceAddress: `${host}:${port}`,
  };
  return { address: "", leaderSessionId: crypto.randomUUID(), details };
}

/** Sends bytes and the end of the stream, and checks that both arrive. */
async function assertConnected(from: Deno.TcpConn, to: Deno.TcpConn, length = 10): Promise<void> {
  const sent = randomBytes(length);
  const sending = writeAll(from, sent).then(() => from.closeWrite());
  const received = new Uint8Array(length + 1);
  let size = 0;
  for (let count; (count = await to.read(received.subarray(size))) !== null;) size += count;
  await sending;
  assert.ok(sent.equals(received.subarray(0, size)));
}

async function assertReset(connection: Deno.TcpConn): Promise<void> {
  await assert.rejects(connection.read(new Uint8Array(1)), Deno.errors.ConnectionReset);
}

async function assertClosed(connection: Deno.TcpConn): Promise<void> {
  assert.equal(await connection.read(new Uint8Array(1)), null);
}

Deno.test("forwardToLeader() passes on a large reply after the client has finished sending", async () => {
  await using forwarder = startForwarder();
  using service = listen(ANY_PORT);
  forwarder.leader.set(leaderAt(service.addr.port));
  using client = await forwarder.connect();
  using served = await service.accept();
  await assertConnected(client, served);
  await assertConnected(served, client, 8_000_000);
});

Deno.test("forwardToLeader() passes on a reset of either side after the bytes before it", async () => {
  await using forwarder = startForwarder();
  using service = listen(ANY_PORT);
  forwarder.leader.set(leaderAt(service.addr.port));
  for (const isByService of [true, false]) {
    using client = await forwarder.connect();
    using served = await service.accept();
    await client.write(new Uint8Array(1));
    await served.read(new Uint8Array(1));
    const [from, to] = isByService ? [served, client] : [client, served];
    await from.write(new Uint8Array(4));
    resetConnection(from);
    assert.equal(await to.read(new Uint8Array(10)), 4);
    await assertReset(to);
  }
});

Deno.test("resetConnection() aborts only its connection, with IPv4, IPv6 and mapped addresses", async () => {
  using listener = listen({ host: "::", port: 0 });
  for (const hostname of [host, "::1"]) {
    const address = { hostname, port: listener.addr.port };
    using other = await Deno.connect(address);
    using otherServed = await listener.accept();
    using client = await Deno.connect(address);
    using served = await listener.accept();
    resetConnection(served);
    await assertReset(client);
    await assertConnected(other, otherServed);
  }
});

Deno.test("forwardToLeader() resets the connections of a former leader, and holds new ones until the next accepts", async () => {
  await using forwarder = startForwarder();
  using former = listen(ANY_PORT);
  forwarder.leader.set(leaderAt(former.addr.port));
  using old = await forwarder.connect();
  using oldServed = await former.accept();
  await assertConnected(old, oldServed);
  forwarder.leader.set(undefined);
  await assertReset(old);

  using held = await forwarder.connect();
  const port = freePort();
  forwarder.leader.set(leaderAt(port));
  await forwarder.logs("cannot connect to the leader's service");
  using next = listen({ host, port });
  using served = await next.accept();
  await assertConnected(held, served);
});

Deno.test("forwardToLeader() closes a connection after the hold timeout", async () => {
  await using forwarder = startForwarder({ holdTimeoutMs: 20 });
  using client = await forwarder.connect();
  await assertReset(client);
  await forwarder.logs("took longer than 20 ms");
});

Deno.test("forwardToLeader() closes connections beyond its limit", async () => {
  await using forwarder = startForwarder({ maxConnections: 1 });
  using _held = await forwarder.connect();
  using surplus = await forwarder.connect();
  await assertClosed(surplus);
  await forwarder.logs("too many connections");
});

Deno.test("forwardToLeader() does not connect to itself endlessly", async () => {
  await using forwarder = startForwarder();
  forwarder.leader.set(leaderAt(forwarder.port));
  using _client = await forwarder.connect();
  await forwarder.logs("listen on another port");
});

Deno.test("listenWhenFree() takes the port when its owner closes it", async () => {
  const address = { host, port: freePort() };
  const owner = listen(address);
  const logger = createLogger("test", { level: "off" });
  const waiting = listenWhenFree(address, { logger, signal: testTimeout() });
  owner.close();
  using listener = await waiting;
  assert.equal(listener.addr.port, address.port);
});

Deno.test("forwardToLeader() closes a connection that it accepts after its end", async () => {
  await using forwarder = startForwarder();
  await forwarder.stop();
  using client = await forwarder.connect();
  await abortable(assertClosed(client), testTimeout());
});
