import type { Argv } from "../command_options.ts";
import { confined, type Confinement } from "./confinement.ts";
import { programProblem } from "./program_check.ts";
import {
  dyingWithParent,
  type HostTools,
  RUN_FROM_ENVIRONMENT,
  scriptEnvironment,
  shellArgv,
} from "./shell.ts";
import launchScript from "./launch.sh" with { type: "text" };
import privilegedScript from "./launch_privileged.sh" with { type: "text" };
import requireProgram from "./require_program.sh" with { type: "text" };

/** The command to run. */
export interface Launch {
  readonly command: readonly string[];
  /** Names must be valid in a shell. */
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The command continues to read the input of the script. */
  readonly isStandby?: boolean;
}

/** The process that runs the script, in this cgroup if there is one. */
export function launcherCall(
  tools: HostTools,
  { cgroup = "", ...confinement }: Confinement & { cgroup?: string },
): { argv: Argv; env: Record<string, string> } {
  const { user } = confinement;
  const script: Argv = [...shellArgv(tools, RUN_FROM_ENVIRONMENT), "masterd-waiting-command"];
  // After the confinement, because a change of the user clears this signal.
  const argv = confined(dyingWithParent(tools, script), confinement);
  return {
    argv: user ? [...shellArgv(tools, privilegedScript), cgroup, String(user.uid), ...argv] : argv,
    env: scriptEnvironment(requireProgram + launchScript, [user ? "" : cgroup]),
  };
}

/** Encodes the input of the script. */
export function encodeLaunch({ command, environment, cwd = "", isStandby }: Launch): string {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  // The script opens the pipe for writing, too. Its input then never ends, not even if the guard dies, which a
  // careless program would mistake for its activation.
  const input = isStandby ? "/proc/self/fd/0" : "/dev/null";
  const texts = [cwd, input, `${variables.length}`, ...variables, `${command.length}`, ...command];
  return texts.map(encodeText).join("");
}

/** Why the command cannot run, according to the answer of the script; undefined if it runs. */
export function launchProblem(answer: string, { command, cwd }: Launch): string | undefined {
  if (answer === "0") return undefined;
  if (answer === "5") return `Cannot run ${command[0]} in ${cwd}: no such directory`;
  const problem = programProblem(answer);
  if (problem !== undefined) return `Cannot run ${command[0]}: ${problem}`;
  throw new Error(`Invalid answer of the launch script: ${JSON.stringify(answer)}`);
}

function encodeText(text: string): string {
  const lines = text.split("\n");
  const last = lines.pop();
  return [...lines.map((line) => `+${line}\n`), `=${last}\n`].join("");
}
