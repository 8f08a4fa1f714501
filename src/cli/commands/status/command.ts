import type { Declaration } from "../../command.ts";
import { flag, REPORTING, text } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const STATUS: Declaration = {
  name: "status",
  task: "inspect",
  summary: "Shows masters, leader and workers of the cluster and reports problems",
  notes: [
    "Queries ZooKeeper, all masters (those in conf/masters and other registered ones) and the workers",
    "registered with the leader. It reports the findings of `masterd doctor`, without the checks of this",
    "host, on standard error, below the first line. --wait does not wait for the end of a pause or an upgrade.",
    "A user without the key of ZooKeeper gets its part of the answer from a master.",
    "SESSION is the state of a master's ZooKeeper session. Below the masters are the last three",
    "leaderships: the time without service before each, and why the previous one ended. Empty columns are omitted.",
    "",
    "ROLE is leader, elected (a leader whose program is not ready yet), standby, starting, stopping, unreachable, or foreign (another program answers).",
    "With --roles it is leader, standby, unreachable, or other.",
    "",
    "Exit codes:",
    "   0  the cluster is healthy; with --roles: the roles were printed",
    "   1  there are problems",
    "  69  neither ZooKeeper nor any master can be reached",
    "  75  there are still problems after the time of --wait, or one that only an operator can fix",
    "  77  a required token or key is missing",
    "  78  invalid configuration",
  ],
  options: {
    "wait": text("SECONDS", "Maximum time to wait until the cluster is healthy"),
    "watch": flag(
      "Updates every second until Ctrl-C; without a terminal, prints a line per change",
    ),
    "roles": flag("Prints host, port and role of each master in conf/masters, for scripts"),
    ...REPORTING,
  },
  examples: [
    ["status", "Show the cluster and its problems"],
    ["status --watch", "Update the display until Ctrl-C"],
    ["status --wait 60 && echo healthy", "Wait until the cluster is healthy"],
    ["status --json | jq .leader", "Print the leader as JSON"],
  ],
  permissions: { ...ELECTION_ACCESS, ffi: ["sasl", "portOwner"] },
  load: async () => (await import("./status.ts")).status,
};
