import { KEYS } from "../../../config/keys.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import { type Command, type CommandGroup, isGroup } from "../../command.ts";
import { LISTED_COMMANDS } from "../../commands.ts";
import { flag, HELP } from "../../common_options.ts";
import {
  acceptedOptions,
  type OptionSpec,
  type OptionSpecs,
  type ValueKind,
} from "../../options.ts";

/** What may stand at the end of a command line. The shell itself finds files, directories and programs. */
export interface Candidates {
  kind: string;
  /** The part of the last word that is not completed, such as `--to=`. */
  prefix: string;
  /** Each with an optional summary after a tab. */
  words: readonly string[];
}

/** Runs masterd, and returns the lines of its output. */
type Run = (args: string[]) => Promise<string[]>;

interface Expected {
  values: ValueKind | "program";
  prefix?: string;
}

/** The last argument is the incomplete one. */
export async function findCandidates(args: readonly string[], run: Run): Promise<Candidates> {
  const { values, prefix = "" } = inGroup(args, LISTED_COMMANDS, {
    ...HELP,
    "version": flag("Shows the version"),
  });
  const typed = (args.at(-1) ?? "").slice(prefix.length);
  const words = (await wordsOf(values, run)).filter((word) => word.startsWith(typed));
  return { kind: typeof values === "string" ? values : "word", prefix, words };
}

function inGroup(
  [name = "", ...rest]: readonly string[],
  commands: Readonly<Record<string, Command | CommandGroup>>,
  options: OptionSpecs,
): Expected {
  if (rest.length === 0) return name.startsWith("-") ? oneOf(options, "--") : oneOf(commands);
  if (!Object.hasOwn(commands, name)) return { values: "any" };
  const command = commands[name]!;
  return isGroup(command) ? inGroup(rest, command.commands, HELP) : inCommand(rest, command);
}

function inCommand(args: readonly string[], { options, operands }: Command): Expected {
  const optionOf = (word: string) =>
    Object.entries(options).find(([name, { short }]) =>
      word === `--${name}` || word === `-${short}`
    )?.[1];
  let awaitsValue: OptionSpec | undefined;
  let position = 0;
  for (const word of args.slice(0, -1)) {
    const option: OptionSpec | undefined = awaitsValue ? undefined : optionOf(word);
    if (option?.kind === "rest") return { values: "program" };
    if (!awaitsValue && !word.startsWith("-")) position++;
    awaitsValue = option?.kind === "flag" || option?.impliedValue ? undefined : option;
  }
  if (awaitsValue) return { values: awaitsValue.values ?? "any" };
  const current = args.at(-1)!;
  const prefix = /^(--[\w-]+=|-D(?=.))/.exec(current)?.[0];
  if (prefix) return { values: optionOf(prefix.replace("=", ""))?.values ?? "any", prefix };
  if (current.startsWith("-")) return oneOf(acceptedOptions(options), "--");
  return { values: operands?.values?.[position] ?? operands?.values?.at(-1) ?? "any" };
}

function oneOf(table: Readonly<Record<string, { summary: string }>>, dashes = ""): Expected {
  return {
    values: Object.entries(table).map(([name, { summary }]) => `${dashes}${name}\t${summary}`),
  };
}

async function wordsOf(values: Expected["values"], run: Run): Promise<readonly string[]> {
  switch (values) {
    case "setting":
      return Object.values(KEYS).map(({ name }) => `${name}=`);
    case "master":
      return (await run(["masters"])).map((line) => line.split("\t"))
        .map(([host, port]) => `${formatHost(host!)}:${port}`);
    case "entry":
      // Only valid names pass, because they come from ZooKeeper and end up on a command line.
      return (await run(["state", "ls", "--timeout", "2"])).slice(1)
        .flatMap((line) => /^[\w.-]+/.exec(line) ?? []);
    default:
      return typeof values === "string" ? [] : values;
  }
}
