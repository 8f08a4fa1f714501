import type { Declaration } from "../../command.ts";
import { REPORTING, text } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const CLUSTERS: Declaration = {
  name: "clusters",
  task: "inspect",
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
    "timeout": text("SECONDS", "Timeout (default: 30)"),
    ...REPORTING,
  },
  examples: [
    ["clusters", "List the clusters below high-availability.zookeeper.path.root"],
    ["clusters --json", "Print them as JSON"],
  ],
  permissions: ZOOKEEPER_ACCESS,
  load: async () => (await import("./clusters.ts")).clusters,
};
