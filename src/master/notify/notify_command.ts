import type { Argv } from "../../supervisor/command_options.ts";
import { runScript } from "../../supervisor/workload/script.ts";
import { detectStall, SUBSTITUTE_DIRECTORY } from "../../supervisor/workload/working_directory.ts";
import { eventEnvironment, type NotifyEvent } from "./event.ts";

export interface NotifyCommand {
  argv: Argv;
  timeoutMs: number;
}

/** Runs the command once; returns why it failed, or rejects with the signal's reason. */
export async function runNotifyCommand(
  { argv, timeoutMs }: NotifyCommand,
  event: NotifyEvent,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [environment, input] = [eventEnvironment(event), `${JSON.stringify(event)}\n`];
  // All masters may be installed on the file server whose failure is to be reported.
  const cwd = await detectStall(signal) ? SUBSTITUTE_DIRECTORY : undefined;
  const problem = await runScript({ argv, timeoutMs, environment, input, cwd }, { signal });
  signal.throwIfAborted();
  return problem;
}
