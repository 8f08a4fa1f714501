import type { Declaration } from "../../command.ts";
import { flag, NO_KEY_EXIT_CODE, NO_VALIDATE, REPORTING, text } from "../../common_options.ts";
import { ELECTION_ACCESS } from "../../permissions.ts";

export const PROGRAM: Declaration = {
  name: "program",
  task: "operate",
  summary: "Reloads, restarts, stops or starts the leader's program, without a failover",
  notes: [
    "  reload   runs ExecReload= of its units, or sends masterd.jobmanager.reload-signal to the command and to",
    "           hot standbys; then runs the health check",
    "  restart  stops it, and starts it on the same host",
    "  stop     keeps it stopped on all hosts, also after failovers and reboots",
    "  start    ends a stop and all cool-downs, and waits until it is ready",
    "",
    "Exit codes:",
    "   0  done",
    "   1  refused, or the program has failed",
    "  69  ZooKeeper cannot be reached; nothing was changed",
    "  75  not completed, or the outcome is unknown; see `masterd status`",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: {
    usage: "reload|restart|stop|start",
    min: 1,
    max: 1,
    values: [["reload", "restart", "stop", "start"]],
  },
  options: {
    "reason": text("TEXT", "Reason, for the audit log; `masterd status` shows that of a stop"),
    "unit": text(
      "UNIT",
      "Stops only this program unit and those after it; the earlier ones run on the leader",
    ),
    "force": flag(
      "Stops although a master is down; reloads a program that seems not to handle the signal; starts although another host has the disk or has failed its cleanup, which risks a second mount",
    ),
    ...NO_VALIDATE,
    "timeout": text(
      "SECONDS",
      "How long to wait (default: enough for a stop, a failover and a start)",
    ),
    ...REPORTING,
  },
  examples: [
    ["program reload", "Let the program read its configuration again"],
    ['program stop --reason "repairing the data"', "Stop the service, but not the cluster"],
    ["program stop --unit mariadb", "Stop the database, and keep its disk mounted"],
  ],
  permissions: { ...ELECTION_ACCESS, run: ["audit"] },
  load: async () => (await import("./program.ts")).program,
};
