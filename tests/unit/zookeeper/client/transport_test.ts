import assert from "node:assert/strict";
import { openTcpSocket, resolveHost } from "../../../../src/zookeeper/client/transport.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { RawServer } from "../../../support/raw_server.ts";
import { until } from "../../../support/until.ts";
import { freePort } from "../../../support/ports.ts";

function open(port: number, signal = testTimeout()) {
  return openTcpSocket({ hostname: "127.0.0.1", port }, { serverName: "zk", signal });
}

Deno.test("resolveHost() returns an IP address unchanged", async () => {
  assert.deepEqual(await resolveHost("127.0.0.1"), ["127.0.0.1"]);
  assert.deepEqual(await resolveHost("::1"), ["::1"]);
});

Deno.test("resolveHost() returns every address of a host name", async () => {
  const addresses = await resolveHost("localhost");
  assert.ok(addresses.includes("127.0.0.1") || addresses.includes("::1"), `${addresses}`);
});

Deno.test("openTcpSocket() reads, writes and closes", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [socket, peer] = await Promise.all([
    open(listener.addr.port),
    listener.accept(),
  ]);
  assert.equal(await socket.write(new Uint8Array([1, 2])), 2);
  const bytes = new Uint8Array(8);
  assert.equal(await peer.read(bytes), 2);
  const reading = assert.rejects(socket.read(bytes));
  socket.close();
  await reading;
  assert.equal(await peer.read(bytes), null);
  peer.close();
});

Deno.test("openTcpSocket() rejects if the port is closed", async () => {
  await assert.rejects(open(freePort()), Deno.errors.ConnectionRefused);
});

Deno.test("openTcpSocket() closes a socket that opens while its signal aborts", async () => {
  let ended = 0;
  await using server = RawServer.start(async (visit) => {
    await visit.count(1);
    ended++;
  });
  for (let count = 0; count < 20; count++) {
    const controller = new AbortController();
    const timer = setTimeout(() => controller.abort(new Error("too late")), 1);
    const opening = open(server.port, controller.signal);
    // Now both the kernel and the timer are done, but no callback has run.
    blockFor(5);
    await opening.then((socket) => socket.close(), () => {});
    clearTimeout(timer);
  }
  await until(() => ended, (count) => count === 20);
});

function blockFor(milliseconds: number): void {
  const end = performance.now() + milliseconds;
  while (performance.now() < end);
}

Deno.test("openTcpSocket() rejects when its signal aborts during the TCP handshake", async () => {
  // A full queue of unaccepted connections: the kernel then ignores new ones.
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0, tcpBacklog: 1 });
  const { port } = listener.addr;
  const queued = [await open(port), await open(port)];
  const controller = new AbortController();
  const opening = open(port, controller.signal);
  controller.abort(new Error("stop"));
  await assert.rejects(opening, /stop/);
  for (const socket of queued) socket.close();
});
