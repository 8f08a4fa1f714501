import assert from "node:assert/strict";
import { clientAddress } from "../../../../../src/net/http/server/server.ts";
import { recordedLog } from "../../../../support/recorded_log.ts";
import { exchange, localServer, send } from "../../../../support/http/local_server.ts";

Deno.test("HttpServer serves requests as soon as it is created", async () => {
  await using server = localServer();
  const answer = await exchange(server, "GET / HTTP/1.0\r\n\r\n");
  assert.match(answer, /^HTTP\/1\.0 200 OK\r\n[^]*\r\n\r\nhello$/);
});

Deno.test("HttpServer answers HEAD without the body", async () => {
  await using server = localServer();
  const answer = await exchange(server, "HEAD / HTTP/1.0\r\n\r\n");
  assert.match(answer, /content-length: 5[^]*\r\n\r\n$/);
});

Deno.test("HttpServer listens on IPv4 and IPv6 by default", async () => {
  await using server = localServer({ hostname: undefined });
  for (const hostname of ["127.0.0.1", "::1"]) {
    assert.match(await exchange(server, "GET / HTTP/1.0\r\n\r\n", hostname), /hello$/);
  }
});

Deno.test("clientAddress() returns the address of the client, also of IPv4 clients of an IPv6 socket", async () => {
  const answer = (request: Request) => new Response(clientAddress(request));
  await using server = localServer({ hostname: undefined, answer });
  for (const hostname of ["127.0.0.1", "::1"]) {
    const text = await exchange(server, "GET / HTTP/1.0\r\n\r\n", hostname);
    assert.equal(text.split("\r\n\r\n")[1], hostname);
  }
  assert.equal(clientAddress(new Request("http://a/")), undefined);
});

Deno.test("HttpServer throws AddrInUse for a port in use", async () => {
  for (const hostname of [undefined, "127.0.0.1", "::1"]) {
    await using server = localServer({ hostname: undefined });
    assert.throws(() => localServer({ hostname, port: server.port }), Deno.errors.AddrInUse);
  }
});

Deno.test("HttpServer answers 500 and logs when a handler throws", async () => {
  const { logger, lines } = recordedLog();
  await using server = localServer({
    answer: () => {
      throw new TypeError("a defect");
    },
    logger,
  });
  const answer = await exchange(server, "GET / HTTP/1.0\r\n\r\n");
  assert.match(answer, /^HTTP\/1\.0 500 [^]*see the log of this node/);
  assert.doesNotMatch(answer, /a defect/);
  assert.match(lines.join(""), /request failed.*a defect/);
});

Deno.test("HttpServer frees the port when it is disposed", async () => {
  const first = localServer();
  await first[Symbol.asyncDispose]();
  await first[Symbol.asyncDispose]();
  await using second = localServer({ port: first.port });
  assert.equal(second.port, first.port);
});

Deno.test("HttpServer survives invalid requests", async () => {
  await using server = localServer();
  assert.match(await exchange(server, "\x16\x03\x01garbage\r\n\r\n"), /^HTTP\/1\.1 400 /);
  assert.match(await exchange(server, "GET / HTTP/1.0\r\n\r\n"), /hello$/);
});

Deno.test("HttpServer does not wait forever for a handler", async () => {
  const entered = Promise.withResolvers<void>();
  const finish = Promise.withResolvers<Response>();
  const server = localServer({
    answer: () => {
      entered.resolve();
      return finish.promise;
    },
    closeTimeoutMs: 10,
  });
  using _ = await send(server, "GET / HTTP/1.1\r\nhost: a\r\n\r\n");
  await entered.promise;
  await server[Symbol.asyncDispose]();
  finish.resolve(new Response("late"));
});
