import { delay } from "../../../base/async/delay.ts";
import {
  type ClusterStatus,
  collectStatus,
  type SnapshotSource,
} from "../../../diagnosis/cluster_status.ts";
import { writeLine } from "../../byte_streams.ts";
import type { CommandContext } from "../../command_context.ts";
import { LiveScreen } from "../../screen.ts";
import { type Style, styleFor } from "../../../base/text/style.ts";
import {
  factLines,
  failoverLine,
  formatJson,
  notesOf,
  problemLines,
  serviceLine,
  summary,
  tables,
} from "./report.ts";

const INTERVAL_MS = 1000;

export interface WatchingOptions {
  isJson: boolean;
  context: Pick<CommandContext, "print" | "output" | "screen" | "environment">;
  signal: AbortSignal;
  pauseMs?: number;
}

/** Shows the status continuously, until the signal aborts or the output is closed. */
export async function watchCluster(
  cluster: SnapshotSource,
  options: WatchingOptions,
): Promise<void> {
  const { context: { screen, print }, isJson, signal } = options;
  if (screen === undefined || isJson) return await writeLines(cluster, options);
  const style = styleFor(options.context);
  let last: readonly string[] = [];
  {
    using live = new LiveScreen(screen);
    for await (const status of statuses(cluster, options)) {
      last = screenLines(status, style);
      live.show(last);
    }
  }
  // Closing the screen restores its previous contents, so print the last status again.
  if (last.length > 0 && signal.aborted) print(last.join("\n"));
}

async function* statuses(
  cluster: SnapshotSource,
  { signal, pauseMs = INTERVAL_MS }: WatchingOptions,
): AsyncGenerator<ClusterStatus, void, void> {
  try {
    while (true) {
      yield await collectStatus(cluster, { signal });
      await delay(pauseMs, { signal });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Prints a line with the time for each change, for files and other programs. */
async function writeLines(
  cluster: SnapshotSource,
  options: WatchingOptions,
): Promise<void> {
  const { context: { output }, isJson } = options;
  let last: string | undefined;
  for await (const status of statuses(cluster, options)) {
    const line = isJson ? formatJson(status) : changeLine(status);
    const key = isJson ? withoutTimes(line) : line;
    if (key === last) continue;
    last = key;
    const dated = isJson ? line : `${new Date().toISOString()} ${line}`;
    if (!await writeLine(output, dated)) return;
  }
}

/** The renewal of a lease is not a change, and neither is the age of a save. */
function withoutTimes(document: string): string {
  return document.replace(/"(leaseLeftMs|saveAgeMs)":\d+/g, '"$1":0');
}

function changeLine(status: ClusterStatus): string {
  const { snapshot } = status;
  const problems = problemLines(status).map((line) => line.trim());
  return [serviceLine(snapshot), summary(snapshot), ...problems, failoverLine(snapshot)].join("; ");
}

/** The tables are last, because the end is cut off if the terminal is too small. */
function screenLines(status: ClusterStatus, style: Style): string[] {
  const { snapshot } = status;
  const time = new Date().toISOString().replace(/\.\d+Z$/, "Z");
  return [
    style.faint(`masterd status, ${time}; Ctrl-C ends`),
    "",
    serviceLine(snapshot, style),
    ...problemLines(status).map((line) => style.bad(line)),
    summary(snapshot),
    failoverLine(snapshot),
    ...notesOf(snapshot).map((note) => style.doubtful(`note: ${note}`)),
    "",
    ...[...tables(snapshot, style), factLines(snapshot).join("\n")].join("\n\n").trimEnd().split(
      "\n",
    ),
  ];
}
