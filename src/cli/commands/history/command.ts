import type { Declaration } from "../../command.ts";
import { REPORTING } from "../../common_options.ts";
import { ZOOKEEPER_ACCESS } from "../../permissions.ts";

export const HISTORY: Declaration = {
  name: "history",
  task: "inspect",
  summary: "Lists past leaderships with the time without service and its cause",
  notes: [
    "Reads up to 50 leaderships from ZooKeeper, newest first. No master needs to run. GAP BEFORE is the time",
    "from the last evidence of service to the next leader; - if a part of it was not observed. CAUSE is",
    "the reason why the previous leadership ended:",
    "  first                  there was no previous leadership",
    "  switchover             an operator requested a switchover",
    "  maintenance            an operator ran `masterd maintenance`",
    "  rolling restart        the masters were restarted or upgraded one by one",
    "  drill                  `masterd drill` requested a switchover",
    "  failback               a master with a higher priority was back",
    "  stopped                the master was stopped",
    "  command failed         the leader's command failed",
    "  host check failed      the leader failed its host check",
    "  address failed         the leader could not hold a virtual IP address, or its link was down",
    "  storage failed         the leader could not use its state or saved files",
    "  host unfit             another problem of the host, which the log of its master names",
    "  crashed                the master process died or was replaced",
    "  expired                its session expired, but the process still runs or its host is unreachable",
    "  zookeeper unavailable  ZooKeeper did not answer for longer than the lease",
    "  unknown                the cause could not be determined",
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
