import type { Configuration } from "../../../config/configuration.ts";
import { openHighAvailabilityServices } from "../../../election/services/open.ts";
import { StartError } from "../../../base/start_error.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { writeLine } from "../../byte_streams.ts";
import { loadFor } from "../../configuration_files.ts";
import { EXIT_OK } from "../../exit_code.ts";
import { Interruption } from "../../interruption.ts";
import { leaderJson, noLeaderText } from "./leader_text.ts";
import { ExecCommand } from "./exec_command.ts";
import { leaderChanges } from "./leader_changes.ts";
import { watch } from "./watch.ts";
import type { Options } from "../../options.ts";
import type { CommandContext } from "../../command_context.ts";
import { UsageError } from "../../errors.ts";

// Connecting to ZooKeeper and reading a znode needs some time even without --wait.
const MIN_WAIT_MS = 3000;
const MAX_SECONDS = 86_400;
const DEFAULT_EXEC_TIMEOUT_MS = 60_000;

/** Prints the leader; with `--watch` and `--exec`, also each change. */
export async function leader(options: Options, context: CommandContext): Promise<number> {
  const waitMs = waitOf(options);
  const execCommand = execCommandOf(options, context);
  context.limitTo?.({ program: execCommand !== undefined });
  const { configuration } = await loadFor(options, context);
  if (execCommand !== undefined || options.flag("watch")) {
    return await watchLeader(configuration, { options, context, waitMs, execCommand });
  }
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), Math.max(waitMs ?? 0, MIN_WAIT_MS));
  try {
    const information = await findLeader(configuration, limit.signal);
    if (options.flag("service") && information.details?.serviceAddress === undefined) {
      throw new StartError(
        "The leader publishes no service address: set masterd.jobmanager.address and restart the masters",
      );
    }
    context.print(formatLeader(information, options));
    return EXIT_OK;
  } finally {
    clearTimeout(timer);
  }
}

function formatLeader(leader: LeaderInformation | undefined, options: Options): string {
  if (options.flag("json")) return leaderJson(leader);
  return (options.flag("service") ? leader?.details?.serviceAddress : leader?.address) ?? "none";
}

function waitOf(options: Options): number | undefined {
  const text = options.text("wait");
  if (text === undefined) return undefined;
  const seconds = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && seconds <= MAX_SECONDS) return seconds * 1000;
  throw new UsageError(`--wait ${text} is not a number of seconds from 0 to ${MAX_SECONDS}`);
}

function execCommandOf(options: Options, context: CommandContext): ExecCommand | undefined {
  const timeoutMs = options.durationMs("exec-timeout", { maxSeconds: MAX_SECONDS });
  const argv = options.list("exec");
  if (argv.length === 0) {
    if (timeoutMs !== undefined) throw new UsageError("--exec-timeout requires --exec");
    return undefined;
  }
  const onFailure = (message: string) => context.printError(`masterd: ${message}`);
  return new ExecCommand({ argv, timeoutMs: timeoutMs ?? DEFAULT_EXEC_TIMEOUT_MS, onFailure });
}

async function findLeader(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<LeaderInformation> {
  const logger = createLogger("leader", { level: "error" });
  await using services = await openHighAvailabilityServices(configuration, { logger, signal });
  try {
    for await (const information of leaderChanges(services, { configuration, signal })) {
      if (information !== undefined) return information;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  throw new StartError(noLeaderText(services));
}

async function watchLeader(
  configuration: Configuration,
  { options, context, waitMs, execCommand }: {
    options: Options;
    context: CommandContext;
    waitMs: number | undefined;
    execCommand: ExecCommand | undefined;
  },
): Promise<number> {
  using interruption = new Interruption();
  const { signal } = interruption;
  const logger = createLogger("leader", { level: "error" });
  await using services = await openHighAvailabilityServices(configuration, { logger, signal });
  await watch({
    services,
    leaderChanges: (signal) => leaderChanges(services, { configuration, signal }),
    waitMs: waitMs === undefined ? undefined : Math.max(waitMs, MIN_WAIT_MS),
    show: async (leader) =>
      !options.flag("watch") || await writeLine(context.output, formatLeader(leader, options)),
    execCommand,
    onNoLeader: (reason) => context.printError(`masterd: ${reason}`),
  }, signal);
  return interruption.exitCode ?? EXIT_OK;
}
