import assert from "node:assert/strict";
import { currentCredentials } from "../../../../src/net/tls/files.ts";
import { until } from "../../../support/until.ts";
import { SilentServer } from "../../../support/silent_server.ts";
import { freePort, listenAgain } from "../../../support/ports.ts";
import { findForeignListeners } from "../../../../src/supervisor/health/health_checks.ts";
import { describeProbe, probe, type ProbeTarget } from "../../../../src/supervisor/health/probe.ts";
import { RawServer } from "../../../support/raw_server.ts";

const { signal } = new AbortController();
const OPTIONS = { environment: {}, timeoutMs: 10_000, signal };

/** A server that sends these bytes after a request, and keeps the connection open. */
function answering(answer: string | Uint8Array, options: { hostname?: string } = {}) {
  const requests: string[] = [];
  const server = RawServer.start(async (visit) => {
    requests.push(await visit.readOnce());
    await visit.say(answer);
    await visit.count(Infinity);
  }, options);
  return Object.assign(server, { requests });
}

const http = (url: string): ProbeTarget => ({ kind: "http", url });

async function causeOf(target: ProbeTarget, timeoutMs = 10_000): Promise<string> {
  const error = await probe(target, { ...OPTIONS, timeoutMs }).then(
    () => assert.fail("The probe succeeded"),
    (error) => error,
  );
  assert.equal(error.message, `The check of ${describeProbe(target)} failed`);
  return error.cause.message;
}

for (const status of ["200 OK", "204 No Content", "299 Whatever"]) {
  Deno.test(`probe() treats HTTP ${status} as healthy`, async () => {
    await using server = answering(`HTTP/1.1 ${status}\r\n\r\n`);
    await probe(http(`${server.url}ready?deep=1`), OPTIONS);
    assert.match(server.requests[0]!, /^GET \/ready\?deep=1 HTTP\/1\.1\r\n/);
    assert.match(server.requests[0]!, /\r\nconnection: close\r\n/);
  });
}

for (const status of ["301 Moved", "302 Found", "404 Not Found", "500 Oops", "503 Standby"]) {
  Deno.test(`probe() treats HTTP ${status} as unhealthy`, async () => {
    await using server = answering(`HTTP/1.1 ${status}\r\nlocation: /\r\n\r\n`);
    const code = status.slice(0, 3);
    assert.equal(await causeOf(http(server.url.href)), `The response is ${code}`);
  });
}

for (const answer of ["SSH-2.0-OpenSSH\r\n", "HTTP/1.1 abc\r\n", "HTTP/2 200\r\n", "\r\n"]) {
  Deno.test(`probe() rejects ${JSON.stringify(answer)} as HTTP`, async () => {
    await using server = answering(answer);
    assert.equal(await causeOf(http(server.url.href)), "The response is not HTTP");
  });
}

Deno.test("probe() limits how much of an answer it reads", async () => {
  await using server = answering(new Uint8Array(1024 * 1024).fill(65));
  assert.equal(await causeOf(http(server.url.href)), "The response is not HTTP");
});

Deno.test("probe() closes its connection even if the server keeps it open", async () => {
  await using server = answering("HTTP/1.1 200 OK\r\ncontent-length: 1000000\r\n\r\nmore");
  await probe(http(server.url.href), OPTIONS);
  await until(() => server.openCount, (count) => count === 0);
});

Deno.test("probe() fails at its timeout when the server does not answer (T19)", async () => {
  await using server = SilentServer.start();
  assert.equal(await causeOf(http(`http://${server.address}/`), 20), "No answer within 20 ms");
});

Deno.test("probe() rejects when its signal aborts while the server is silent", async () => {
  await using server = SilentServer.start();
  const stop = new AbortController();
  const asking = probe(http(`http://${server.address}/`), { ...OPTIONS, signal: stop.signal });
  await until(() => server.acceptedCount, (count) => count === 1);
  stop.abort(new Error("enough"));
  await assert.rejects(asking, { message: "enough" });
});

Deno.test("probe() rejects immediately if its signal is already aborted", async () => {
  const options = { ...OPTIONS, signal: AbortSignal.abort(new Error("enough")) };
  for (
    const target of [
      http("http://127.0.0.1:1/"),
      { kind: "tcp", host: "127.0.0.1", port: 1 },
      { kind: "command", argv: ["true"] },
    ] satisfies ProbeTarget[]
  ) {
    await assert.rejects(probe(target, options), { message: "enough" });
  }
});

Deno.test("probe() treats an open port as healthy, on IPv4 and IPv6", async () => {
  for (const hostname of ["127.0.0.1", "::1"]) {
    await using server = answering("", { hostname });
    await probe({ kind: "tcp", host: hostname, port: server.port }, OPTIONS);
  }
});

Deno.test("probe() finds a service on any address of its host name", async () => {
  await using server = answering("HTTP/1.1 200 OK\r\n\r\n");
  await probe({ kind: "tcp", host: "localhost", port: server.port }, OPTIONS);
  await probe(http(`http://localhost:${server.port}/`), OPTIONS);
});

Deno.test("probe() supports HTTP with an IPv6 address", async () => {
  await using server = answering("HTTP/1.1 200 OK\r\n\r\n", { hostname: "::1" });
  await probe(http(`http://[::1]:${server.port}/`), OPTIONS);
  assert.match(server.requests[0]!, /\r\nhost: \[::1\]:\d+\r\n/);
});

Deno.test("probe() reports a closed port and an unknown host name", async () => {
  const closed = { kind: "tcp", host: "127.0.0.1", port: freePort() } as const;
  assert.match(await causeOf(closed), /refused/i);
  assert.match(await causeOf({ ...closed, host: "no.such.host.invalid" }), /no\.such\.host/);
});

Deno.test("probe() fails at a server that does not speak TLS", async () => {
  await using server = answering("HTTP/1.1 200 OK\r\n\r\n");
  assert.notEqual(await causeOf(http(`https://127.0.0.1:${server.port}/`)), "");
});

Deno.test("probe() does not wait for TLS longer than its timeout", async () => {
  await using server = SilentServer.start();
  assert.equal(await causeOf(http(`https://${server.address}/`), 20), "No answer within 20 ms");
  // On a busy machine, the probe has given up while the system's certificates were being read.
  await currentCredentials({});
});

Deno.test("describeProbe() returns the target as written in the configuration", () => {
  assert.equal(describeProbe({ kind: "tcp", host: "::1", port: 80 }), "[::1]:80");
  assert.equal(describeProbe({ kind: "tcp", host: "localhost", port: 80 }), "localhost:80");
  assert.equal(describeProbe(http("http://a/b")), "http://a/b");
  assert.equal(
    describeProbe({ kind: "command", argv: ["is-ready", "--quiet"] }),
    "is-ready --quiet",
  );
});

for (const hostname of ["127.0.0.1", "0.0.0.0", "::", "::1", "::ffff:127.0.0.1"]) {
  Deno.test(`probe() ignores an earlier listener on ${hostname}, but not its successor`, async () => {
    const port = freePort();
    const target = { kind: "tcp", host: hostname === "::1" ? "::1" : "127.0.0.1", port } as const;
    const old = Deno.listen({ hostname, port });
    const options = { ...OPTIONS, foreignListeners: await findForeignListeners(target, OPTIONS) };
    await assert.rejects(
      probe(target, options),
      ({ cause }) => /had it before/.test(cause.message),
    );
    old.close();
    using _ = await listenAgain(port, hostname);
    await probe(target, options);
  });
}

Deno.test("probe() finds a command on the virtual IP, even if another program has the port on localhost", async () => {
  const port = freePort();
  const target = { kind: "tcp", host: "localhost", port, virtualIps: ["127.0.0.9"] } as const;
  using _other = Deno.listen({ hostname: "127.0.0.1", port });
  const options = { ...OPTIONS, foreignListeners: await findForeignListeners(target, OPTIONS) };
  await assert.rejects(probe(target, options));
  using _command = Deno.listen({ hostname: "127.0.0.9", port });
  await probe(target, options);
});

Deno.test("findForeignListeners() distinguishes an old copy from a proxy that waits for the command", async () => {
  for (const [status, count] of [[200, 1], [502, 0]]) {
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => new Response(null, { status }),
    );
    const target = http(`http://localhost:${server.addr.port}/`);
    assert.equal((await findForeignListeners(target, OPTIONS)).length, count);
  }
});
