import type { Argv } from "./command_options.ts";
import { confined, type Confinement } from "./confinement.ts";
import { programProblem, REQUIRE_PROGRAM } from "./program_check.ts";
import type { HostTools } from "./workload_killer.ts";

/**
 * A POSIX shell script that reads the command to run, and then replaces itself with it. Slow preparations,
 * especially joining the cgroup, are done before the command is known.
 *
 * - Input: the working directory, or an empty string; the file for standard input; a number and that many
 *   NAME=VALUE; a number and that many arguments.
 *   A string is encoded as a line `=STRING`; if it has several lines, all except the last
 *   precede it as `+LINE`. If the input ends early, the guard is dead, and no command is run.
 * - Output: one character before the output of the command: `0`, or the reason why it cannot run.
 * - All variables start with masterd_, because the shell may pass them on to the command.
 * - With LC_ALL=C, the shell reads bytes and accepts invalid UTF-8.
 */
const LAUNCH_SCRIPT = `
exec 2>/dev/null
if [ -n "$0" ]; then echo $$ >"$0/cgroup.procs"; fi
unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID MASTERD_LOG_FILE MASTERD_READY_FILE MASTERD_SESSION_FILE

# Reads the next string into masterd_text.
next() {
  masterd_text=
  while IFS= LC_ALL=C read -r masterd_line || exit; do
    masterd_text=$masterd_text\${masterd_line#?}
    case $masterd_line in =*) return ;; esac
    masterd_text="$masterd_text
"
  done
}

refuse() {
  printf %s "$1"
  exit
}

${REQUIRE_PROGRAM}
next
masterd_directory=$masterd_text
next
masterd_input=$masterd_text
next
masterd_left=$masterd_text
while [ "$masterd_left" -gt 0 ]; do
  next
  export "$masterd_text"
  masterd_left=$((masterd_left - 1))
done
next
masterd_left=$masterd_text
while [ "$#" -lt "$masterd_left" ]; do
  next
  set -- "$@" "$masterd_text"
done

if [ -n "$masterd_directory" ] && ! cd -- "$masterd_directory" >/dev/null; then refuse 5; fi
require_program "$1"
exec <>"$masterd_input" || exit
unset masterd_input masterd_text masterd_line masterd_directories masterd_directory masterd_left
printf 0
exec 2>&1
exec "$@"
`;

/** The command to run. */
export interface Launch {
  readonly command: readonly string[];
  /** Names must be valid in a shell. */
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The command continues to read the input of the script. */
  readonly isStandby?: boolean;
}

/**
 * Does what another user could not: joins the cgroup, and gives that user the pipes, which the launch script and the
 * command (as /dev/stdout) open again.
 */
const PRIVILEGED_SCRIPT = `
if [ -n "$0" ]; then echo $$ >"$0/cgroup.procs"; fi
chown "+$1" /proc/self/fd/0 /proc/self/fd/1
shift
exec "$@"
`;

/** The program and arguments that run the script, in this cgroup if there is one. */
export function launcherArgv(
  tools: HostTools,
  { cgroup = "", ...confinement }: Confinement & { cgroup?: string },
): Argv {
  const { user } = confinement;
  // Other shells than bash drop variables with names like `a.b`. With -p, bash does not run the file that
  // BASH_ENV names.
  const shell: Argv = tools.bash === undefined ? ["sh"] : [tools.bash, "-p"];
  const script: Argv = [...shell, "-c", LAUNCH_SCRIPT, user ? "" : cgroup];
  // After the confinement, because a change of the user clears this signal.
  const argv = confined(
    tools.hasParentDeathSignal ? ["setpriv", "--pdeathsig", "KILL", "--", ...script] : script,
    confinement,
  );
  return user ? [...shell, "-c", PRIVILEGED_SCRIPT, cgroup, String(user.uid), ...argv] : argv;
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
