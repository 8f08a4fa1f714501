import { abandonAfter } from "../../base/async/abortable.ts";
import { describeError } from "../../base/log/logger.ts";
import { trySignal } from "../../os/processes.ts";
import type { Argv } from "../../supervisor/command_options.ts";
import { CheckOutput } from "../../supervisor/workload/script_output.ts";
import { eventEnvironment, type NotifyEvent } from "./event.ts";

export interface NotifyCommand {
  argv: Argv;
  timeoutMs: number;
}

/**
 * The shell loads the program, which may be on a dead file server. Without the variables, the command cannot be taken
 * for its daemon. `timeout` ends a command whose master has died.
 */
const RUN_SCRIPT = "unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID MASTERD_UNIT MASTERD_LOG_FILE " +
  'MASTERD_READY_FILE MASTERD_SESSION_FILE; exec timeout -s KILL "$@"';
const ORPHAN_GRACE_S = 5;

/** Finds processes that have left the process group. A search by the master itself would delay its heartbeats. */
const KILL_SCRIPT = 'for file in $(grep -lszxF "$0" /proc/[0-9]*/environ); do ' +
  'pid=${file#/proc/}; kill -KILL "${pid%/*}"; done';
const KILL_LIMIT_MS = 1000;

/**
 * Runs the command once, with the privileges of this process; returns why it failed. After a timeout, or when the
 * signal aborts, its processes are killed. Those that it leaves behind otherwise continue, because mail programs deliver
 * in the background.
 */
export async function runNotifyCommand(
  { argv, timeoutMs }: NotifyCommand,
  event: NotifyEvent,
  signal: AbortSignal,
): Promise<string | undefined> {
  signal.throwIfAborted();
  // Its own ID replaces that of a supervised command, whose processes are killed at a failover.
  const workloadId = `${crypto.randomUUID()}-notify`;
  const seconds = String(Math.ceil(timeoutMs / 1000) + ORPHAN_GRACE_S);
  try {
    const child = new Deno.Command("sh", {
      args: ["-c", RUN_SCRIPT, "masterd-notify", seconds, ...argv],
      env: { ...eventEnvironment(event), MASTERD_WORKLOAD_ID: workloadId },
      detached: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    await using output = new CheckOutput([child.stdout, child.stderr]);
    const finish = () => Promise.all([child.status, writeInput(child, event)]);
    const problem = await abandonAfter(finish, { act: "it", timeoutMs, signal }).then(
      ([status]) => problemOf(status),
      (error) => kill(child, workloadId).then(() => describeError(error)),
    );
    signal.throwIfAborted();
    const text = problem && await output.end();
    return text ? `${problem}; its output: ${text}` : problem;
  } catch (error) {
    signal.throwIfAborted();
    return describeError(error);
  }
}

function problemOf({ code, signal }: Deno.CommandStatus): string | undefined {
  if (signal !== null) return `it was killed by ${signal}`;
  return code === 0 ? undefined : `its exit code is ${code}`;
}

async function writeInput({ stdin }: Deno.ChildProcess, event: NotifyEvent): Promise<void> {
  // A command that only uses the variables may exit without reading.
  await new Blob([`${JSON.stringify(event)}\n`]).stream().pipeTo(stdin).catch(() => {});
}

async function kill(child: Deno.ChildProcess, workloadId: string): Promise<void> {
  trySignal(-child.pid, "SIGKILL");
  const killer = new Deno.Command("sh", {
    args: ["-c", KILL_SCRIPT, `MASTERD_WORKLOAD_ID=${workloadId}`],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  const exits = () => Promise.all([child.status, killer.status]);
  // A process that hangs in a system call survives SIGKILL, and must not hold up later events.
  await abandonAfter(exits, { act: "Killing it", timeoutMs: KILL_LIMIT_MS }).catch(() => {
    child.unref();
    killer.unref();
  });
}
