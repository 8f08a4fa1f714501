import type { Configuration } from "../../../config/configuration.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { abandonAfter } from "../../../base/async/abortable.ts";
import {
  describeFailedSwitchover,
  describeFencing,
  type Outage,
  type PastLeadership,
} from "../../../election/history.ts";
import {
  type BoundedLeadership,
  gapText,
  lastServiceMs,
  openOutage,
  withGapBounds,
} from "../../../election/history_gaps.ts";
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
    const leaderships = withGapBounds(await read(configuration, signal));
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

export function historyTable(leaderships: readonly BoundedLeadership[], style: Style): string {
  const rows = leaderships.flatMap((one, index) =>
    rowsOf(one, { previous: leaderships[index + 1], next: leaderships[index - 1] })
  );
  const titles = ["LED BY", "EPOCH", "FROM", "UNTIL", "GAP BEFORE", "CAUSE", ""];
  return table(titles, rows, styledTitles(style));
}

/** The leadership, its outages, and the leaderships before it that have no entry. */
function rowsOf(
  leadership: BoundedLeadership,
  { previous, next }: { previous?: PastLeadership; next?: PastLeadership },
): string[][] {
  const { epoch, publishedAt, endedAt, cause, outages = [], omitted, stoppedAt } = leadership;
  const gap = stoppedAt === undefined ? gapText(leadership) : "-";
  const servedAt = next && new Date(lastServiceMs(leadership)).toJSON();
  const end = endedAt ?? (servedAt ? `after ${servedAt}` : "-");
  const remarks = remarksOn(leadership, previous);
  // The gap before the next leadership includes an outage that has lasted until then.
  const isInGap = ({ until }: Outage): boolean =>
    until === null && next !== undefined && !next.omitted;
  const rows = [
    [formatHostPort(leadership), epoch, publishedAt, end, gap, cause, remarks],
    ...outages.map((one) => stoppedAt && one === outages.at(-1) ? startingAt(stoppedAt, one) : one)
      .filter((one) => !isInGap(one)).map((one) => outageRow(one, next?.omitted?.from)),
  ];
  if (omitted === undefined) return rows;
  const { count, from, servedMs } = omitted;
  const served = `served for ${msText(servedMs)} in total`;
  return [...rows, [`${count} more`, "", from, "-", "-", "repeated failures", served]];
}

function startingAt(from: string, outage: Outage): Outage {
  const earlierMs = Math.max(0, Date.parse(outage.from) - Date.parse(from)) || 0;
  return { ...outage, from, downMs: outage.downMs === null ? null : outage.downMs + earlierMs };
}

function remarksOn(
  leadership: BoundedLeadership,
  previous: PastLeadership | undefined,
): string {
  const { cause, omitted, isForced, wasKilled, afterStop, stoppedAt, fencings = [] } = leadership;
  const firstCause = previous && !omitted && openOutage(previous)?.cause;
  // The program of a frozen master serves until its guard kills it, which no other host sees.
  const beginsWithSilence = cause === "expired" && previous?.ending === null && !firstCause &&
    leadership.gapMs !== null && leadership.maxGapMs === undefined;
  // Each planned move begins with a stop, and each lost lease with the lack of ZooKeeper.
  const implied = [cause, "command stopped", "zookeeper unavailable"];
  return [
    describeFailedSwitchover(leadership),
    isForced && "forced takeover",
    stoppedAt && "the program was stopped before",
    firstCause && !implied.includes(firstCause) && `the gap began with: ${firstCause}`,
    beginsWithSilence && "since the last heartbeat; shorter if only the master was frozen",
    wasKilled && "warning: its command was killed at the end",
    afterStop === "failed" && "warning: its after-stop hook had failed at the end",
    afterStop === "unconfirmed" && fencings.length === 0 &&
    "warning: replaced without proof that its after-stop hook had succeeded",
    ...fencings.map((one) => `${describeFencing(one)} (${one.by}, ${one.at})`),
  ].filter(Boolean).join("; ");
}

/** `nextAt` is the start of the next leadership, if there is one. */
function outageRow(
  { from, until, downMs, count, cause, failedTarget }: Outage,
  nextAt: string | undefined,
): string[] {
  // A host check may test something other than the service.
  const state = cause === "host check failed" ? "possibly down" : "down";
  const ms = downMs ?? Date.parse(nextAt ?? "") - Date.parse(from);
  const length = ms >= 0
    ? `${state} for ${msText(ms)}${count > 1 ? " in total" : ""}`
    : `${state} since then`;
  return [
    count > 1 ? `  ${count} outages` : "  outage",
    "",
    from,
    until ?? nextAt ?? "-",
    "",
    cause,
    [length, describeFailedSwitchover({ failedTarget })].filter(Boolean).join("; "),
  ];
}

function msText(ms: number): string {
  return `${Math.round(ms)} ms`;
}

function publicPart(leadership: BoundedLeadership) {
  const {
    lastServedAt: _lastServed,
    ending: _,
    target: _target,
    stopMs: _stop,
    servedMs: _served,
    isDown: _down,
    process: _process,
    ...shown
  } = leadership;
  return shown;
}
