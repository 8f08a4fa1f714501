import type { Problem } from "../../base/config_error.ts";
import { findProperty } from "./java_properties.ts";
import { hostKey } from "../../net/locality.ts";
import type { ZooCfg } from "./zoo_cfg.ts";

/** The default of `maxClientCnxns`, in Apache ZooKeeper and in the embedded server. */
export const DEFAULT_CONNECTIONS_PER_ADDRESS = 60;

/** One for its session, and a second one during a switchover that is requested over HTTP. */
const CONNECTIONS_OF_MASTER = 2;
const CONNECTIONS_OF_WORKER = 1;
/** For commands such as `masterd status --watch`, `doctor` and `quorum-status`. */
const RESERVE = 5;

/** The number of connections that one ZooKeeper server must accept if all clients connect to it. */
export interface ConnectionDemand {
  readonly connectionsPerAddress: number;
  /** The host that can open this many connections. */
  readonly host?: string;
}

/** Counts the possible connections of the configured masters and workers. */
export function countConnections(
  { masters, workers }: {
    masters: readonly { readonly host: string }[];
    workers: readonly { readonly host: string }[];
  },
): ConnectionDemand {
  const counts = new Map<string, number>();
  const add = (host: string, connections: number) => {
    const key = hostKey(host);
    counts.set(key, (counts.get(key) ?? RESERVE) + connections);
  };
  for (const { host } of masters) add(host, CONNECTIONS_OF_MASTER);
  for (const { host } of workers) add(host, CONNECTIONS_OF_WORKER);
  const [host, connectionsPerAddress = 0] =
    [...counts].toSorted(([, one], [, other]) => other - one)[0] ?? [];
  return { host, connectionsPerAddress };
}

/**
 * Checks that `maxClientCnxns` allows all connections from one address. A server closes excess connections
 * immediately, so that after a restart of the server a leader may fail to reconnect in time.
 */
export function checkConnectionLimit(
  { file, text }: Pick<ZooCfg, "file" | "text">,
  { connectionsPerAddress, host }: ConnectionDemand,
): Problem[] {
  const key = "maxClientCnxns";
  const property = findProperty({ text }, key);
  const limit = property === undefined ? DEFAULT_CONNECTIONS_PER_ADDRESS : Number(property.value);
  // 0 means no limit.
  if (!(limit > 0 && limit < connectionsPerAddress)) return [];
  const origin = property === undefined ? " (the default)" : "";
  const source = host === undefined ? "one address" : host;
  const wanted = Math.ceil(connectionsPerAddress / 1000) * 1000;
  const message =
    `a ZooKeeper server accepts ${limit} connections from one address${origin}, but ` +
    `the masters and workers on ${source} can open ${connectionsPerAddress}; write ${key}=${wanted}`;
  return [{ file, line: property?.line, key, message }];
}
