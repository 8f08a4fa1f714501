import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, REPORTING, text } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const CLUSTERS: Declaration = {
  name: "clusters",
  task: "inspect",
  summary: "Lists all clusters in ZooKeeper with their program, address and verdict",
  notes: [
    "STATE is one of:",
    "  alive       there is a published leader that holds the election lock",
    "  no leader   there are masters, but no leader",
    "  dead        there are no masters, only persistent data",
    "  flink       a Flink cluster; its leader is not verified",
    "  foreign     znodes that do not belong to a cluster",
    "  unreadable  access denied, or too many child znodes",
    "",
    "VERDICT is ok, warning or critical, as a master of that cluster reports it; unknown if none can be asked.",
    "",
    "FAILOVER says whether the service would survive the loss of its leader's host:",
    "  ready        a standby can take over",
    "  planned      no, because of a pause, a maintenance or a stop of the program",
    "  unprotected  no, because the cluster has no standby, or too few ZooKeeper servers",
    "  impossible   no, because something has failed",
    "  unknown      there is no leader, or a fact is missing",
    "",
    "Exit codes:",
    "   0  success",
    "   1  the list may be incomplete: there are too many other znodes; with --check also a warning or unknown",
    "   2  with --check: a cluster is critical or dead, or the configured one does not exist",
    "  69  ZooKeeper cannot be reached",
    "  75  timeout",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "check": flag("Prints the problems, and exits with the code of the worst verdict"),
    "timeout": text("SECONDS", "Timeout (default: 30)"),
    ...REPORTING,
  },
  examples: [
    ["clusters", "List the clusters below high-availability.zookeeper.path.root"],
    ["clusters --check", "Check that all services are healthy"],
    ["clusters --json", "Print them as JSON"],
  ],
  permissions: ZOOKEEPER_ACCESS,
  load: async () => (await import("./clusters.ts")).clusters,
};
