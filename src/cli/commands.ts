import { CLUSTER_COMMANDS } from "./cluster_commands.ts";
import type { CommandTable } from "./command.ts";
import { DAEMON_COMMANDS } from "./daemon_commands.ts";
import { DEPLOY_COMMANDS } from "./deploy_commands.ts";
import { EVENT_COMMANDS } from "./event_commands.ts";
import { withFlink } from "./flink/dispatch.ts";
import { OPERATOR_COMMANDS } from "./operator_commands.ts";
import { HELP_COMMANDS } from "./help_commands.ts";
import { HOST_COMMANDS } from "./host_commands.ts";
import { SCRIPT_COMMANDS } from "./script_commands.ts";
import { STATE_COMMANDS } from "./commands/state/command.ts";
import { SURVEY_COMMANDS } from "./survey_commands.ts";

/** All commands, in the order of the help text. */
export const COMMANDS: CommandTable = withFlink({
  ...DAEMON_COMMANDS,
  ...CLUSTER_COMMANDS,
  ...HOST_COMMANDS,
  ...DEPLOY_COMMANDS,
  ...EVENT_COMMANDS,
  ...OPERATOR_COMMANDS,
  "state": {
    summary: "Reads and changes the state that a new leader recovers",
    notes: [
      "ls, get, history and fsck read ZooKeeper and the storage directly and do not need a leader. put, rm and",
      "gc send requests to the leader. They need the token of masterd.token-file or run on the leader's host.",
      "",
      "Exit codes:",
      "   0  success",
      "   1  the entry or version does not exist, is not the expected version, is corrupt or too large, or a",
      "      local file cannot be read or written",
      "  69  ZooKeeper, the storage or the leader cannot be reached",
      "  74  the storage is full, read-only or failed",
      "  75  no leader, timeout, or unknown whether the change was made: check and try again",
      "  77  the token is missing or invalid",
      "  78  invalid configuration",
    ],
    commands: STATE_COMMANDS,
  },
  ...SURVEY_COMMANDS,
  ...HELP_COMMANDS,
  ...SCRIPT_COMMANDS,
});

/** The commands for users. */
export const LISTED_COMMANDS: CommandTable = Object.fromEntries(
  Object.entries(COMMANDS).filter(([, { isInternal }]) => !isInternal),
);
