import type { Declaration } from "../../command.ts";
import { REPORTING } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const HISTORY: Declaration = {
  name: "history",
  task: "inspect",
  summary: "Lists past leaderships with the time without service and its cause",
  notes: [
    "Reads up to 50 leaderships from ZooKeeper, newest first. No master needs to run. GAP BEFORE is the time",
    "without a published leader, as observed by the new leader; - if it did not observe all of it. CAUSE is",
    "the reason why the previous leadership ended:",
    "  first           there was no previous leadership",
    "  switchover      leadership was transferred, for example by `masterd switchover`",
    "  stopped         the master was stopped",
    "  command failed  the leader's command failed and the master gave up leadership",
    "  crashed         the master process died or was replaced",
    "  expired         its ZooKeeper session expired, but the process still runs or its host is unreachable",
    "  unknown         the cause could not be determined",
    "FROM and UNTIL are times of the masters' clocks.",
    "",
    "Exit codes:",
    "   0  success",
    "  69  ZooKeeper cannot be reached",
    "  78  invalid configuration",
  ],
  options: REPORTING,
  examples: [
    ["history", "List past leaderships"],
    ["history --json | jq -r '.[0].gapMs'", "Print the duration of the last failover in ms"],
  ],
  permissions: ZOOKEEPER_ACCESS,
  load: async () => (await import("./history.ts")).history,
};
