import { AnySignal } from "../../../base/async/any_signal.ts";
import { TimeLimit } from "../../../base/async/time_limit.ts";
import { styleFor } from "../../../base/text/style.ts";
import { type Cell, formatSize, styledTitles, table } from "../../../base/text/table.ts";
import type { EntryVersion } from "../../../state/entry.ts";
import { checkName } from "../../../state/state_reader.ts";
import type { BlobInfo } from "../../../state/storage/storage.ts";
import type { CommandAction } from "../../command.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { CommandTimeoutError, UsageError } from "../../errors.ts";
import { interruptible } from "../../interruption.ts";
import type { Options } from "../../options.ts";
import type { StateAccess } from "./zookeeper_access.ts";

/** The context of a `masterd state` command. */
export interface StateCommandContext {
  access: StateAccess;
  context: CommandContext;
  isJson: boolean;
  /** Aborts when the command is interrupted or its timeout ends. */
  signal: AbortSignal;
}

interface StateCommand<R> {
  /** Parses the command line before any file is read. */
  read: (options: Options, context: CommandContext) => R;
  act: (request: R, run: StateCommandContext) => Promise<number>;
}

/** Runs a `masterd state` command: parses, connects, and handles interruptions and the timeout. */
export function stateCommand<R>({ read, act }: StateCommand<R>): CommandAction {
  return async (context) => {
    const request = read(context.options, context);
    const timeoutMs = context.options.durationMs("timeout");
    const configuration = requireZooKeeper(await loadFor(context), "there is no state");
    return await interruptible(context, async (interrupted) => {
      using limit = timeoutMs === undefined ? undefined : new TimeLimit({
        ms: timeoutMs,
        reason: new CommandTimeoutError(timeoutMs),
        signal: interrupted,
      });
      const stopped = limit?.signal ?? interrupted;
      const { openStateAccess } = await import("./zookeeper_access.ts");
      await using access = await openStateAccess(configuration, { signal: stopped });
      using either = new AnySignal([stopped, access.lost]);
      const { signal } = either;
      return await act(request, { access, context, isJson: context.options.flag("json"), signal });
    });
  };
}

/** The version of an entry given by an option. */
export function versionOption(options: Options, name: string): bigint | undefined {
  const text = options.text(name);
  if (text === undefined) return undefined;
  if (/^\d{1,19}$/.test(text)) return BigInt(text);
  throw new UsageError(
    `--${name} ${text} is not a version: \`masterd state history NAME\` lists them`,
  );
}

/** An entry or version as JSON, as in the state API: 64-bit numbers are strings. */
export function entryJson<T extends EntryVersion>(
  entry: T,
): Omit<T, "version" | "epoch"> & { version: string; epoch: string } {
  return { ...entry, version: String(entry.version), epoch: String(entry.epoch) };
}

export const VERSION_TITLES = ["VERSION", "SIZE", "EPOCH", "WRITTEN"];

export function versionCells({ version, length, epoch, writtenAt }: EntryVersion): Cell[] {
  return [version, formatSize(length), epoch, writtenAt];
}

/** The first operand, if it is a valid name of an entry. */
export function entryName({ operands: [name = ""] }: Options): string {
  checkName(name);
  return name;
}

/** Prints the tables that have rows. */
export function printTables(
  tables: readonly [titles: string[], rows: Cell[][]][],
  context: CommandContext,
): void {
  for (const [titles, rows] of tables) {
    if (rows.length > 0) context.print(table(titles, rows, styledTitles(styleFor(context))));
  }
}

export function blobRows(blobs: readonly BlobInfo[]): Cell[][] {
  return blobs.map(({ name, length }) => [name, formatSize(length)]);
}
