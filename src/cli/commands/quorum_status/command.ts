import type { Declaration } from "../../command.ts";
import { NO_KEY_EXIT_CODE, REPORTING, text } from "../../common_options.ts";

export const QUORUM_STATUS: Declaration = {
  name: "quorum-status",
  task: "inspect",
  summary: "Shows the state of each ZooKeeper server in conf/zoo.cfg",
  notes: [
    "STATE is leader, follower, observer, standalone, read-only, or:",
    "  not serving  running, but currently without a quorum, or waiting for data",
    "  unreachable  the connection was refused or timed out",
    "  unknown      not a ZooKeeper server, or its srvr command is disabled",
    "  not asked    accepts only its own host, or only TLS while masterd.zookeeper.tls.enabled is false",
    "",
    "Exit codes:",
    "   0  there is a quorum with one leader",
    "   1  there is no quorum, or its state is unknown",
    "  75  there is still no quorum after the time of --wait",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "wait": text("SECONDS", "Maximum time to wait for a quorum"),
    ...REPORTING,
  },
  examples: [
    ["quorum-status", "Show the state of each ZooKeeper server"],
    ["quorum-status --wait 60", "Wait until there is a quorum"],
  ],
  permissions: { net: true },
  load: async () => (await import("./quorum_status.ts")).quorumStatus,
};
