import type { Declaration } from "../../command.ts";
import { REPORTING } from "../../common_options.ts";

export const LOGS: Declaration = {
  name: "logs",
  task: "inspect",
  summary: "Prints the logs of all hosts, ordered by time",
  operands: { usage: "[HOST...]", min: 0, max: 1000, values: ["any"] },
  notes: [
    "Reads the log files of the daemons and their commands on the given hosts, by default on all hosts in",
    "conf/masters, conf/workers and conf/witnesses. Other hosts are called with ssh, and need the same",
    "version of masterd in the same directory. Each line starts with its host and daemon. Times are compared",
    "as the hosts' clocks show them.",
    "",
    "For Apache ZooKeeper in a daemon unit, and for the units of conf/systemd, it reads the journal.",
    "",
    "With --json each line is an object with at, host, daemon and text.",
    "",
    "Exit codes:",
    "   0  success; with --follow: standard output was closed",
    "   1  the logs of a master, worker or given host cannot be read; those of the others are printed",
    "  78  invalid configuration",
  ],
  options: {
    "follow": { kind: "flag", short: "f", summary: "Prints new lines until Ctrl-C" },
    "lines": {
      kind: "text",
      short: "n",
      placeholder: "N",
      summary: "Number of last lines of each file (default: 100)",
    },
    ...REPORTING,
  },
  examples: [
    ["logs", "Print the end of all logs"],
    ["logs --follow master1 master2", "Watch two hosts"],
    ["logs -n 10000 | grep -w ERROR", "Search all hosts for errors"],
  ],
  permissions: { run: true },
  load: async () => (await import("./logs.ts")).logs,
};
