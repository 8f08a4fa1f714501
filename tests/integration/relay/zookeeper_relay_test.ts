import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createLogger } from "../../../src/base/log/logger.ts";
import { descriptorOf, resetConnection } from "../../../src/net/tcp_reset.ts";
import { monotonicNow } from "../../../src/base/clock.ts";
import { RelayLease } from "../../../src/zookeeper/relay/relay_lease.ts";
import { ZooKeeperRelay } from "../../../src/zookeeper/relay/zookeeper_relay.ts";
import { connect, parseConnectString, type ZooKeeper } from "../../../src/zookeeper/mod.ts";
import { operations } from "../../../src/zookeeper/wire/operations.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { fourLetterWord } from "../../support/four_letter_word.ts";
import { freePort } from "../../support/ports.ts";
import { connectFrame, RawZooKeeper, request as frame } from "../../support/raw_zookeeper.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const SESSION = { sessionTimeoutMs: 10_000 };

/** A relay, and the log of its warnings. */
function openRelay(quorum: string, port = 0) {
  const lines: string[] = [];
  const logger = createLogger("relay", { write: (line) => lines.push(line) });
  const relay = new ZooKeeperRelay({ ensemble: parseConnectString(quorum), port, logger });
  return Object.assign(relay, { lines });
}

function open(address: string, credentials?: ZooKeeper["credentials"]): Promise<ZooKeeper> {
  return connect(address, { ...SESSION, credentials, signal: testTimeout() });
}

const EVERYONE = { permissions: 31, id: { scheme: "world", id: "anyone" } };
const EPHEMERAL = 1;

const forever = () => ({ timeoutMs: 100_000, signal: new AbortController().signal });

Deno.test("a relay closes exactly the sessions that a dead program left open", async () => {
  await using server = await EmbeddedServer.start();
  await using relay = openRelay(server.address);
  await using observer = await open(server.address);
  const clients = [];
  for (const name of ["a", "b", "c"]) {
    const zk = await open(relay.connectString);
    await zk.create(`/${name}`, new Uint8Array(), { mode: "ephemeral" });
    clients.push(zk);
  }
  await clients[0]!.close();
  await until(() => relay.sessions.length, (count) => count === 2);
  assert.equal(await relay.closeSessions(forever()), 2);
  assert.deepEqual((await observer.getChildren("/")).children, ["zookeeper"]);
  assert.deepEqual(relay.sessions, []);
  assert.equal(observer.state.kind, "connected");
  for (const zk of clients) await zk.close({ limitMs: 0 });
});

Deno.test("a relay recognizes resumed and expired sessions", async () => {
  await using server = await EmbeddedServer.start();
  await using relay = openRelay(server.address);
  const first = await open(relay.connectString);
  await using heir = await open(relay.connectString, first.credentials);
  assert.equal(relay.sessions.length, 1);
  await first.close({ limitMs: 0 });
  const { credentials } = heir;
  server.expire(credentials.id);
  await assert.rejects(open(relay.connectString, credentials));
  assert.deepEqual(relay.sessions, []);
});

Deno.test("a relay survives clients that disappear during the handshake", async () => {
  await using server = await EmbeddedServer.start();
  await using relay = openRelay(server.address);
  const port = Number(relay.connectString.split(":")[1]);
  for (let round = 0; round < 20; round++) {
    const client = await RawZooKeeper.connect(port);
    if (round % 3 === 0) await client.send(new Uint8Array([0, 0, 0, 45, 0, 0]));
    if (round % 3 === 1) await client.greet({ timeoutMs: 10_000 });
    client[Symbol.dispose]();
  }
  const zk = await open(relay.connectString);
  assert.equal(zk.state.kind, "connected");
  await relay.closeSessions(forever());
  assert.deepEqual(relay.sessions, []);
  await zk.close({ limitMs: 0 });
});

Deno.test("a relay closes a session that the server opens after the death of the program", async () => {
  await using server = await EmbeddedServer.start();
  await using proxy = TcpProxy.start({ target: server.address });
  await using relay = openRelay(proxy.address);
  await using observer = await open(server.address);
  await proxy.setMode("hold-replies");
  const program = await RawZooKeeper.connect(Number(relay.connectString.split(":")[1]));
  // Like Apache's client, it does not wait for the session before it sends requests.
  const { create } = operations;
  const node = { path: "/one", data: new Uint8Array(), acl: [EVERYONE], flags: EPHEMERAL };
  const request = frame(1, create.code, (writer) => create.request.write(writer, node));
  await program.send(connectFrame(), request);
  await until(() => observer.exists("/one"), (stat) => stat !== undefined);
  program[Symbol.dispose]();
  const closing = relay.closeSessions(forever());
  await proxy.setMode("pass");
  assert.equal(await closing, 1);
  assert.equal(await observer.exists("/one"), undefined);
});

Deno.test("a relay has one address per server, and uses another server if one is down", async () => {
  await using one = await EmbeddedServer.start();
  await using two = await EmbeddedServer.start();
  const down = freePort();
  await using relay = openRelay(`127.0.0.1:${down},${one.address},${two.address}/chroot`);
  const port = relay.connectString.split(/[:,/]/)[1];
  const addresses = [1, 2, 3].map((number) => `127.0.0.${number}:${port}`);
  assert.equal(relay.connectString, `${addresses.join(",")}/chroot`);
  for (const [index, server] of [one, two].entries()) {
    await using zk = await open(addresses[index + 1]!);
    await zk.create("/mark", new Uint8Array());
    await using direct = await open(server.address);
    assert.ok(await direct.exists("/mark"), `server ${index + 2}`);
  }
  await using zk = await open(addresses[0]!);
  assert.ok(await zk.exists("/mark"));
  assert.match(relay.lines.join(""), /ZooKeeper server is unreachable name=127.0.0.1:/);
});

Deno.test("a relay closes sessions at another server if one does not respond", async () => {
  await using server = await EmbeddedServer.start();
  await using proxy = TcpProxy.start({ target: server.address });
  await using relay = openRelay(`${proxy.address},${server.address}`);
  const zk = await open(relay.connectString);
  await proxy.setMode("drop");
  assert.equal(await relay.closeSessions(forever()), 1);
  await zk.close({ limitMs: 0 });
});

Deno.test("a relay keeps the sessions that it cannot close", async () => {
  const server = await EmbeddedServer.start();
  await using relay = openRelay(server.address);
  const zk = await open(relay.connectString);
  await server[Symbol.asyncDispose]();
  assert.equal(await relay.closeSessions({ ...forever(), timeoutMs: 300 }), 0);
  assert.equal(relay.sessions.length, 1);
  assert.match(relay.lines.join(""), /cannot close a session of the command, it will expire/);
  await zk.close({ limitMs: 0 });
});

Deno.test("a relay passes four-letter words on, also for localhost", async () => {
  await using server = await EmbeddedServer.start();
  await using relay = openRelay(server.address);
  const port = relay.connectString.split(":")[1];
  assert.equal(await fourLetterWord(`127.0.0.1:${port}`, "ruok"), "imok");
  assert.equal(await fourLetterWord(`localhost:${port}`, "ruok"), "imok");
  assert.deepEqual(relay.lines, []);
});

Deno.test("a relay slows a server down if the program does not read", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using relay = openRelay(`127.0.0.1:${listener.addr.port}`);
  const port = Number(relay.connectString.split(":")[1]);
  using client = await Deno.connect({ hostname: "127.0.0.1", port });
  using server = await listener.accept();
  const chunk = new Uint8Array(1024 * 1024);
  let sent = 0;
  let isStalled = false;
  const sending = (async () => {
    while (sent < 100 * chunk.length) sent += await server.write(chunk);
  })();
  await until(() => {
    const before = sent;
    return new Promise<boolean>((resolve) => setTimeout(() => resolve(sent === before), 200));
  }, (stalled) => isStalled = stalled);
  assert.ok(isStalled && sent < 50 * chunk.length, `${sent} bytes were sent`);
  let received = 0;
  const buffer = new Uint8Array(64 * 1024);
  const receiving = (async () => {
    while (received < 100 * chunk.length) received += await client.read(buffer) ?? Infinity;
  })();
  await Promise.all([sending, receiving]);
});

Deno.test("a relay reports that its port is in use", () => {
  using listener = Deno.listen({ hostname: "127.0.0.2", port: 0 });
  const { port } = listener.addr;
  assert.throws(
    () => openRelay("a:1,b:1", port),
    new RegExp(`Cannot listen on loopback port ${port} for ZooKeeper connections`),
  );
});

Deno.test("a relay passes on half-close and resets", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using relay = openRelay(`127.0.0.1:${listener.addr.port}`);
  const port = Number(relay.connectString.split(":")[1]);
  const buffer = new Uint8Array(10);
  for (const end of ["half-close", "client", "server"]) {
    using client = await Deno.connect({ hostname: "127.0.0.1", port });
    using server = await listener.accept();
    await client.write(new TextEncoder().encode("ruok"));
    await server.read(buffer);
    if (end === "half-close") {
      await client.closeWrite();
      assert.equal(await server.read(buffer), null);
      await server.write(new Uint8Array(4));
      assert.equal(await client.read(buffer), 4);
    } else {
      const [from, to] = end === "client" ? [client, server] : [server, client];
      resetConnection(from);
      await assert.rejects(to.read(buffer), Deno.errors.ConnectionReset, end);
    }
  }
});

Deno.test("a relay connects its program only within a term of the lease", async (test) => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using lease = new RelayLease();
  await using relay = new ZooKeeperRelay({
    ensemble: parseConnectString(`127.0.0.1:${listener.addr.port}`),
    port: 0,
    logger: createLogger("relay", { level: "off" }),
    lease,
    silenceLimitMs: 1,
  });
  const address = { hostname: "127.0.0.1", port: Number(relay.connectString.split(":")[1]) };
  const buffer = new Uint8Array(10);
  const isCutBy = async (end: (client: Deno.Conn) => unknown) => {
    lease.renew(Infinity);
    using client = await Deno.connect(address);
    using server = await listener.accept();
    await client.write(new Uint8Array(1));
    assert.equal(await server.read(buffer), 1);
    await end(client);
    for (const side of [server, client]) {
      await assert.rejects(side.read(buffer), Deno.errors.ConnectionReset);
    }
  };
  await test.step("it refuses connections without a lease", async () => {
    using client = await Deno.connect(address);
    assert.equal(await client.read(buffer), null);
  });
  await test.step("it resets both sides at the deadline", () =>
    isCutBy(() => lease.renew(monotonicNow() + 50)));
  await test.step("also if a renewal is read after a freeze, before the timer fires", () =>
    isCutBy(() => {
      const deadline = monotonicNow() + 5;
      lease.renew(deadline);
      while (monotonicNow() < deadline);
      lease.renew(Infinity);
    }));
  await test.step("a server that sends nothing is not silent while its kernel answers", () =>
    isCutBy(async (client) => {
      await sleep(3000);
      assert.ok(descriptorOf(client as Deno.TcpConn) !== undefined);
      lease.renew(0);
    }));
});

Deno.test("a relay with a silence limit passes a connection to the next server if one is down", async () => {
  await using server = await EmbeddedServer.start();
  await using relay = new ZooKeeperRelay({
    ensemble: parseConnectString(`127.0.0.1:${freePort()},${server.address}`),
    port: 0,
    logger: createLogger("relay", { level: "off" }),
    silenceLimitMs: 8000,
  });
  using client = await Deno.connect({ port: Number(relay.connectString.split(":").at(-1)) });
  await client.write(new TextEncoder().encode("ruok"));
  assert.equal(await client.read(new Uint8Array(4)), 4);
});

Deno.test("a relay tries the next address of a name if a server accepts, but grants no session", async () => {
  await using server = await EmbeddedServer.start();
  using withoutQuorum = Deno.listen({ hostname: "127.0.0.2", port: server.port });
  await using relay = new ZooKeeperRelay({
    ensemble: parseConnectString(`localhost:${server.port}`),
    port: 0,
    logger: createLogger("relay", { level: "off" }),
    resolve: () => Promise.resolve(["127.0.0.2", "127.0.0.1"]),
  });
  const opening = open(relay.connectString);
  const refused = await withoutQuorum.accept();
  await refused.read(new Uint8Array(100));
  refused.close();
  await using zk = await opening;
  assert.equal(zk.state.kind, "connected");
});
