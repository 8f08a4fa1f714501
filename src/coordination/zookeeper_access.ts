import { type Acl, type ClientOptions, CREATOR_ACL, OPEN_ACL } from "#zookeeper";
import type { ZooKeeperConfiguration } from "../config/configuration.ts";
import { accessOptions } from "../zookeeper/access/options.ts";

/** The options for a session with the configured quorum. */
export function clientOptions(zookeeper: ZooKeeperConfiguration): ClientOptions {
  const { sessionTimeoutMs, connectionTimeoutMs } = zookeeper;
  return {
    sessionTimeoutMs,
    connectTimeoutMs: connectionTimeoutMs,
    checksServer: true,
    ...accessOptions(zookeeper),
  };
}

/** The permissions of new nodes. */
export function nodeAcl({ acl }: ZooKeeperConfiguration): readonly Acl[] {
  return acl === "creator" ? CREATOR_ACL : OPEN_ACL;
}
