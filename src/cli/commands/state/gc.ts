import { parseDuration } from "../../../config/values/duration.ts";
import type { Collection } from "../../../state/garbage_collector.ts";
import { isStateError, StateError } from "../../../state/errors.ts";
import type { BlobInfo } from "../../../state/storage/storage.ts";
import { EXIT_OK } from "../../exit_code.ts";
import type { Options } from "../../options.ts";
import { LeaderCalls } from "./leader_calls.ts";
import { stateCommand, type StateCommandContext } from "./state_command.ts";
import { formatSize, type Paint, styledTitles, table } from "../../../base/text/table.ts";
import { type Style, styleFor } from "../../../base/text/style.ts";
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
  run: StateCommandContext,
): Promise<number> {
  const { context, isJson } = run;
  const { isDryRun } = request;
  const collection = await collect(request, run);
  if (isJson) context.print(JSON.stringify({ isDryRun, ...collection }));
  else {for (const block of describe(collection, { isDryRun, style: styleFor(context) })) {
      context.print(block);
    }}
  return EXIT_OK;
}

async function collect(
  request: CollectRequest,
  { access, signal }: StateCommandContext,
): Promise<Collection> {
  const calls = new LeaderCalls({ access, signal });
  const canRepeat = () => true;
  try {
    return await calls.call((client, { signal }) => client.collect({ ...request, signal }), {
      canRepeat,
    });
  } catch (error) {
    if (!isStateError(error, "unknown-outcome")) throw error;
    const message = `${error.message}; it is unknown how much was deleted: run the command again`;
    throw new StateError("unknown-outcome", message, { cause: error });
  }
}

function describe(
  { removed, waiting, finishedDeletions: deletions }: Collection,
  { isDryRun, style }: { isDryRun: boolean; style: Style },
): string[] {
  const paint = styledTitles(style);
  const blocks: string[] = [];
  const done = isDryRun ? "WOULD BE REMOVED" : "REMOVED";
  if (removed.length > 0) blocks.push(blobTable(done, removed, paint));
  if (waiting.length > 0) blocks.push(blobTable("WAITING", waiting, paint));
  if (deletions.length > 0) {
    const title = isDryRun ? "DELETION TO BE COMPLETED" : "DELETION COMPLETED";
    blocks.push(table([title], deletions.map((name) => [name]), paint));
  }
  const size = formatSize(removed.reduce((sum, { length }) => sum + length, 0));
  const verb = isDryRun ? "would be removed" : "removed";
  const waits = " waiting until the end of the grace period";
  const rest = waiting.length === 0 ? "" : `, ${waiting.length}${waits}`;
  blocks.push(`${counted(removed.length, "blob")} (${size}) ${verb}${rest}`);
  return blocks;
}

function blobTable(title: string, blobs: readonly BlobInfo[], paint: Paint): string {
  return table([title, "SIZE"], blobs.map(({ name, length }) => [name, formatSize(length)]), paint);
}
