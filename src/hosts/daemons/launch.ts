import { withLimit } from "../../base/async/abortable.ts";
import { programDirOf } from "../../os/own_program.ts";
import { OperationError } from "../errors.ts";
import { type Instance, updatePidFile } from "./pid_file.ts";
import { readProcesses } from "./process_table.ts";
import { type DaemonSettings, instanceFile, logFileOf, ownPidFile } from "./settings.ts";

export interface Launch {
  readonly name: string;
  readonly command: readonly string[];
}

const LAUNCH_TIMEOUT_MS = 30_000;

/**
 * Becomes the daemon, without the variables and open files of its callers.
 *
 * - The watch must be a child of the daemon. It has its own session, so that Ctrl-C stops only the daemon.
 * - The soft limit of open files in a login shell is too low for a server.
 * - In the background, it prints the PID of the watch and waits for a line, which it gets when it is in the PID file.
 *   So an interrupted start leaves no daemon that is missing there.
 */
const LAUNCH_SCRIPT = `
export MASTERD_HOME=$1
program_dir=$2 session_file=$3 ready_file=$4 log_file=$5
shift 5
unset MASTERD_SCRIPT_ENV "\${!MASTERD_DAEMON_@}"
for descriptor in /proc/$$/fd/*; do
  descriptor=\${descriptor##*/}
  ((descriptor <= 2)) || exec {descriptor}<&-
done
ulimit -S -n "$(ulimit -H -n)"
cd -- "$MASTERD_HOME" || exit
[[ -z $log_file ]] || exec 3>&1 >>"$log_file" 2>&1 || exit
if [[ -n $session_file ]]; then
  export MASTERD_SESSION_FILE=$session_file
  MASTERD_LOG_FILE=$log_file setsid setpriv --pdeathsig USR1 -- "$program_dir/bin/lib/session-watch.sh" $$ "$session_file" </dev/null 3>&- &
fi
if [[ -n $log_file ]]; then
  export MASTERD_READY_FILE=$ready_file MASTERD_LOG_FILE=$log_file
  echo "$!" >&3
  exec 3>&-
  read -r _ || exit
  exec </dev/null
  trap '' HUP
fi
exec "$@"`;

/** Starts a daemon in its own session and adds it to the PID file. Needs the lock. */
export async function launchInBackground(
  { name, command }: Launch,
  settings: DaemonSettings,
): Promise<{ instance: Instance; status: Promise<Deno.CommandStatus> }> {
  const readyFile = instanceFile({ name, pidFile: ownPidFile(settings) }, "ready");
  const child = new Deno.Command("bash", {
    args: [...shellArguments(name, settings), readyFile, logFileOf(name, settings), ...command],
    stdin: "piped",
    stdout: "piped",
    detached: true,
  }).spawn();
  const input = child.stdin.getWriter();
  try {
    const limit = { act: "Starting a shell", timeoutMs: LAUNCH_TIMEOUT_MS };
    const watchPid = Number(await withLimit(() => new Response(child.stdout).text(), limit));
    const instance = await register({ name, pid: child.pid, watchPid }, settings);
    await input.write(new TextEncoder().encode("\n"));
    return { instance, status: child.status };
  } finally {
    await input.close().catch(() => {});
  }
}

/** Adds the calling script to the PID file, and returns the command with which it replaces itself. Needs the lock. */
export async function launchInForeground(
  { name, command, pid }: Launch & { pid: number },
  settings: DaemonSettings,
): Promise<string[]> {
  await register({ name, pid }, settings);
  return ["bash", ...shellArguments(name, settings), "", "", ...command];
}

function shellArguments(name: string, settings: DaemonSettings): string[] {
  const sessionFile = settings.kind === "standalonesession" && !settings.isUnwatched
    ? instanceFile({ name, pidFile: ownPidFile(settings) }, "session")
    : "";
  return [
    "--norc",
    "-pc",
    LAUNCH_SCRIPT,
    "masterd",
    settings.homeDir,
    programDirOf(settings),
    sessionFile,
  ];
}

async function register(
  { name, pid, watchPid }: { name: string; pid: number; watchPid?: number },
  settings: DaemonSettings,
): Promise<Instance> {
  const { kind, host } = settings;
  const [daemon, watch] = await readProcesses(watchPid ? [pid, watchPid] : [pid]);
  if (daemon?.pid !== pid) {
    throw new OperationError(
      `Cannot start the ${kind} daemon on host ${host}: its shell has exited.`,
    );
  }
  const instance = { ...daemon, name, host, watch, pidFile: ownPidFile(settings) };
  await updatePidFile(instance.pidFile, (others) => [...others, instance]);
  return instance;
}
