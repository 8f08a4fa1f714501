/** Calls of the shell functions in daemon_units.sh. */

import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import script from "./daemon_units.sh" with { type: "text" };

/** A shell command that defines the functions. */
export const UNIT_FUNCTIONS: string = withoutComments(script).trim();

/** A script that calls one function. */
export function unitScript(name: string, args: readonly string[]): string {
  return `${UNIT_FUNCTIONS}; ${unitCall(name, args)}`;
}

/** A call in a script that already has `UNIT_FUNCTIONS`. */
export function unitCall(name: string, args: readonly string[]): string {
  return [name, ...args].map(quoted).join(" ");
}
