import {
  type ClusterStatus,
  collectStatus,
  judgeForSetup,
  needsOperator,
  waitUntilHealthy,
} from "../../../diagnosis/cluster_status.ts";
import { ClusterCollector } from "../../../diagnosis/collect/cluster_collector.ts";
import { openKeylessCollector } from "../../../diagnosis/collect/keyless_collector.ts";
import { isUnreachable } from "../../../diagnosis/rules/unreachable_masters.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import {
  EXIT_FAILED,
  EXIT_OK,
  EXIT_TRY_AGAIN,
  EXIT_UNREACHABLE,
} from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import {
  failoverLine,
  formatJson,
  formatRoles,
  formatTables,
  isWell,
  notesOf,
  problemLines,
  serviceLine,
} from "./report.ts";
import { styleFor } from "../../../base/text/style.ts";
import { ProgressLine } from "../../screen.ts";
import { showWaiting, waitOf } from "./waiting.ts";
import { watchCluster } from "./watching.ts";
import { collectOutputs } from "../../../diagnosis/collect/program_output.ts";
import { replyText } from "../../../election/program/records.ts";
import { openUnitClock } from "../../../diagnosis/unit_clock.ts";

/** Prints the status of the whole cluster. */
export async function status(context: CommandContext): Promise<number> {
  const { options } = context;
  const waitMs = waitOf(options);
  const loaded = await loadFor(context);
  const { configuration } = loaded;
  const keyError = configuration.zookeeper.tls &&
    await (await import("../../key_access.ts")).findKeyError(configuration);
  return await interruptible(context, async (signal, interruption) => {
    await using stack = new AsyncDisposableStack();
    const cluster = keyError
      ? await openKeylessCollector(configuration, keyError)
      : stack.use(await ClusterCollector.open(configuration, { signal }));
    if (options.flag("watch")) {
      await watchCluster(cluster, { isJson: options.flag("json"), context, signal });
      return interruption.exitCode ?? EXIT_OK;
    }
    await using clock = context.waitsForUnits ? openUnitClock(cluster, configuration) : undefined;
    const judge = context.waitsForUnits ? judgeForSetup() : undefined;
    using line = new ProgressLine(context.terminal);
    const onStatus = (status: ClusterStatus) => showWaiting(status, line);
    const status = waitMs === undefined
      ? await collectStatus(cluster, { signal })
      : await waitUntilHealthy(cluster, {
        waitMs,
        now: clock?.now,
        judge,
        endsForOperator: true,
        onStatus,
        signal,
      });
    line.show("");
    const code = exitCode(status, { waitMs, isForRoles: options.flag("roles") });
    const isQuiet = options.flag("json") || options.flag("roles") && code === EXIT_OK;
    if (options.flag("json")) context.print(formatJson(status));
    else if (options.flag("roles")) {
      context.print(formatRoles(status));
      if (!isQuiet) printFindings(status, context);
    } else printReport(status, context);
    if (!isQuiet) printEndOfWait(status, { waitMs, context });
    if (!isQuiet && code !== EXIT_OK) {
      await (await import("../../edited_conf.ts")).warnOfEditedConf(loaded, context);
    }
    // `start-cluster --wait` fails here if the program does not start.
    if (!isQuiet && !keyError && code === EXIT_TRY_AGAIN) {
      const { outputs, notes } = await collectOutputs(status.snapshot, { configuration, signal });
      for (const output of outputs) context.printError(replyText(output));
      for (const note of notes) context.printError(`note: ${note}`);
    }
    return code;
  });
}

/** The findings go to standard error, between the first line and the tables. */
function printReport(status: ClusterStatus, context: CommandContext): void {
  const style = styleFor(context);
  context.print(serviceLine(status.snapshot, style));
  printFindings(status, context);
  for (const note of notesOf(status.snapshot)) context.printError(`masterd: note: ${note}`);
  if (context.isBrief && status.obstacles.length === 0) return;
  // Also if a finding says the same, because scripts may read only the standard output.
  context.print(failoverLine(status.snapshot));
  context.print(`\n${formatTables(status, style)}`);
}

function printFindings(status: ClusterStatus, context: CommandContext): void {
  for (const line of problemLines(status)) context.printError(`masterd: ${line}`);
}

function printEndOfWait(
  status: ClusterStatus,
  { waitMs, context }: { waitMs: number | undefined; context: CommandContext },
): void {
  if (waitMs === undefined || status.obstacles.length === 0) return;
  context.printError(
    needsOperator(status)
      ? "masterd: not waiting any longer, because only an operator can fix this"
      : `masterd: there are still problems after ${waitMs / 1000} s`,
  );
}

function exitCode(
  status: ClusterStatus,
  { waitMs, isForRoles }: { waitMs: number | undefined; isForRoles: boolean },
): number {
  const { snapshot, obstacles } = status;
  if (isWell(status)) return EXIT_OK;
  if (waitMs !== undefined) return obstacles.length === 0 ? EXIT_OK : EXIT_TRY_AGAIN;
  if (isUnreachable(snapshot)) return EXIT_UNREACHABLE;
  return isForRoles ? EXIT_OK : EXIT_FAILED;
}
