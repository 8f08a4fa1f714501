import { type CommandTable, TASKS } from "./command.ts";
import * as declarations from "./commands/mod.ts";
import { withFlink } from "./flink/dispatch.ts";

/** All commands, in the order of the help text: by task, then by name. */
export const COMMANDS: CommandTable = withFlink(Object.fromEntries(
  Object.keys(TASKS)
    .flatMap((task) => Object.values(declarations).filter((command) => command.task === task))
    .map((command) => [command.name, command]),
));

/** The commands for users. */
export const LISTED_COMMANDS: CommandTable = Object.fromEntries(
  Object.entries(COMMANDS).filter(([, { isInternal }]) => !isInternal),
);
