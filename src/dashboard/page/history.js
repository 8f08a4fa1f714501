import { since } from "./clock.js";
import { element, scrollRegion } from "./element.js";
import { leaderEntry } from "./masters.js";
import { mark } from "./mark.js";
import { addressText, countText, durationText, secondsText, timeText } from "./format.js";
/** @import { PastLeadership } from "../../api/cluster_document.ts" */
/** @import { OutageCause } from "../../election/history.ts" */
/** @import { Cluster } from "./types.ts" */

/** Failovers after a crash are faster; after a longer gap, a session probably had to expire first. */
const LONG_GAP_MS = 1000;

/**
 * The leaderships, newest first, with the gaps between them.
 * @param {Cluster} cluster
 * @param {{nowMs: number, isCurrent: boolean}} view
 */
export function renderHistory(cluster, { nowMs, isCurrent }) {
  const { history, leader } = cluster;
  const activeEpoch = isCurrent && !leaderEntry(cluster)?.isSilent ? leader?.epoch : undefined;
  if (history.length === 0) {
    return [element("p", { class: "muted" }, isCurrent ? "None recorded yet." : "Unknown.")];
  }
  const items = history.flatMap((leadership, index) => [
    ...(index === 0 && leader === null && isCurrent ? [renderOpenGap(leadership)] : []),
    ...renderFencings(leadership, nowMs),
    renderLeadership(leadership, {
      nowMs,
      isActive: leadership.epoch === activeEpoch && !leadership.isForced,
      next: history[index - 1],
    }),
    ...renderHook(leadership),
    ...renderOutages(leadership, { nowMs, next: history[index - 1] }),
    renderGap(leadership),
    ...renderOmitted(leadership, nowMs),
  ]);
  return [
    element("p", {}, summaryOf(history)),
    scrollRegion("Timeline of leaderships", element("ol", { class: "timeline" }, ...items)),
  ];
}

/** @param {readonly PastLeadership[]} history */
function summaryOf(history) {
  const gaps = history.flatMap(({ gapMs }) => gapMs === null ? [] : [gapMs]).sort((a, b) => a - b);
  const count = countText(history.length, "leadership");
  if (gaps.length === 0) return `${count}, no gap measured`;
  const middle = durationText(gaps[Math.floor(gaps.length / 2)] ?? 0);
  const longest = durationText(gaps.at(-1) ?? 0);
  const unknown = history.filter(({ gapMs, cause }) => gapMs === null && cause !== "first").length;
  return unknown === 0
    ? `${count}; gaps without service: median ${middle}, longest ${longest}`
    : `${count}; ${
      countText(unknown, "gap")
    } of unknown length; the others: median ${middle}, longest ${longest}`;
}

/** @param {PastLeadership} leadership */
function renderHook(leadership) {
  const { afterStop = "succeeded" } = leadership;
  if (afterStop === "succeeded" || afterStop === "unconfirmed" && leadership.fencings) return [];
  const text = afterStop === "failed"
    ? "Its after-stop hook had failed at the end"
    : "Replaced without proof that its after-stop hook had succeeded";
  return [
    element(
      "li",
      { key: `hook of ${keyOf(leadership)}`, class: "gap long" },
      mark("warning"),
      text,
    ),
  ];
}

/**
 * @param {PastLeadership} leadership
 * @param {number} nowMs
 */
function renderFencings(leadership, nowMs) {
  return (leadership.fencings ?? []).map(({ host, proof, by, at }, index) =>
    element(
      "li",
      { key: `fencing ${index} after ${keyOf(leadership)}`, class: "gap long" },
      mark("warning"),
      element("b", {}, host),
      ` ${PROOFS[proof]} (${by}, ${timeText(at, nowMs)})`,
    )
  );
}

const PROOFS = {
  off: "was fenced",
  operator: "was declared off by an operator",
  watchdog: "could not be fenced, so the fallback relied on its watchdog",
};

/** @param {PastLeadership} last */
function renderOpenGap({ epoch }) {
  return element("li", { key: `now after ${epoch}`, class: "gap open" }, "No leader now");
}

/**
 * @param {PastLeadership} leadership
 * @param {{nowMs: number, isActive: boolean, next: PastLeadership | undefined}} view
 */
function renderLeadership(leadership, { nowMs, isActive, next }) {
  const { epoch, host, port, publishedAt, endedAt, isForced } = leadership;
  // If its end was not recorded, it ended before the next one began.
  const end = endedAt ?? next?.publishedAt ?? null;
  const length = secondsText(since(publishedAt, end === null ? nowMs : Date.parse(end)));
  const limit = endedAt === null && !isActive ? "at most " : "";
  const duration = end === null && !isActive ? "last known leader" : `for ${limit}${length}`;
  return element(
    "li",
    { key: keyOf(leadership), class: isActive ? "leadership active" : "leadership" },
    element("b", {}, addressText({ host, port })),
    element("span", {}, isActive ? `${duration} so far` : duration),
    element(
      "span",
      { class: "muted" },
      element("time", { datetime: publishedAt }, `from ${timeText(publishedAt, nowMs)}`),
      ", ",
      element("span", { class: "nowrap" }, isForced ? "forced takeover" : `epoch ${epoch}`),
    ),
  );
}

/**
 * A forced leadership has the epoch of an earlier one.
 * @param {PastLeadership} leadership
 */
function keyOf({ epoch, publishedAt, isForced }) {
  return isForced ? `forced at ${publishedAt}` : epoch;
}

/**
 * @param {PastLeadership} leadership
 * @param {{nowMs: number, next: PastLeadership | undefined}} view
 */
function renderOutages(leadership, { nowMs, next }) {
  // The gap before the next leadership includes an outage that has lasted until then.
  const outages = withEarlierStop(leadership).filter(({ until }) =>
    until !== null || next === undefined || next.omitted
  );
  return outages.map(({ from, downMs, count, cause, failedTarget }, index) =>
    element(
      "li",
      { key: `outage ${index} of ${keyOf(leadership)}`, class: "gap long" },
      mark("warning"),
      element(
        "b",
        {},
        countText(count, cause === "host check failed" ? "possible outage" : "outage"),
      ),
      `${downMs === null ? "" : ` for ${durationText(downMs)}`}` +
        `${from === leadership.stoppedAt ? "" : " in this leadership"}, ` +
        `from ${timeText(from, nowMs)}, ${reasonOf({ cause, failedTarget })}`,
    )
  );
}

/**
 * The outages of a leadership. If the program was stopped before it, the oldest one begins then.
 * @param {PastLeadership} leadership
 */
function withEarlierStop({ outages = [], stoppedAt }) {
  return outages.map((one) => {
    if (stoppedAt === undefined || one !== outages.at(-1)) return one;
    const earlierMs = Math.max(0, Date.parse(one.from) - Date.parse(stoppedAt)) || 0;
    return { ...one, from: stoppedAt, downMs: one.downMs === null ? null : one.downMs + earlierMs };
  });
}

/**
 * @param {PastLeadership} leadership
 * @param {number} nowMs
 */
function renderOmitted(leadership, nowMs) {
  if (leadership.omitted === undefined) return [];
  const { count, from, servedMs } = leadership.omitted;
  return [element(
    "li",
    { key: `omitted before ${keyOf(leadership)}`, class: "gap long" },
    mark("warning"),
    element("b", {}, countText(count, "failed leadership")),
    ` from ${timeText(from, nowMs)}, with ${durationText(servedMs)} of service`,
  )];
}

/**
 * The time without service before a leadership, and its cause.
 * @param {PastLeadership} leadership
 */
function renderGap(leadership) {
  const { maxGapMs, cause, failedTarget } = leadership;
  const gapMs = maxGapMs ?? leadership.gapMs;
  const key = `gap before ${keyOf(leadership)}`;
  if (cause === "first") {
    return element("li", { key, class: "gap" }, "The first leadership of this cluster");
  }
  const reason = reasonOf({ cause, failedTarget });
  if (leadership.stoppedAt !== undefined) {
    return element("li", { key, class: "gap" }, `The stopped program moved ${reason}`);
  }
  const isLong = gapMs === null || gapMs >= LONG_GAP_MS || failedTarget !== undefined;
  const length = gapMs === null ? "A gap of unknown length" : durationText(gapMs);
  return element(
    "li",
    { key, class: isLong ? "gap long" : "gap" },
    isLong && mark("warning"),
    element("b", {}, maxGapMs === undefined ? length : `At most ${length}`),
    `${gapMs === null ? "" : " without service"}, ${reason}`,
  );
}

/** @param {{cause: keyof typeof REASONS, failedTarget?: string}} gap */
function reasonOf({ cause, failedTarget }) {
  const reason = REASONS[cause] ?? REASONS.unknown;
  return failedTarget === undefined
    ? reason
    : `${reason}; the switchover to ${failedTarget} failed`;
}

/** @type {Readonly<Record<Exclude<PastLeadership["cause"], "first"> | OutageCause, string>>} */
const REASONS = {
  switchover: "at a switchover",
  stopped: "after a stop",
  crashed: "after a crash",
  expired: "after the session expired",
  "zookeeper unavailable": "after ZooKeeper was unavailable",
  "command failed": "after the program failed",
  failback: "at a failback",
  maintenance: "for maintenance",
  "rolling restart": "at a rolling restart",
  drill: "at a drill",
  "host check failed": "after the host check failed",
  "address failed": "after a virtual IP address failed",
  "storage failed": "after the storage failed",
  "host unfit": "after the host became unfit",
  "forced takeover ended": "at the end of a forced takeover",
  "command stopped": "after the program was stopped",
  "move cancelled": "for a move that was cancelled",
  various: "for various reasons",
  unknown: "for an unknown reason",
};
