import type { CommandContext } from "./command_context.ts";
import type { OperandSpec, Options, OptionSpecs } from "./options.ts";

/** Runs a command; returns the exit code. */
export type CommandAction = (options: Options, context: CommandContext) => Promise<number>;

/** The arguments of `masterd` in an example, and what the example does. */
export type Example = readonly [args: string, purpose: string];

export interface Command {
  summary: string;
  /** Only masterd runs this command, so it is neither listed nor suggested. */
  isInternal?: true;
  /** The usage line of the script in bin that runs this command. Like Flink's scripts, it exits with 1 after printing it. */
  scriptUsage?: string;
  /** Additional lines of the help text. */
  notes?: readonly string[];
  /** If it is not set, the command has only options. */
  operands?: OperandSpec;
  options: OptionSpecs;
  examples: readonly Example[];
  /** Loads the code. Other commands are not loaded, so that masterd starts fast. */
  load: () => Promise<CommandAction>;
}

/** A command with subcommands: `masterd state get`. */
export interface CommandGroup {
  summary: string;
  isInternal?: true;
  notes?: readonly string[];
  commands: Readonly<Record<string, Command>>;
}

/** Commands and groups by their names. */
export type CommandTable = Readonly<Record<string, Command | CommandGroup>>;

/** Whether a command has subcommands. */
export function isGroup(command: Command | CommandGroup): command is CommandGroup {
  return "commands" in command;
}

/** All commands and subcommands with their full names: `state get`. */
export function flatCommands(table: CommandTable): [name: string, command: Command][] {
  return Object.entries(table).flatMap(([name, command]): [string, Command][] => {
    if (!isGroup(command)) return [[name, command]];
    return Object.entries(command.commands).map((
      [subcommand, inner],
    ) => [`${name} ${subcommand}`, inner]);
  });
}
