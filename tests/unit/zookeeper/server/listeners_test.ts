import assert from "node:assert/strict";
import { listenAt, ListenError } from "../../../../src/zookeeper/server/listeners.ts";
import { listenAgain } from "../../../support/ports.ts";

const portOf = (listener: { addr: Deno.NetAddr }) => (listener.addr as Deno.NetAddr).port;

Deno.test("listenAt() listens on IPv4 and IPv6 loopback for localhost, with the same port", () => {
  const listeners = listenAt({ host: "localhost", port: 0 }, console);
  const ports = new Set(listeners.map(portOf));
  for (const listener of listeners) listener.close();
  assert.equal(ports.size, 1);
  assert.equal(listeners.length, 2);
});

Deno.test("listenAt() without a host listens on IPv4 and IPv6", async () => {
  const [listener] = listenAt({ port: 0 }, console);
  for (const hostname of ["127.0.0.1", "::1"]) {
    const [client, server] = await Promise.all([
      Deno.connect({ hostname, port: portOf(listener!) }),
      listener!.accept(),
    ]);
    client.close();
    server.close();
  }
  listener!.close();
});

Deno.test("listenAt() reports an unavailable address, and leaves no socket open", async () => {
  using taken = Deno.listen({ hostname: "::1", port: 0 });
  const port = (taken.addr as Deno.NetAddr).port;
  assert.throws(() => listenAt({ host: "localhost", port }, console), (error) => {
    assert.ok(error instanceof ListenError);
    assert.match(error.message, new RegExp(`^Cannot listen on \\[::1\\]:${port}: another process`));
    return true;
  });
  (await listenAgain(port)).close();
  assert.throws(
    () => listenAt({ host: "192.0.2.1", port: 0 }, console),
    /does not have that address$/,
  );
});
