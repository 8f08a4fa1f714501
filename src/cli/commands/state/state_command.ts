import { AnySignal } from "../../../base/async/any_signal.ts";
import type { Configuration } from "../../../config/configuration.ts";
import type { EntryVersion } from "../../../state/entry.ts";
import type { CommandAction } from "../../command.ts";
import type { CommandContext } from "../../command_context.ts";
import { CommandTimeout } from "../../command_timeout.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { Interruption } from "../../interruption.ts";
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

const MAX_TIMEOUT_SECONDS = 86_400;

/** Runs a `masterd state` command: parses, connects, and handles interruptions and the timeout. */
export function stateCommand<R>({ read, act }: StateCommand<R>): CommandAction {
  return async (options, context) => {
    const request = read(options, context);
    const timeoutMs = options.durationMs("timeout", { maxSeconds: MAX_TIMEOUT_SECONDS });
    const configuration = requireZooKeeper(await loadFor(options, context), "there is no state");
    using interruption = new Interruption();
    using timeout = new CommandTimeout(timeoutMs);
    using stopped = new AnySignal([interruption.signal, timeout.signal]);
    try {
      await using access = await open(configuration, stopped.signal);
      using either = new AnySignal([stopped.signal, access.lost]);
      const { signal } = either;
      return await act(request, { access, context, isJson: options.flag("json"), signal });
    } catch (error) {
      return interruption.exitCodeFor(error, context);
    }
  };
}

async function open(configuration: Configuration, signal: AbortSignal): Promise<StateAccess> {
  const { openStateAccess } = await import("./zookeeper_access.ts");
  return await openStateAccess(configuration, { signal });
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
