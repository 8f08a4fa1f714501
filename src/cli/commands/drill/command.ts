import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, NO_VALIDATE, REPORTING, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const DRILL: Declaration = {
  name: "drill",
  task: "operate",
  summary: "Tests failovers and measures their duration",
  notes: [
    "Requires masterd.drill.allowed: true in the configuration. Each round starts when `masterd status`",
    "reports a healthy cluster, and moves leadership to another master. The gap is the time during which no",
    "leader was published; with --kill, the time from the kill until the next leader is published.",
    "",
    "--kill sends SIGKILL to a leader on this host; a leader on another host transfers leadership with a",
    "switchover. The killed master is restarted by systemd, or, if bin/jobmanager.sh had started it, by",
    "that script with the -D and -z options of this command.",
    "",
    "The drill stops at the first round after which the cluster is not healthy. After Ctrl-C it waits until",
    "there is a leader.",
    "",
    "Exit codes:",
    "   0  all rounds succeeded",
    "   1  rejected; nothing was changed",
    "  69  ZooKeeper cannot be reached",
    "  75  a round failed",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "rounds": text("N", "Number of failovers (default: 1)"),
    "to": text(
      "HOST:PORT",
      "New leader in every second round; in the others, the first standby",
      "master",
    ),
    "kill": flag("Kills leaders on this host instead of a switchover"),
    "timeout": text("SECONDS", "Timeout for each failover (default: as for switchover)"),
    ...NO_VALIDATE,
    ...REPORTING,
  },
  examples: [
    ["drill --rounds 20", "Measure 20 switchovers: each gap, median and maximum"],
    ["drill --rounds 5 --kill", "Measure 5 crashes of leaders on this host"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./drill.ts")).drill,
};
