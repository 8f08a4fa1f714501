import library from "node-zookeeper-client";
import type { BenchClient } from "../workloads.ts";

/** The npm package node-zookeeper-client, in this process. */
export async function openNodeZooKeeperClient(address: string): Promise<BenchClient> {
  const client = library.createClient(address, { sessionTimeout: 10_000 });
  const connected = Promise.withResolvers<void>();
  client.once("connected", connected.resolve);
  client.connect();
  await connected.promise;
  return {
    getData: (path) => asPromise((done) => client.getData(path, done)),
    createEphemeral: (path) =>
      asPromise((done) => client.create(path, library.CreateMode.EPHEMERAL, done)),
    remove: (path) => asPromise((done) => client.remove(path, -1, done)),
    close: async () => {
      const disconnected = Promise.withResolvers<void>();
      client.once("disconnected", disconnected.resolve);
      client.close();
      await disconnected.promise;
    },
  };
}

function asPromise(
  start: (done: (error: unknown, value: unknown) => void) => void,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    start((error, value) => error ? reject(error) : resolve(value));
  });
}
