import assert from "node:assert/strict";
import { call } from "../../../../src/api/client/call.ts";
import { HttpServer } from "../../../../src/net/http/server/server.ts";
import { answering, FOREVER, HEAD_END } from "../../../support/http/exchanges.ts";
import { localServer } from "../../../support/http/local_server.ts";
import { RawServer } from "../../../support/raw_server.ts";

const signal = new AbortController().signal;

function serve(answer: (request: Request) => Response | Promise<Response>): HttpServer {
  return localServer({ hostname: undefined, answer });
}

Deno.test("call() sends JSON and returns status and JSON", async () => {
  await using server = serve(async (request) =>
    Response.json(
      { method: request.method, url: request.url, body: await request.json() },
      { status: 201 },
    )
  );
  for (const host of ["127.0.0.1", "[::1]"]) {
    const url = `http://${host}:${server.port}/a/b?c=d`;
    const answer = await call(url, { method: "POST", body: { a: "ü" }, signal });
    assert.deepEqual(answer, { status: 201, body: { method: "POST", url, body: { a: "ü" } } });
  }
});

Deno.test("call() returns no body if the answer is not JSON", async () => {
  await using server = serve(() => new Response("<html>", { status: 502 }));
  const url = `http://127.0.0.1:${server.port}/`;
  assert.deepEqual(await call(url, { method: "GET", signal }), { status: 502, body: undefined });
});

Deno.test("call() rejects when its signal aborts while it waits", async () => {
  const arrived = Promise.withResolvers<void>();
  await using server = RawServer.start(async (visit) => {
    await visit.readUntil(HEAD_END);
    arrived.resolve();
    await visit.count(FOREVER);
  });
  const abort = new AbortController();
  const url = `http://127.0.0.1:${server.port}/`;
  const calling = call(url, { method: "GET", signal: abort.signal });
  await arrived.promise;
  abort.abort(new Error("enough"));
  await assert.rejects(calling, { message: "enough" });
});

Deno.test("call() closes the connection when its signal aborts during the connect", async () => {
  const received = Promise.withResolvers<number>();
  await using server = RawServer.start(async (visit) => received.resolve(await visit.count(1)));
  const abort = new AbortController();
  const connect = Deno.connect;
  using _ = {
    [Symbol.dispose]: () => {
      Deno.connect = connect;
    },
  };
  Deno.connect = (async (options: Deno.ConnectOptions) => {
    const connection = await connect(options);
    abort.abort(new Error("enough"));
    return connection;
  }) as typeof Deno.connect;
  const url = `http://127.0.0.1:${server.port}/`;
  await assert.rejects(call(url, { method: "GET", signal: abort.signal }), { message: "enough" });
  assert.equal(await received.promise, 0);
});

Deno.test("call() rejects immediately with an aborted signal", async () => {
  const aborted = AbortSignal.abort(new Error("enough"));
  await assert.rejects(call("http://127.0.0.1:1/", { method: "GET", signal: aborted }), {
    message: "enough",
  });
});

Deno.test("call() rejects an answer longer than the limit", async () => {
  await using server = serve(() => Response.json("x".repeat(2_000_000)));
  const ask = (maxBytes: number) =>
    call(`http://127.0.0.1:${server.port}/`, { method: "GET", maxBytes, signal });
  assert.equal((await ask(3_000_000)).status, 200);
  await assert.rejects(ask(1000), /longer than 1000 bytes/);
});

Deno.test("call() rejects an endless answer", async () => {
  await using server = RawServer.start(async (visit) => {
    await visit.say("HTTP/1.1 200 OK\r\n\r\n");
    while (true) await visit.say(new Uint8Array(64 * 1024));
  });
  const url = `http://127.0.0.1:${server.port}/`;
  await assert.rejects(call(url, { method: "GET", signal }), /longer than 1048576 bytes/);
});

Deno.test("call() rejects an answer that is not HTTP", async () => {
  const answers = [
    "",
    "SSH-2.0-OpenSSH\r\n",
    "HTTP/1.1 20\r\n\r\n",
    "HTTP/1.1 200 OK\r\n",
  ];
  for (const text of answers) {
    await using server = RawServer.start(answering(text));
    const url = `http://127.0.0.1:${server.port}/`;
    await assert.rejects(call(url, { method: "GET", signal }), { name: "ProtocolError" }, text);
  }
});
