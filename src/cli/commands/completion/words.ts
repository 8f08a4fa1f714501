import { type Command, type CommandTable, isGroup } from "../../command.ts";
import type { ValueKind } from "../../options.ts";

/** The possible arguments of a command. */
export interface CommandWords {
  /** The full name, such as `state get`; empty for masterd itself. */
  path: string;
  /** The subcommands. */
  commands: readonly { word: string; summary: string }[];
  options: readonly OptionWords[];
  /** The values of the first operand, the second one, and so on. The last one applies to all further operands. */
  operands: readonly ValueKind[];
}

export interface OptionWords {
  /** With dashes: `--config-dir`, `-c`. */
  names: readonly string[];
  summary: string;
  /** Undefined for an option without a value. */
  value?: ValueKind;
  /** Whether all further arguments belong to another program. */
  isLast: boolean;
}

/**
 * Follows `masterd` in any shell, and prints the names of the state entries. Only valid names pass, because
 * they come from ZooKeeper and bash expands its candidates.
 */
export const LIST_ENTRIES =
  "state ls --timeout 2 2>/dev/null | tail -n +2 | grep -o '^[A-Za-z0-9._-]*'";

const HELP: OptionWords = { names: ["--help"], summary: "Shows the help", isLast: false };
const VERSION: OptionWords = {
  names: ["--version"],
  summary: "Shows the version",
  isLast: false,
};

/** The arguments of all commands, starting with masterd itself. */
export function completionWords(table: CommandTable): CommandWords[] {
  return [
    groupWords("", table, [HELP, VERSION]),
    ...Object.entries(table).flatMap(([name, entry]) => {
      if (!isGroup(entry)) return [commandWords(name, entry)];
      return [
        groupWords(name, entry.commands, [HELP]),
        ...Object.entries(entry.commands).map(([word, command]) =>
          commandWords(`${name} ${word}`, command)
        ),
      ];
    }),
  ];
}

function groupWords(
  path: string,
  table: Readonly<Record<string, { summary: string }>>,
  options: readonly OptionWords[],
): CommandWords {
  const commands = Object.entries(table).map(([word, { summary }]) => ({ word, summary }));
  return { path, commands, options, operands: [] };
}

function commandWords(path: string, { options, operands }: Command): CommandWords {
  return {
    path,
    commands: [],
    options: Object.entries(options).map((
      [name, { short, kind, summary, values, impliedValue }],
    ) => ({
      names: [`--${name}`, ...(short === undefined ? [] : [`-${short}`])],
      summary,
      ...(kind === "flag" || impliedValue ? {} : { value: values ?? "any" }),
      isLast: kind === "rest",
    })),
    operands: operands?.values ?? (operands === undefined ? [] : ["any"]),
  };
}
