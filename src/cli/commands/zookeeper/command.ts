import type { Declaration } from "../../command.ts";
import { COMMON, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const ZOOKEEPER: Declaration = {
  name: "zookeeper",
  task: "daemons",
  summary: "Runs the embedded ZooKeeper server with conf/zoo.cfg",
  notes: [
    "For development, tests and clusters on one host: a single server without replication. If zoo.cfg",
    "contains several servers, use Apache ZooKeeper; bin/zookeeper.sh starts it.",
    "",
    "Exit codes:",
    "   0  stopped by SIGTERM or SIGINT",
    "   1  cannot start: the port or the data directory is in use",
    "  65  the data is corrupt; acknowledged writes may be lost",
    "  74  writing data failed",
    "  78  invalid configuration, or the data directory belongs to another server",
  ],
  options: {
    "peer-id": text("N", "Server ID: the N of server.N (default: that of the only server, or 0)"),
    ...COMMON,
  },
  examples: [
    ["zookeeper", "Run the server in the foreground"],
  ],
  permissions: { ...HOST_ACCESS, ffi: ["serverSasl"] },
  usesLibc: true,
  needsPriority: true,
  load: async () => (await import("./zookeeper.ts")).zookeeper,
};
