import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, REPORTING, text } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const LEADER: Declaration = {
  name: "leader",
  task: "inspect",
  summary: "Prints the address of the leader",
  notes: [
    "--watch prints one line immediately and one after each change: the address, or none if there is no",
    "leader. While ZooKeeper is unreachable, the last leader counts as long as its /leader answers 200.",
    "",
    "--exec runs a command immediately and after each change, without a shell. Runs do not overlap; if the",
    "leader changes several times during a run, the next run gets only the last change. The command gets",
    "these environment variables, which are empty if there is no leader: MASTERD_LEADER_ADDRESS,",
    "MASTERD_LEADER_SESSION_ID, MASTERD_LEADER_HOST, MASTERD_EPOCH, MASTERD_WEBUI_PORT, MASTERD_RPC_PORT,",
    "MASTERD_SERVICE_ADDRESS. Its exit code is reported and otherwise ignored.",
    "",
    "Exit codes:",
    "   0  success; with --watch also if standard output is closed",
    "   1  no leader or service address was found in time, or the command of --exec cannot be started",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "wait": text("SECONDS", "Time to wait for a leader"),
    "service": flag("Prints the address of the leader's program (masterd.jobmanager.address)"),
    "watch": flag("Prints each change of the leader until Ctrl-C"),
    "exec-timeout": text("SECONDS", "Timeout for each run of the --exec command (default: 60)"),
    ...REPORTING,
    "exec": {
      kind: "rest",
      placeholder: "PROGRAM...",
      summary: "Runs a command after each change; must be the last option",
    },
  },
  examples: [
    ["leader --wait 30", "Print the leader; wait up to 30 s until there is one"],
    ["leader --service", "Print host:port of the leader's program"],
    ["leader --watch", "Print each change of the leader"],
    [
      "leader --exec /etc/app/point-dns-at-leader",
      "Run a program immediately and after each change",
    ],
    ["leader --watch --json | jq --unbuffered .epoch", "Pass each change to another program"],
  ],
  permissions: { ...ELECTION_ACCESS, run: ["module", "program"] },
  load: async () => (await import("./leader.ts")).leader,
};
