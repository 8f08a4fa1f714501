import { type ClientOptions, type SessionEvent, ZooKeeper } from "../../../../src/zookeeper/mod.ts";
import type { ConnectResponse } from "../../../../src/zookeeper/wire/records.ts";
import { type FakeConnection, FakeServer } from "../../../support/wire/fake_server.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

export interface OpenedSession extends AsyncDisposable {
  server: FakeServer;
  zk: ZooKeeper;
  /** The server's end of the first connection. */
  connection: FakeConnection;
  /** All events passed to `onEvent` so far. */
  events: SessionEvent[];
}

/**
 * Starts a client that connects to the servers in the given order; disposal does not contact them.
 */
export function startSession(
  server: FakeServer | string,
  options: ClientOptions = {},
): Omit<OpenedSession, "server" | "connection"> {
  const events: SessionEvent[] = [];
  const address = typeof server === "string" ? server : server.address;
  const zk = unshuffled(() =>
    new ZooKeeper(address, {
      closeTimeoutMs: 0,
      onEvent: (event) => events.push(event),
      ...options,
    })
  );
  return { zk, events, [Symbol.asyncDispose]: () => zk.close() };
}

/** Starts a server, and opens a client that is connected to it. */
export async function serverAndSession(
  options: ClientOptions & { chroot?: string; response?: Partial<ConnectResponse> } = {},
): Promise<OpenedSession> {
  const { chroot = "", response, ...rest } = options;
  const stack = new AsyncDisposableStack();
  const server = stack.use(FakeServer.start());
  const { zk, events } = stack.use(startSession(`${server.address}${chroot}`, rest));
  const connection = await server.establish(response);
  await zk.connected({ signal: testTimeout() });
  return { server, zk, connection, events, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

/** With a number close to 1, the shuffle does not change the order. */
function unshuffled<T>(create: () => T): T {
  const { random } = Math;
  Math.random = () => 0.999;
  try {
    return create();
  } finally {
    Math.random = random;
  }
}
