import assert from "node:assert/strict";
import { ClientSocket, type FrameHandler } from "../../../src/zookeeper/server/client_socket.ts";
import { CommitBarrier } from "../../../src/zookeeper/server/commit_barrier.ts";
import { until } from "../../support/until.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

/** A ClientSocket and its client. */
async function opened(options: { maxOutstanding?: number } = {}) {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr as Deno.NetAddr;
  const [client, socket] = await Promise.all([
    Deno.connect({ hostname: "127.0.0.1", port }),
    listener.accept(),
  ]);
  const { maxOutstanding = 10 } = options;
  const commitBarrier = new CommitBarrier({
    durableZxid: 0n,
    maxOutstanding,
    isLogBehind: () => false,
  });
  const peer = { host: "127.0.0.1", port: 1 };
  const clientSocket = new ClientSocket({ socket, peer, maxFrameBytes: 1000, commitBarrier });
  return { client, socket: clientSocket, commitBarrier };
}

/** Returns each frame once the transaction `requiredZxid(count)` is durable. */
function echo(socket: ClientSocket, requiredZxid: (count: number) => bigint) {
  const taken: string[] = [];
  const heard: string[] = [];
  const user: FrameHandler = {
    onReceived: () => {
      heard.push(`behind ${taken.length}`);
    },
    handleNext(frames) {
      const frame = frames.next();
      if (frame === undefined) return false;
      taken.push(new TextDecoder().decode(frame));
      socket.push(frame, requiredZxid(taken.length), 0);
      return true;
    },
    onProtocolError: (error) => socket.close(error.message),
    onSent: () => {},
  };
  return { taken, heard, serving: socket.serve(user) };
}

function frames(...texts: string[]): Uint8Array {
  return new Uint8Array(texts.flatMap((text) => [0, 0, 0, text.length, ...bytes(text)]));
}

async function readText(client: Deno.TcpConn, length: number): Promise<string> {
  let text = "";
  const chunk = new Uint8Array(1000);
  while (text.length < length) {
    const count = await client.read(chunk);
    if (count === null) break;
    text += new TextDecoder().decode(chunk.subarray(0, count));
  }
  return text;
}

Deno.test("ClientSocket holds a response and those after it until its transaction is durable", async () => {
  const { client, socket, commitBarrier } = await opened();
  using _ = client;
  const { taken, serving } = echo(socket, (count) => [1n, 0n, 3n][count - 1]!);
  await client.write(frames("write", "ping", "read"));
  await until(() => taken.length, (count) => count === 3);
  assert.equal(commitBarrier.outstanding, 3);
  const nothing = client.read(new Uint8Array(10));
  const isFirst = await Promise.race([nothing.then(() => "sent"), Promise.resolve("waits")]);
  assert.equal(isFirst, "waits");
  commitBarrier.advance(2n);
  assert.equal(await nothing, 9);
  assert.equal(commitBarrier.outstanding, 1);
  commitBarrier.advance(3n);
  assert.equal(await readText(client, 4), "read");
  socket.close("the test is over");
  await serving;
});

Deno.test("ClientSocket stops processing requests at the limit of outstanding ones", async () => {
  const { client, socket, commitBarrier } = await opened({ maxOutstanding: 3 });
  using _ = client;
  const { taken, serving } = echo(socket, (count) => BigInt(count));
  await client.write(frames("1", "2", "3", "4", "5", "6"));
  await until(() => taken.length, (count) => count === 4);
  commitBarrier.advance(1n);
  await until(() => taken.length, (count) => count === 5);
  commitBarrier.advance(6n);
  assert.equal(await readText(client, 6), "123456");
  socket.close("the test is over");
  await serving;
  assert.equal(commitBarrier.outstanding, 0);
});

Deno.test("ClientSocket.closeGracefully() sends pending responses before it closes the connection", async () => {
  const { client, socket, commitBarrier } = await opened();
  using _ = client;
  const { taken, serving } = echo(socket, (count) => BigInt(count));
  await client.write(frames("last"));
  await until(() => taken.length, (count) => count === 1);
  socket.closeGracefully();
  await client.write(frames("unheard"));
  commitBarrier.advance(1n);
  assert.equal(await readText(client, 100), "last");
  client.close();
  await serving;
  assert.deepEqual(taken, ["last"]);
});

Deno.test("ClientSocket.close() discards responses whose transaction is not durable", async () => {
  const { client, socket, commitBarrier } = await opened();
  using _ = client;
  const { taken, serving } = echo(socket, () => 1n);
  await client.write(frames("write"));
  await until(() => taken.length, (count) => count === 1);
  socket.close("the log has failed");
  commitBarrier.advance(1n);
  assert.equal(await client.read(new Uint8Array(10)).catch(() => null), null);
  await serving;
  assert.equal(commitBarrier.outstanding, 0);
});

Deno.test("ClientSocket keeps reading from a client whose requests wait for the disk", async () => {
  const { client, socket, commitBarrier } = await opened({ maxOutstanding: 0 });
  using _ = client;
  const { taken, heard, serving } = echo(socket, (count) => BigInt(count));
  await client.write(frames("write", "ping"));
  await until(() => taken.length, (count) => count === 1);
  for (let count = 2; count < 5; count++) {
    await client.write(frames("ping"));
    await until(() => heard.length, (length) => length === count);
  }
  assert.deepEqual(taken, ["write"]);
  assert.equal(heard.at(-1), "behind 1");
  for (let zxid = 1n; zxid <= 5n; zxid++) commitBarrier.advance(zxid);
  await until(() => taken.length, (count) => count === 5);
  commitBarrier.advance(5n);
  assert.equal(await readText(client, 21), "writepingpingpingping");
  client.close();
  await serving;
});

Deno.test("ClientSocket limits how much it reads while requests wait", async () => {
  const { client, socket, commitBarrier } = await opened({ maxOutstanding: 0 });
  const { heard, taken, serving } = echo(socket, (count) => BigInt(count));
  await client.write(frames("write"));
  await until(() => taken.length, (count) => count === 1);
  let sent = 0;
  const ping = frames("ping".repeat(50));
  const sending = (async () => {
    for (;;) sent += await client.write(ping);
  })();
  // The socket buffers hold some megabytes; after that, the client's writes block.
  let before = -1;
  await until(
    () => {
      const isStill = sent === before && heard.length > 1;
      before = sent;
      return isStill;
    },
    (isStill) => isStill,
    { intervalMs: 200 },
  );
  assert.deepEqual(taken, ["write"]);
  assert.ok(heard.length < 1000, `${heard.length} reads`);
  socket.close("the test is over");
  client.close();
  await assert.rejects(sending);
  await serving;
  assert.equal(commitBarrier.outstanding, 0);
});

Deno.test("ClientSocket.close() does not wait for a client that does not read", async () => {
  const { client, socket, commitBarrier } = await opened();
  const { serving } = echo(socket, () => 0n);
  socket.push(new Uint8Array(64 * 1024 * 1024), 0n, 0);
  commitBarrier.flush();
  socket.close("the test is over");
  await serving;
  client.close();
  await socket.released;
});

Deno.test("ClientSocket yields to other clients between the requests of one", async () => {
  const [hog, other] = await Promise.all([opened(), opened()]);
  using _ = hog.client;
  using __ = other.client;
  const order: string[] = [];
  const slowUser = (name: string): FrameHandler => ({
    onReceived: () => {},
    handleNext(frames) {
      if (frames.next() === undefined) return false;
      order.push(name);
      for (const endMs = performance.now() + 2; performance.now() < endMs;);
      return true;
    },
    onProtocolError: () => {},
    onSent: () => {},
  });
  const serving = [hog.socket.serve(slowUser("hog")), other.socket.serve(slowUser("other"))];
  await Promise.all([
    hog.client.write(frames(...Array<string>(100).fill("x"))),
    other.client.write(frames("x")),
  ]);
  await until(() => order.length, (length) => length === 101);
  assert.ok(order.indexOf("other") < 50, `turn ${order.indexOf("other")}`);
  for (const { socket } of [hog, other]) socket.close("the test is over");
  await Promise.all(serving);
});

Deno.test("the timeout for the last response starts when that response can be sent", async () => {
  const { client, socket, commitBarrier } = await opened();
  const { taken, serving } = echo(socket, () => 1n);
  await client.write(frames("last"));
  await until(() => taken.length, (count) => count === 1);
  socket.closeGracefully();
  const since = () => socket.state.kind === "closing" ? socket.state.sinceMs : NaN;
  const endedMs = since();
  await until(() => performance.now(), (nowMs) => nowMs > endedMs + 5);
  assert.equal(since(), endedMs);
  commitBarrier.advance(1n);
  assert.ok(since() > endedMs + 5);
  assert.equal(await readText(client, 4), "last");
  client.close();
  await serving;
});
