import assert from "node:assert/strict";
import {
  clientAddress,
  HttpServer,
  type HttpServerOptions,
} from "../../../../../src/net/http/server/server.ts";
import { createLogger } from "../../../../../src/base/log/logger.ts";
import { libc } from "../../../../../src/os/libc.ts";
import { sanitized } from "../../../../support/sanitized.ts";

// The first reset of a connection would load it, which Deno 2.6 reports as a leak of that test.
libc();

const logger = createLogger("test", { write: () => {} });

function start(options: Partial<HttpServerOptions> = {}): HttpServer {
  return new HttpServer({
    hostname: "127.0.0.1",
    port: 0,
    answer: () => new Response("hello"),
    logger,
    ...options,
  });
}

/** Sends raw bytes, and returns the response. */
async function exchange(port: number, text: string, hostname = "127.0.0.1"): Promise<string> {
  using connection = await Deno.connect({ hostname, port });
  await connection.write(new TextEncoder().encode(text));
  return await new Response(connection.readable).text();
}

sanitized.test("HttpServer serves requests as soon as it is created", async () => {
  await using server = start();
  const answer = await exchange(server.port, "GET / HTTP/1.0\r\n\r\n");
  assert.match(answer, /^HTTP\/1\.0 200 OK\r\n[^]*\r\n\r\nhello$/);
});

sanitized.test("HttpServer answers HEAD without the body", async () => {
  await using server = start();
  const answer = await exchange(server.port, "HEAD / HTTP/1.0\r\n\r\n");
  assert.match(answer, /content-length: 5[^]*\r\n\r\n$/);
});

sanitized.test("HttpServer listens on IPv4 and IPv6 by default", async () => {
  await using server = start({ hostname: undefined });
  for (const hostname of ["127.0.0.1", "::1"]) {
    assert.match(await exchange(server.port, "GET / HTTP/1.0\r\n\r\n", hostname), /hello$/);
  }
});

sanitized.test("clientAddress() returns the address of the client, also of IPv4 clients of an IPv6 socket", async () => {
  const answer = (request: Request) => new Response(clientAddress(request));
  await using server = start({ hostname: undefined, answer });
  for (const hostname of ["127.0.0.1", "::1"]) {
    const text = await exchange(server.port, "GET / HTTP/1.0\r\n\r\n", hostname);
    assert.equal(text.split("\r\n\r\n")[1], hostname);
  }
  assert.equal(clientAddress(new Request("http://a/")), undefined);
});

sanitized.test("HttpServer throws AddrInUse for a port in use", async () => {
  for (const hostname of [undefined, "127.0.0.1", "::1"]) {
    await using server = start({ hostname: undefined });
    assert.throws(() => start({ hostname, port: server.port }), Deno.errors.AddrInUse);
  }
});

sanitized.test("HttpServer answers 500 and logs when a handler throws", async () => {
  const lines: string[] = [];
  await using server = start({
    answer: () => {
      throw new TypeError("a defect");
    },
    logger: createLogger("test", { write: (line) => void lines.push(line) }),
  });
  const answer = await exchange(server.port, "GET / HTTP/1.0\r\n\r\n");
  assert.match(answer, /^HTTP\/1\.0 500 [^]*see the log of this node/);
  assert.doesNotMatch(answer, /a defect/);
  assert.match(lines.join(""), /request failed.*a defect/);
});

sanitized.test("HttpServer frees the port when it is disposed", async () => {
  const first = start();
  await first[Symbol.asyncDispose]();
  await first[Symbol.asyncDispose]();
  await using second = start({ port: first.port });
  assert.equal(second.port, first.port);
});

sanitized.test("HttpServer survives invalid requests", async () => {
  await using server = start();
  assert.match(await exchange(server.port, "\x16\x03\x01garbage\r\n\r\n"), /^HTTP\/1\.1 400 /);
  assert.match(await exchange(server.port, "GET / HTTP/1.0\r\n\r\n"), /hello$/);
});

Deno.test("HttpServer does not wait forever for a handler", async () => {
  const entered = Promise.withResolvers<void>();
  const finish = Promise.withResolvers<Response>();
  const server = start({
    answer: () => {
      entered.resolve();
      return finish.promise;
    },
    closeTimeoutMs: 10,
  });
  using connection = await Deno.connect({ port: server.port });
  await connection.write(new TextEncoder().encode("GET / HTTP/1.1\r\nhost: a\r\n\r\n"));
  await entered.promise;
  await server[Symbol.asyncDispose]();
  finish.resolve(new Response("late"));
});
