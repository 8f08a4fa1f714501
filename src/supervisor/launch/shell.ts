import { quoted } from "../../base/text/shell_word.ts";
import { runTool } from "../../os/run_tool.ts";
import type { Argv } from "../command_options.ts";

/** The optional programs with which a command is started. */
export interface HostTools {
  /** The kernel can kill the command when its guard dies. */
  hasParentDeathSignal: boolean;
  /** The path of bash, if installed. */
  bash?: string;
}

const SEARCH_TIMEOUT_MS = 60_000;

export async function findHostTools(): Promise<HostTools> {
  const { success, stdout } = await runTool(
    ["sh", "-c", "command -v bash; exec setpriv --pdeathsig KILL -- true"],
    { act: "Looking for bash and setpriv", timeoutMs: SEARCH_TIMEOUT_MS },
  );
  const bash = stdout.trim() || undefined;
  return { hasParentDeathSignal: success, bash };
}

/** Runs a script that replaces itself with a command. */
export function shellArgv({ bash }: HostTools, script: string): Argv {
  // Other shells than bash drop variables with names like `a.b`. With -p, bash does not run the file that
  // BASH_ENV names.
  const shell: Argv = bash === undefined ? ["sh"] : [bash, "-p"];
  return [...shell, "-c", withoutComments(script)];
}

/** The argument of `sh -c` that runs the script of `scriptEnvironment()`. */
export const RUN_FROM_ENVIRONMENT = 'eval "$masterd_script"';

/**
 * Passes a script and its arguments outside the command line, so that `ps` shows one short line for a shell that waits.
 * A file would need a writable disk. Programs that the script starts do not inherit the variable.
 */
export function scriptEnvironment(script: string, args: readonly string[]): Record<string, string> {
  const start = `unset masterd_script\nset -- ${args.map(quoted).join(" ")}\n`;
  return { masterd_script: start + withoutComments(script) };
}

/** Lets the kernel kill a command when this process dies, where that is possible. */
export function dyingWithParent({ hasParentDeathSignal }: HostTools, argv: Argv): Argv {
  return hasParentDeathSignal ? ["setpriv", "--pdeathsig", "KILL", "--", ...argv] : argv;
}

/** A script that is an argument appears in the process list, where `pkill -f` would match its comments. */
export function withoutComments(script: string): string {
  return script.replace(/^ *#.*\n/gm, "");
}
