import type { Declaration } from "../../command.ts";
import { COMMON, NO_KEY_EXIT_CODE } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const ZNODE: Declaration = {
  name: "znode",
  task: "operate",
  summary: "Repairs a node in ZooKeeper, as a finding advises",
  operands: { usage: "create|delete|set-acl PATH [ACL]", min: 2, max: 3 },
  notes: [
    "Uses the servers and credentials of the configuration. If the quorum ends with a path, PATH starts there.",
    "create makes an empty node and its parents. delete removes a persistent node without children. set-acl replaces",
    "the permissions of a node and of all below it; ACL is SCHEME:ID:PERMISSIONS, or several, separated by commas.",
    "The identity of this configuration must keep all permissions; auth::cdrwa stands for it.",
    "",
    "Exit codes:",
    "   0  done",
    "   1  the change was refused, or the connection was lost",
    "  69  ZooKeeper cannot be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: COMMON,
  examples: [
    ["znode create /", "Create the path at the end of the quorum"],
    [
      "znode set-acl /flink/web auth::cdrwa,sasl:ann:cdrwa",
      "Share the nodes of a cluster with another user",
    ],
  ],
  permissions: ZOOKEEPER_ACCESS,
  load: async () => (await import("./znode.ts")).znode,
};
