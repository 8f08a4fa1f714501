import { type ClientOptions, type SessionEvent, ZooKeeper } from "../../../../src/zookeeper/mod.ts";
import type { ConnectResponse } from "../../../../src/zookeeper/wire/records.ts";
import { type FakeConnection, FakeServer } from "./fake_server.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

export interface OpenedSession extends AsyncDisposable {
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
): Omit<OpenedSession, "connection"> {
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

/** Opens a client that is connected to the server. */
export async function openSession(
  server: FakeServer,
  options: ClientOptions & { chroot?: string; response?: Partial<ConnectResponse> } = {},
): Promise<OpenedSession> {
  const { chroot = "", response, ...rest } = options;
  const started = startSession(`${server.address}${chroot}`, rest);
  const connection = await server.establish(response);
  await started.zk.connected({ signal: testTimeout() });
  return { ...started, connection };
}

/** Starts a server, and opens a client that is connected to it. */
export async function serverAndSession(
  options?: Parameters<typeof openSession>[1],
): Promise<OpenedSession & { server: FakeServer }> {
  const stack = new AsyncDisposableStack();
  const server = stack.use(FakeServer.start());
  const session = stack.use(await openSession(server, options));
  return { ...session, server, [Symbol.asyncDispose]: () => stack.disposeAsync() };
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
