import { type ClientOptions, connect, type ZooKeeper } from "../../src/zookeeper/mod.ts";
import { testTimeout } from "./test_timeout.ts";
import { ZooKeeperServer } from "./zookeeper_server.ts";

/** For tests that share a server: its output is read across several tests. */
export const shared = { sanitizeOps: false };

/** Converts text to the data of a node. */
export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Creates a node with a unique path, so that tests can share a server. */
export async function newRoot(address: string): Promise<string> {
  const root = `/${crypto.randomUUID()}`;
  await using zk = await open(address);
  await zk.create(root, new Uint8Array());
  return root;
}

/** Opens a session, by default with a timeout of ten seconds. */
export function open(address: string, options: ClientOptions = {}): Promise<ZooKeeper> {
  return connect(address, { sessionTimeoutMs: 10_000, signal: testTimeout(), ...options });
}

/** Starts a server for all tests of a file. */
export async function sharedServer(): Promise<ZooKeeperServer> {
  const server = await ZooKeeperServer.start();
  Deno.test.afterAll(() => server[Symbol.asyncDispose]());
  return server;
}
