import { TimeLimit } from "../../../base/async/time_limit.ts";
import { openHighAvailabilityServices } from "../../../coordination/open.ts";
import { StartError } from "../../../base/start_error.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { writeLine } from "../../byte_streams.ts";
import { loadFor } from "../../configuration_files.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { Interruption } from "../../interruption.ts";
import { MAX_SECONDS, type Options } from "../../options.ts";
import { leaderJson, noLeaderText } from "./leader_text.ts";
import { ExecCommand } from "./exec_command.ts";
import { firstKnown, leaderChanges, watchedChanges } from "./leader_changes.ts";
import { watch } from "./watch.ts";
import type { CommandContext } from "../../command_context.ts";
import { UsageError } from "../../errors.ts";

// Connecting to ZooKeeper and reading a znode needs some time even without --wait.
const MIN_WAIT_MS = 3000;
const DEFAULT_EXEC_TIMEOUT_MS = 60_000;

/** Prints the leader; with `--watch` and `--exec`, also each change. */
export async function leader(context: CommandContext): Promise<number> {
  const { options } = context;
  const waitMs = waitOf(options);
  const execCommand = execCommandOf(context);
  context.limitTo?.({ program: execCommand !== undefined });
  const { configuration } = await loadFor(context);
  const logger = createLogger("leader", { level: "error" });
  if (execCommand !== undefined || options.flag("watch")) {
    using interruption = new Interruption();
    const { signal } = interruption;
    // Without a connection, the leader itself is asked.
    const zookeeper = { ...configuration.zookeeper, tolerateSuspendedConnections: true };
    const tolerant = { ...configuration, zookeeper };
    await using services = await openHighAvailabilityServices(tolerant, { logger, signal });
    await watch({
      services,
      leaderChanges: (signal) => watchedChanges(services, { configuration, signal }),
      waitMs,
      show: async (leader) =>
        !options.flag("watch") || await writeLine(context.output, formatLeader(leader, options)),
      execCommand,
      onNoLeader: (reason) => context.printError(`masterd: ${reason}`),
    }, signal);
    return interruption.exitCode ?? EXIT_OK;
  }
  using timeout = new TimeLimit({ ms: waitMs ?? MIN_WAIT_MS });
  const { signal } = timeout;
  await using services = await openHighAvailabilityServices(configuration, { logger, signal });
  const information = await firstKnown(leaderChanges(services, { configuration, signal }), signal);
  if (information === undefined) throw new StartError(noLeaderText(services));
  if (options.flag("service") && information.details?.serviceAddress === undefined) {
    throw new StartError(
      "The leader publishes no service address: set masterd.jobmanager.address and restart the masters",
    );
  }
  context.print(formatLeader(information, options));
  return EXIT_OK;
}

function formatLeader(leader: LeaderInformation | undefined, options: Options): string {
  if (options.flag("json")) return leaderJson(leader);
  return (options.flag("service") ? leader?.details?.serviceAddress : leader?.address) ?? "none";
}

function waitOf(options: Options): number | undefined {
  const text = options.text("wait");
  if (text === undefined) return undefined;
  const seconds = Number(text);
  const isValid = /^\d+(\.\d+)?$/.test(text) && seconds <= MAX_SECONDS;
  if (isValid) return Math.max(seconds * 1000, MIN_WAIT_MS);
  throw new UsageError(`--wait ${text} is not a number of seconds from 0 to ${MAX_SECONDS}`);
}

function execCommandOf(context: CommandContext): ExecCommand | undefined {
  const timeoutMs = context.options.durationMs("exec-timeout");
  const argv = context.options.list("exec");
  if (argv.length === 0) {
    if (timeoutMs !== undefined) throw new UsageError("--exec-timeout requires --exec");
    return undefined;
  }
  const onFailure = (message: string) => context.printError(`masterd: ${message}`);
  return new ExecCommand({ argv, timeoutMs: timeoutMs ?? DEFAULT_EXEC_TIMEOUT_MS, onFailure });
}
