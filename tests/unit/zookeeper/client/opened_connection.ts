import { Connection, type Notification } from "../../../../src/zookeeper/client/connection.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { FakeServer } from "../../../support/wire/fake_server.ts";
import { REQUEST } from "../../../support/wire/frames.ts";

export const LIMITS = { maxRequestBytes: 1000, maxResponseBytes: 1000 };

/** A server, a connection to it before the handshake, and the notifications that it receives. */
export async function newConnection() {
  const server = FakeServer.start();
  const notifications: Notification[] = [];
  const connection = new Connection(await Deno.connect({ port: server.port }), {
    server: { hostname: "127.0.0.1", port: server.port },
    limits: LIMITS,
    lastZxid: 5n,
    onNotification: (notification) => notifications.push(notification),
  });
  return {
    server,
    connection,
    notifications,
    async [Symbol.asyncDispose]() {
      connection.end(new Error("end of test"));
      await server[Symbol.asyncDispose]();
    },
  };
}

/** An established connection with this session timeout, and the server's end of it. */
export async function openConnection(timeoutMs = 10_000) {
  const opened = await newConnection();
  const [response, fake] = await Promise.all([
    opened.connection.handshake(REQUEST, testTimeout()),
    opened.server.establish({ timeoutMs }),
  ]);
  opened.connection.start(response.timeoutMs);
  return { ...opened, fake };
}
