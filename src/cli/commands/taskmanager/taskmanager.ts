import { runWorker } from "../../../worker/worker.ts";
import type { CommandContext } from "../../command_context.ts";
import { runDaemon } from "../../daemon.ts";

/** Runs a worker until it stops. */
export function taskmanager(context: CommandContext): Promise<number> {
  return runDaemon("taskmanager", context, (daemon) => {
    const hostname = Deno.hostname();
    return (signal) => runWorker({ ...daemon, hostname }, signal);
  });
}
