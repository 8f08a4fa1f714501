import { defineKey, type ParseContext } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parsePositiveDuration } from "../values/duration.ts";
import { warnOfListenAddress } from "../values/listen_address.ts";
import { parseBoolean } from "../values/plain_values.ts";
import { parseQuorum, type Quorum } from "../values/quorum.ts";
import { joinZnodePath, parseZnodePath } from "../values/znode_path.ts";
import { parseServerChoice } from "../values/zookeeper_server.ts";
import type { KerberosConfiguration } from "./kerberos.ts";
import { resolveAccess } from "./zookeeper_access.ts";

/** The ZooKeeper servers and the session with them. */
export const KEYS = {
  tickTime: defineKey("masterd.zookeeper.tick-time", parsePositiveDuration, {
    default: "2 s",
    description:
      "Value of tickTime in the zoo.cfg of the ZooKeeper servers. masterd uses it to calculate leases.",
  }),
  zookeeperServer: defineKey("masterd.zookeeper.server", parseServerChoice, {
    default: "auto",
    description:
      "ZooKeeper server that runs conf/zoo.cfg: embedded, apache or auto. With auto, a single server keeps the kind of its data, and a new one is embedded unless the host has its own Apache ZooKeeper.",
  }),
  quorum: defineKey("high-availability.zookeeper.quorum", parseServers, {
    oldNames: ["recovery.zookeeper.quorum"],
    description: "Addresses of the ZooKeeper servers: host:port, separated by commas.",
    show: ({ connectString }) => connectString,
  }),
  root: defineKey("high-availability.zookeeper.path.root", parseZnodePath, {
    oldNames: ["recovery.zookeeper.path.root"],
    default: "/flink",
    description: "Parent znode of all clusters.",
  }),
  sessionTimeout: defineKey(
    "high-availability.zookeeper.client.session-timeout",
    parsePositiveDuration,
    {
      oldNames: ["recovery.zookeeper.client.session-timeout"],
      default: "60 s",
      description:
        "ZooKeeper session timeout, which is also the failover time: the standbys wait this long after the loss of the leader's host. The server can set a shorter one.",
    },
  ),
  connectionTimeout: defineKey(
    "high-availability.zookeeper.client.connection-timeout",
    parsePositiveDuration,
    {
      oldNames: ["recovery.zookeeper.client.connection-timeout"],
      default: "15 s",
      description: "Timeout for connecting to a ZooKeeper server before the next server is tried.",
    },
  ),
  tolerateSuspendedConnections: defineKey(
    "high-availability.zookeeper.client.tolerate-suspended-connections",
    parseBoolean,
    {
      default: "true",
      description:
        "Whether a leader that is disconnected from ZooKeeper keeps leadership until its lease expires. If false, it loses leadership immediately, as in Flink.",
    },
  ),
  failsafe: defineKey("masterd.failsafe", parseBoolean, {
    default: "false",
    description:
      "Whether the leader continues without ZooKeeper while all other masters promise not to take over.",
  }),
};

export function resolveZooKeeper(
  resolver: SettingResolver,
  context: {
    clusterId: string;
    confDir: string;
    isZooKeeper: boolean;
    kerberos: KerberosConfiguration;
  },
) {
  const quorum = resolver.get(KEYS.quorum);
  if (context.isZooKeeper && !resolver.isSet(KEYS.quorum)) {
    resolver.addProblem(
      KEYS.quorum,
      "is empty, but high-availability: zookeeper requires it; write host:port,host:port, " +
        "for example localhost:2181",
    );
  }
  const root = resolver.get(KEYS.root);
  return {
    /** The full connect string, `host:port,host:port/chroot`; empty only if ZooKeeper is not used. */
    quorum: quorum?.connectString ?? "",
    servers: quorum?.servers ?? [],
    root,
    /** Root and cluster-id, `/flink/cluster_one`. */
    namespace: joinZnodePath(root, context.clusterId),
    sessionTimeoutMs: resolver.get(KEYS.sessionTimeout),
    tickTimeMs: resolver.get(KEYS.tickTime),
    server: resolver.get(KEYS.zookeeperServer),
    connectionTimeoutMs: resolver.get(KEYS.connectionTimeout),
    ...resolveAccess(resolver, context),
    ...resolveOutages(resolver),
  };
}

function resolveOutages(
  resolver: SettingResolver,
): { tolerateSuspendedConnections: boolean; isFailsafe?: boolean } {
  const tolerateSuspendedConnections = resolver.get(KEYS.tolerateSuspendedConnections);
  if (!resolver.get(KEYS.failsafe)) return { tolerateSuspendedConnections };
  if (!tolerateSuspendedConnections) {
    resolver.warn(
      KEYS.failsafe,
      `has no effect, because ${KEYS.tolerateSuspendedConnections.name} is false; remove one of them`,
    );
  }
  return { tolerateSuspendedConnections, isFailsafe: tolerateSuspendedConnections };
}

function parseServers(text: string, context: ParseContext): Quorum {
  const quorum = parseQuorum(text);
  warnOfListenAddress(quorum.servers, context);
  return quorum;
}
