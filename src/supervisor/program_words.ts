/** How messages name the leader's program. */

import { shortText } from "../base/text/printable.ts";

const MAX_NAME = 60;

const COMMAND = {
  name: "command",
  is: "command is",
  was: "command was",
  runs: "command runs",
  /** What may be left of a run. */
  last: "last command",
  /** What a health check tests. */
  checked: "command",
  /** For later mentions in a sentence. */
  it: "the command",
  its: "its",
  be: "is",
};

const UNITS: typeof COMMAND = {
  name: "units",
  is: "units are",
  was: "units were",
  runs: "units run",
  last: "units",
  checked: "service",
  it: "them",
  its: "their",
  be: "are",
};

/** Takes the units of the program, or whether it has any. Hooks alone count as a command. */
export function programWords(units: readonly unknown[] | boolean | undefined): typeof COMMAND {
  return units ? UNITS : COMMAND;
}

/** Ends the first line of a report, and the texts of a notification. Scripts match what precedes it. */
export function programSuffix(program: string | undefined): string {
  return program === undefined ? "" : ` (program: ${shortText(program, MAX_NAME)})`;
}
