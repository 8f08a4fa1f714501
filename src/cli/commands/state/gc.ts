import { parseDuration } from "../../../config/values/duration.ts";
import type { Collection } from "../../../state/garbage_collector.ts";
import { isStateError, StateError } from "../../../state/errors.ts";
import type { CommandContext } from "../../command_context.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import type { Options } from "../../options.ts";
import { LeaderCalls } from "./leader_calls.ts";
import { blobRows, printTables, stateCommand, type StateCommandContext } from "./state_command.ts";
import { formatSize } from "../../../base/text/table.ts";
import { counted } from "../../../base/text/phrases.ts";

export interface CollectRequest {
  /** Default: the value in the configuration of the leader. */
  graceMs: number | undefined;
  isDryRun: boolean;
}

/** Makes the leader delete unreferenced blobs, and prints them. */
export const gc = stateCommand({ read: requestOf, act: collectGarbage });

function requestOf(options: Options): CollectRequest {
  const graceMs = options.parsed("grace", (text) => parseDuration(text));
  return { graceMs, isDryRun: options.flag("dry-run") };
}

export async function collectGarbage(
  request: CollectRequest,
  { access, context, isJson, signal }: StateCommandContext,
): Promise<number> {
  const { isDryRun } = request;
  const collection = await new LeaderCalls({ access, signal })
    .call((client, { signal }) => client.collect({ ...request, signal }))
    .catch((error) => {
      if (!isStateError(error, "unknown-outcome")) throw error;
      const message = `${error.message}; it is unknown how much was deleted: run the command again`;
      throw new StateError("unknown-outcome", message, { cause: error });
    });
  if (isJson) context.print(JSON.stringify({ isDryRun, ...collection }));
  else print(collection, { isDryRun, context });
  return EXIT_OK;
}

function print(
  { removed, waiting, finishedDeletions: deletions }: Collection,
  { isDryRun, context }: { isDryRun: boolean; context: CommandContext },
): void {
  const completed = isDryRun ? "DELETION TO BE COMPLETED" : "DELETION COMPLETED";
  printTables([
    [[isDryRun ? "WOULD BE REMOVED" : "REMOVED", "SIZE"], blobRows(removed)],
    [["WAITING", "SIZE"], blobRows(waiting)],
    [[completed], deletions.map((name) => [name])],
  ], context);
  const size = formatSize(removed.reduce((sum, { length }) => sum + length, 0));
  const verb = isDryRun ? "would be removed" : "removed";
  const waits = " waiting until the end of the grace period";
  const rest = waiting.length === 0 ? "" : `, ${waiting.length}${waits}`;
  context.print(`${counted(removed.length, "blob")} (${size}) ${verb}${rest}`);
}
