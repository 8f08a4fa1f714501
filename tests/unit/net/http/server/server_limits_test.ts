import assert from "node:assert/strict";
import { RequestError } from "../../../../../src/net/http/server/responses.ts";
import { HttpServer, type HttpServerOptions } from "../../../../../src/net/http/server/server.ts";
import { ConnectionTable } from "../../../../../src/net/http/server/connection_table.ts";
import {
  MAX_HEAD_BYTES,
  RequestReader,
} from "../../../../../src/net/http/server/request_reader.ts";
import { sharedAnswer } from "../../../../../src/net/http/server/shared_answer.ts";
import { descriptorOf, resetConnection } from "../../../../../src/net/tcp_reset.ts";
import { until } from "../../../../support/until.ts";
import { randomSource } from "../../../../support/random_source.ts";
import { exchange, localServer, send } from "../../../../support/http/local_server.ts";

const encode = (text: string) => new TextEncoder().encode(text);
const LAST = "GET /last HTTP/1.1\r\nconnection: close\r\n\r\n";

function start(options: Partial<HttpServerOptions> = {}): HttpServer {
  return localServer({
    answer: async (request) =>
      new Response(`<${request.url.slice("http://localhost".length)} ${await request.text()}>`),
    ...options,
  });
}

Deno.test("HttpServer answers pipelined requests in order, and none after a chunked body", async () => {
  await using server = start();
  const answers = await exchange(
    server,
    "PUT /a/../ü HTTP/1.1\r\nContent-Length: 3\r\ncookie: €\r\n\r\none\r\n" +
      "GET http://proxy/b?c HTTP/1.1\n\n" +
      `PUT /d HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;x\r\nt\r\n2\r\nwo\r\n0\r\n\r\n${LAST}`,
  );
  assert.deepEqual(answers.match(/<.*?>/g), ["</a/../ü one>", "</b?c >", "</d two>"]);
});

Deno.test("HttpServer rejects ambiguous and oversized requests, and reads nothing after them", async () => {
  await using server = start();
  const cases: [headers: string, status: number][] = [
    ["content-length: 0\r\ncontent-length: 5", 400],
    ["content-length: +0", 400],
    ["content-length: 0\r\ntransfer-encoding: chunked", 400],
    ["transfer-encoding : chunked", 400],
    ["transfer-encoding: gzip, chunked", 501],
    ["a: b\r\n folded", 400],
    ["a: b\rc: d", 400],
    [`a: ${"b".repeat(MAX_HEAD_BYTES)}`, 431],
    [Array(129).fill("a: b").join("\r\n"), 431],
  ];
  for (const [headers, status] of cases) {
    const answers = await exchange(server, `PUT / HTTP/1.1\r\n${headers}\r\n\r\n${LAST}`);
    assert.deepEqual(answers.match(/HTTP\/1.1 \d+/g), [`HTTP/1.1 ${status}`], headers.slice(0, 60));
  }
  assert.match(await exchange(server, `GET /${"a".repeat(MAX_HEAD_BYTES)}`), /^HTTP\/1.1 414 /);
});

Deno.test("HttpServer asks for a body only if it is read, and does not take an unread one for a request", async () => {
  const request = (body: string) =>
    `PUT / HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: ${body.length}\r\n\r\n${body}${LAST}`;
  await using reading = start();
  assert.match(await exchange(reading, request("x")), /^HTTP\/1.1 100 [^]*<\/ x>[^]*<\/last >/);
  await using refusing = start({ answer: () => new Response("no", { status: 403 }) });
  const answers = await exchange(refusing, request(LAST.repeat(10_000)));
  assert.deepEqual(answers.match(/HTTP\/1.1 \d+/g), ["HTTP/1.1 403"]);
});

Deno.test("HttpServer closes silent, slow and idle connections", async () => {
  await using server = start({ timeouts: { headMs: 200 } });
  assert.equal(await exchange(server, ""), "");
  using slow = await send(server, "GET / HTTP/1.1\r\n\r\nGET /");
  await until(() => slow.write(encode("a")).then(() => false, () => true), Boolean);
  await using idle = start({ timeouts: { idleMs: 200 } });
  assert.match(await exchange(idle, "GET / HTTP/1.1\r\n\r\n"), /^HTTP\/1.1 200/);
});

Deno.test("HttpServer cancels the response and frees the socket of a client that does not read", async () => {
  let isCanceled = false;
  const body = new ReadableStream({
    pull: (controller) => controller.enqueue(new Uint8Array(1_000_000)),
    cancel: () => void (isCanceled = true),
  });
  const headers = { "content-type": "text/event-stream" };
  await using server = start({
    timeouts: { idleMs: 200 },
    answer: () => new Response(body, { headers }),
  });
  using client = await send(server, "");
  const served = { localAddr: client.remoteAddr, remoteAddr: client.localAddr };
  await until(() => descriptorOf(served), (fd) => fd !== undefined);
  await client.write(encode(LAST));
  await until(() => isCanceled, Boolean);
  await until(() => descriptorOf(served), (fd) => fd === undefined);
});

/** A server with one stream of events, and a client that has read its head. */
async function openEvents(version: string) {
  const { readable, writable } = new TransformStream<Uint8Array>();
  const headers = { "content-type": "text/event-stream" };
  const server = start({ answer: () => new Response(readable, { headers }) });
  const client = await send(server, `GET / HTTP/${version}\r\n\r\n`);
  const read = async () => {
    const buffer = new Uint8Array(1000);
    return new TextDecoder().decode(buffer.subarray(0, await client.read(buffer) ?? 0));
  };
  await until(read, Boolean);
  // The search for descriptors can pause while other tests of this process have hundreds of connections.
  await until(() => descriptorOf(client), (fd) => fd !== undefined);
  const source = writable.getWriter();
  let isCanceled = false;
  source.closed.catch(() => isCanceled = true);
  return {
    client,
    read,
    source,
    isCanceled: () => isCanceled,
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

Deno.test("HttpServer streams to a client that has finished sending, until it has gone", async () => {
  await using events = await openEvents("1.0");
  await events.client.closeWrite();
  assert.match(await events.read(), /^:\n/);
  await events.source.write(encode("data: 1\n\n"));
  await until(events.read, (text) => text.includes("data: 1"));
  events.client.close();
  await until(events.isCanceled, Boolean);
});

Deno.test("HttpServer cancels the response after a reset", async () => {
  await using events = await openEvents("1.1");
  resetConnection(events.client);
  await until(events.isCanceled, Boolean);
});

Deno.test("HttpServer resets the connection if a response without framing fails", async () => {
  await using events = await openEvents("1.0");
  await events.source.abort(new Error("broken"));
  await assert.rejects(events.read(), Deno.errors.ConnectionReset);
});

Deno.test("ConnectionTable displaces idle connections of the address that has the most", () => {
  const table = new ConnectionTable({ maxConnections: 50, maxConnectionsPerAddress: 40 });
  const from = (address: string, length: number) => Array.from({ length }, () => ({ address }));
  const [few, many] = [from("few", 9), from("many", 40)];
  for (const connection of [...few, ...many]) assert.equal(table.add(connection), undefined);
  table.setIdle(many[0]!, false);
  assert.equal(table.add({ address: "many" }), many[1]);
  assert.equal(table.add({ address: "few" }), undefined);
  assert.equal(table.add({ address: "new" }), many[2]);
  // Slow requests do not make new connections displace each other.
  for (const connection of table.list("idle")) table.setIdle(connection, false);
  assert.equal(table.add({ address: "many" }), many[0]);
  assert.equal(table.add({ address: "many" }), many[3]);
  assert.equal(table.list("all").length, 50);
});

Deno.test("RequestReader gives the same result for damaged heads, however they are split", async () => {
  const { below } = randomSource(20);
  const parse = async (bytes: Uint8Array, size: () => number) => {
    const reader = new RequestReader({
      read(into) {
        const piece = bytes.subarray(0, size());
        into.set(piece);
        bytes = bytes.subarray(piece.length);
        return Promise.resolve(piece.length || null);
      },
    });
    try {
      const head = await reader.readHead();
      return head && { ...head, headers: [...head.headers] };
    } catch (error) {
      assert.ok(error instanceof RequestError, String(error));
      return error.status;
    }
  };
  for (let round = 0; round < 2000; round++) {
    const bytes = encode("PUT /a?b HTTP/1.1\r\nHost: c\r\nContent-Length: 12\r\n\r\n");
    for (let left = below(4); left > 0; left--) bytes[below(bytes.length)] = below(256);
    assert.deepEqual(await parse(bytes, () => 1 + below(9)), await parse(bytes, () => 1000));
  }
});

const CROWD = 100;

/** Sends a request over each of many connections at the same moment, and returns the responses. */
async function askTogether(server: HttpServer): Promise<string[]> {
  const clients = await Promise.all(Array.from({ length: CROWD }, () => send(server, "")));
  return await Promise.all(clients.map(async (client) => {
    await client.write(encode(LAST));
    return await new Response(client.readable).text();
  }));
}

function blockThread(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

Deno.test("HttpServer lets urgent paths and other sockets overtake waiting requests", async () => {
  let answered = 0;
  let isSlow = true;
  await using server = start({
    urgentPaths: ["/live"],
    answer: () => {
      if (isSlow) blockThread(10);
      return new Response(`${answered++}`);
    },
  });
  const crowd = askTogether(server);
  await until(() => answered, Boolean);
  // The socket of this client stands for that of ZooKeeper.
  await exchange(server, "GET /live?a HTTP/1.0\r\n\r\n");
  const earlier = answered;
  isSlow = false;
  await crowd;
  assert.ok(earlier < CROWD / 2, `${earlier} requests came first`);
});

Deno.test("sharedAnswer() creates one response for all that wait for it, and a new one for a later request", async () => {
  let [arrived, created] = [0, 0];
  const shared = sharedAnswer(async () => {
    await until(() => arrived >= CROWD, Boolean);
    return new Response(`<${++created}>`, { status: 503, headers: { a: "b" } });
  });
  await using server = start({
    answer: (request) => {
      arrived++;
      return shared(request);
    },
  });
  for (const text of await askTogether(server)) assert.match(text, / 503 [^]*a: b[^]*<1>$/);
  assert.match(await exchange(server, LAST), /<2>$/);
});

Deno.test("sharedAnswer() shares a response with requests that wait for their turn", async () => {
  let created = 0;
  await using server = start({
    answer: sharedAnswer(() => {
      blockThread(10);
      return new Response(`${created++}`);
    }),
  });
  await askTogether(server);
  assert.ok(created < CROWD / 2, `${created} responses`);
});
