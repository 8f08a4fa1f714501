import type { Declaration } from "../../command.ts";
import { NO_KEY_EXIT_CODE, REPORTING } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const EVENTS: Declaration = {
  name: "events",
  task: "inspect",
  summary: "Prints the event journal of the leader or of another master",
  operands: { usage: "[HOST:PORT]", min: 0, max: 1, values: ["master"] },
  notes: [
    "Each master keeps its last 1000 events in memory: changes of its role, leader, ZooKeeper connection,",
    "workers, state and command, switchovers and pauses. --follow also prints new events, of the given",
    "master or of the current leader. After a change of the leader it omits events that are older than the",
    "last one printed, according to the clocks of both masters.",
    "",
    "With --json each line is an object with id, at, kind, message and further details.",
    "",
    "Exit codes:",
    "   0  success; with --follow: standard output was closed",
    "   1  there is no leader",
    "  69  the master cannot be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "follow": { kind: "flag", short: "f", summary: "Prints new events until Ctrl-C" },
    ...REPORTING,
  },
  examples: [
    ["events", "Print the events of the leader"],
    ["events master2:8081 --follow", "Print past and new events of master2"],
    ["events --follow --json | jq --unbuffered .message", "Pass events to another program"],
  ],
  permissions: ELECTION_ACCESS,
  load: async () => (await import("./events.ts")).events,
};
