import type { Command } from "./command.ts";
import { COMMON, JSON_OUTPUT } from "./common_options.ts";

/** Commands that inspect the other clusters, the ZooKeeper servers and the configuration. */
export const SURVEY_COMMANDS: Readonly<Record<string, Command>> = {
  "clusters": {
    summary: "Lists all clusters in ZooKeeper with their state",
    notes: [
      "STATE is one of:",
      "  alive       there is a published leader that holds the election lock",
      "  no leader   there are masters, but no leader",
      "  dead        there are no masters, only persistent data",
      "  flink       a Flink cluster; its leader is not verified",
      "  foreign     znodes that do not belong to a cluster",
      "  unreadable  access denied, or too many child znodes",
      "",
      "Exit codes:",
      "   0  success",
      "   1  the list may be incomplete: there are too many other znodes",
      "  69  ZooKeeper cannot be reached",
      "  75  timeout",
      "  78  invalid configuration",
    ],
    options: {
      "timeout": {
        kind: "text",
        placeholder: "SECONDS",
        summary: "Timeout (default: 30)",
      },
      ...JSON_OUTPUT,
      ...COMMON,
    },
    examples: [
      ["clusters", "List the clusters below high-availability.zookeeper.path.root"],
      ["clusters --json", "Print them as JSON"],
    ],
    load: async () => (await import("./commands/clusters/clusters.ts")).clusters,
  },
  "quorum-status": {
    summary: "Shows the state of each ZooKeeper server in conf/zoo.cfg",
    notes: [
      "STATE is leader, follower, observer, standalone, read-only, or:",
      "  not serving  running, but currently without a quorum",
      "  unreachable  the connection was refused or timed out",
      "  unknown      not a ZooKeeper server, or its srvr command is disabled",
      "  not asked    accepts only its own host, or only TLS while masterd.zookeeper.tls.enabled is false",
      "",
      "Exit codes:",
      "   0  there is a quorum with one leader",
      "   1  there is no quorum, or its state is unknown",
      "  75  there is still no quorum after the time of --wait",
      "  78  invalid configuration",
    ],
    options: {
      "wait": {
        kind: "text",
        placeholder: "SECONDS",
        summary: "Maximum time to wait for a quorum",
      },
      ...JSON_OUTPUT,
      ...COMMON,
    },
    examples: [
      ["quorum-status", "Show the state of each ZooKeeper server"],
      ["quorum-status --wait 60", "Wait until there is a quorum"],
    ],
    load: async () => (await import("./commands/quorum_status/quorum_status.ts")).quorumStatus,
  },
  "check-config": {
    summary: "Checks the configuration and prints the effective settings",
    notes: [
      "Reads all files in the configuration directory and checks addresses, files, programs, storage and",
      "timeouts on this host. --online also checks the ZooKeeper servers.",
      "",
      "Exit codes:",
      "   0  valid configuration, possibly with warnings",
      "  69  --online: ZooKeeper cannot be reached",
      "  78  invalid configuration",
    ],
    options: {
      "online": {
        kind: "flag",
        summary: "Also checks the chroot and the tick time of the ZooKeeper servers",
      },
      ...JSON_OUTPUT,
      ...COMMON,
    },
    examples: [
      ["check-config", "Print the effective settings and where each one is set"],
      ["check-config --online", "Also check the ZooKeeper servers"],
      [
        "check-config -D high-availability=ZOOKEEPER",
        "Check the configuration with a different value for one key",
      ],
    ],
    load: async () => (await import("./commands/check_config/check_config.ts")).checkConfig,
  },
};
