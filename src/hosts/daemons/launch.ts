import { abandonAfter } from "../../base/async/abortable.ts";
import { programDirOf } from "../../os/own_program.ts";
import { OperationError } from "../errors.ts";
import { type Instance, updatePidFile } from "./pid_file.ts";
import { readProcesses } from "./process_table.ts";
import { type DaemonSettings, instanceFile, logFileOf, ownPidFile } from "./settings.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import launchScript from "./launch.sh" with { type: "text" };

export interface Launch {
  readonly name: string;
  readonly command: readonly string[];
}

const LAUNCH_TIMEOUT_MS = 30_000;

/** Starts a daemon in its own session and adds it to the PID file. Needs the lock. */
export async function launchInBackground(
  { name, command }: Launch,
  settings: DaemonSettings,
): Promise<{ instance: Instance; status: Promise<Deno.CommandStatus> }> {
  const readyFile = instanceFile({ name, pidFile: ownPidFile(settings) }, "ready");
  // deno-lint-ignore masterd/run-tool -- it becomes a daemon
  const child = new Deno.Command("bash", {
    args: [...shellArguments(name, settings), readyFile, logFileOf(name, settings), ...command],
    stdin: "piped",
    stdout: "piped",
    detached: true,
  }).spawn();
  const input = child.stdin.getWriter();
  try {
    const limit = { act: "Starting a shell", timeoutMs: LAUNCH_TIMEOUT_MS };
    const watchPid = Number(await abandonAfter(() => new Response(child.stdout).text(), limit));
    const instance = await register({ name, pid: child.pid, watchPid }, settings);
    await input.write(new TextEncoder().encode("\n"));
    return { instance, status: child.status };
  } finally {
    // If the shell has exited, the caller reports that.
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
    withoutComments(launchScript),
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
