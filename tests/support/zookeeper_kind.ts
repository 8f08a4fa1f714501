import { shortOrFull } from "./full_run.ts";

/** The ZooKeeper server that the tests use. */
export type ZooKeeperKind = "apache" | "embedded";

const VARIABLE = "MASTERD_TEST_ZOOKEEPER";

/** Apache ZooKeeper, unless the environment variable `MASTERD_TEST_ZOOKEEPER` is `embedded`. */
export const zooKeeperKind: ZooKeeperKind = read();

/** For fixtures that start a server for each of many tests: Apache's takes four times the CPU time. */
export const quickKind: ZooKeeperKind = shortOrFull("embedded", zooKeeperKind);

function read(): ZooKeeperKind {
  const value = Deno.env.get(VARIABLE) ?? "apache";
  if (value === "apache" || value === "embedded") return value;
  throw new Error(`${VARIABLE}: ${value} is neither apache nor embedded`);
}

/**
 * Defines a test that requires features of Apache ZooKeeper, such as several servers; prints its
 * name if it is skipped.
 */
export const apacheTest: typeof Deno.test = zooKeeperKind === "apache" ? Deno.test : leaveOut();

function leaveOut(): typeof Deno.test {
  const say = (...[first]: unknown[]) =>
    console.log(`left to Apache ZooKeeper: ${typeof first === "string" ? first : "a test"}`);
  return say as typeof Deno.test;
}
