import type { Configuration } from "../../../config/configuration.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { abandonAfter } from "../../../base/async/abortable.ts";
import type { PastLeadership } from "../../../election/history.ts";
import { readNewestHistory } from "../../../election/history_node.ts";
import { electionLayout } from "../../../election/layout.ts";
import { StateError } from "../../../state/errors.ts";
import { asStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { styledTitles, table } from "../../../base/text/table.ts";
import { type Style, styleFor } from "../../../base/text/style.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";

const READ_TIMEOUT_MS = 10_000;

/** Prints the last leaderships from ZooKeeper, newest first. */
export async function history(context: CommandContext): Promise<number> {
  const loaded = await loadFor(context);
  const configuration = requireZooKeeper(loaded, "there is no history of leaderships");
  return await interruptible(context, async (signal) => {
    const leaderships = await read(configuration, signal);
    if (context.options.flag("json")) context.print(JSON.stringify(leaderships.map(publicPart)));
    else if (leaderships.length === 0) context.printError("masterd: there has been no leader yet");
    else context.print(historyTable(leaderships, styleFor(context)));
    return EXIT_OK;
  });
}

async function read(
  { zookeeper }: Configuration,
  signal: AbortSignal,
): Promise<readonly PastLeadership[]> {
  await using zk = await openZooKeeper(zookeeper, { signal });
  const { history: path } = electionLayout(zookeeper.namespace);
  const readNewest = (signal: AbortSignal) => readNewestHistory(zk, path, { signal });
  const limit = { act: "Reading the history", timeoutMs: READ_TIMEOUT_MS, signal };
  return await asStateError("read the history", () => abandonAfter(readNewest, limit)).catch(
    (cause) => {
      signal.throwIfAborted();
      if (!(cause instanceof DOMException)) throw cause;
      throw new StateError("unavailable", "ZooKeeper did not answer in time", { cause });
    },
  );
}

export function historyTable(leaderships: readonly PastLeadership[], style: Style): string {
  const rows = leaderships.flatMap(rowsOf);
  const titles = ["LED BY", "EPOCH", "FROM", "UNTIL", "GAP BEFORE", "CAUSE", ""];
  return table(titles, rows, styledTitles(style));
}

/** The leadership, its outages, and the leaderships before it that have no entry. */
function rowsOf(leadership: PastLeadership): string[][] {
  const { epoch, publishedAt, endedAt, gapMs, cause, outages = [], omitted } = leadership;
  const remarks = [
    leadership.isForced && "forced takeover",
    leadership.wasKilled && "warning: its command was killed at the end",
  ].filter(Boolean).join("; ");
  const rows = [
    [formatHostPort(leadership), epoch, publishedAt, endedAt ?? "-", msText(gapMs), cause, remarks],
    ...outages.map(({ from, until, downMs, count, cause }) => {
      // A host check may test something other than the service.
      const state = cause === "host check failed" ? "possibly down" : "down";
      const length = downMs === null
        ? ""
        : `${state} for ${msText(downMs)}${count > 1 ? " in total" : ""}`;
      return [
        count > 1 ? `  ${count} outages` : "  outage",
        "",
        from,
        until ?? "-",
        "",
        cause,
        length,
      ];
    }),
  ];
  if (omitted === undefined) return rows;
  const { count, from, servedMs } = omitted;
  const served = `served for ${msText(servedMs)} in total`;
  return [...rows, [`${count} more`, "", from, "-", "-", "repeated failures", served]];
}

function msText(ms: number | null): string {
  return ms === null ? "-" : `${Math.round(ms)} ms`;
}

function publicPart(leadership: PastLeadership) {
  const {
    ending: _,
    stopMs: _stop,
    servedMs: _served,
    isDown: _down,
    process: _process,
    ...shown
  } = leadership;
  return shown;
}
