import { element } from "./element.js";
import { mark } from "./mark.js";
import { clockText } from "./format.js";
import { prose } from "./prose.js";
/** @import { ClusterVerdict } from "../../api/cluster_document.ts" */
/** @import { Child } from "./element.js" */
/** @import { Cluster } from "./types.ts" */

/** @typedef {{nowMs: number, isDisconnected: boolean}} View */

const NAMES = { ok: "", warning: "Warning", critical: "Critical" };
const SEVERITIES = { up: "ok", degraded: "warning", down: "critical", unknown: "warning" };
const FAILOVER_LOOKS = {
  ready: { severity: "ok", label: "" },
  planned: { severity: "warning", icon: "paused", label: "Planned work" },
  unprotected: { severity: "calm", icon: "standby", label: "" },
  impossible: { severity: "warning", label: "No failover" },
  unknown: { severity: "calm", icon: "unknown", label: "" },
};
const PAUSE_FINDINGS = ["paused", "paused-without-leader"];

/** @type {Pick<Cluster["service"], "state" | "sentence">} */
const DISCONNECTED = {
  state: "unknown",
  sentence: "The state of the service is unknown: this page has no connection to its master",
};

/**
 * Whether clients are served.
 * @param {Cluster} cluster
 * @param {View} view
 */
export function renderService({ service }, { nowMs, isDisconnected }) {
  const { state, sentence } = isDisconnected ? DISCONNECTED : service;
  return [element(
    "div",
    { class: `verdict service ${SEVERITIES[state]}` },
    mark(state === "unknown" ? state : SEVERITIES[state]),
    element("p", { class: "sentence", role: "status" }, ...prose(sentence, nowMs)),
  )];
}

/**
 * Whether a failover would work, and all findings about the cluster. No fact gets two banners.
 * @param {Cluster} cluster
 * @param {View} view
 */
export function renderVerdict(cluster, { nowMs, isDisconnected }) {
  const { paused, now, findings } = cluster;
  // Old problems are a lead, but old good news would mislead.
  const failover = isDisconnected ? undefined : cluster.failover;
  const summary = isDisconnected ? undefined : findings.find(({ severity }) => severity === "ok");
  const isPauseReason = paused !== null &&
    (failover?.state === "planned" || failover?.state === "impossible");
  const problems = findings.filter(({ name, severity }) =>
    severity !== "ok" && !(isPauseReason && name === "paused")
  );
  const isPauseShown = isPauseReason ||
    problems.some(({ name = "" }) => PAUSE_FINDINGS.includes(name));
  const time = isDisconnected ? `At ${clockText(Date.parse(now))}` : "";
  return [
    ...problems.map((finding) => renderFinding(finding, { time, nowMs })),
    paused !== null && !isPauseShown && renderPause(paused, nowMs),
    failover && renderFailover(failover, { summary, isPauseReason, nowMs }),
  ].filter((one) => one instanceof Element);
}

/**
 * @param {Cluster["failover"]} failover
 * @param {{summary: ClusterVerdict | undefined, isPauseReason: boolean, nowMs: number}} view `summary` is the finding of
 * a cluster without problems, which quotes every answer but `ready`, with its advice.
 */
function renderFailover(failover, { summary, isPauseReason, nowMs }) {
  const { sentence, advice } = summary ?? failover;
  return banner(
    FAILOVER_LOOKS[failover.state] ?? FAILOVER_LOOKS.unknown,
    element("p", { class: "sentence" }, ...prose(sentence, nowMs)),
    !sentence.includes(failover.sentence) &&
      element("p", { class: "advice" }, ...prose(failover.sentence, nowMs)),
    advice !== null && element("p", { class: "advice" }, ...prose(advice, nowMs)),
    isPauseReason && entryLink("paused"),
  );
}

/**
 * A box in the colour of a severity.
 * @param {{severity: string, icon?: string, label: string}} look
 * @param {Child[]} children
 */
export function banner({ severity, icon = severity, label }, ...children) {
  return element(
    "div",
    { class: `verdict ${severity}` },
    mark(icon),
    element(
      "div",
      { role: "status" },
      label !== "" && element("p", { class: "label" }, label),
      ...children,
    ),
  );
}

/**
 * @param {ClusterVerdict} finding
 * @param {{time: string, nowMs: number}} view
 */
function renderFinding({ name, severity, sentence, consequences, advice }, { time, nowMs }) {
  // Without a label for `ok`, because the sentence is enough.
  const label = [time, NAMES[severity] ?? "Unknown"].filter(Boolean).join(": ");
  return banner(
    { severity, icon: name === "paused" ? "paused" : severity, label },
    element("p", { class: "sentence" }, ...prose(sentence, nowMs)),
    consequences !== undefined && element(
      "ul",
      { class: "consequences" },
      ...consequences.map(({ name, sentence }) =>
        element("li", {}, ...prose(sentence, nowMs), " ", entryLink(name))
      ),
    ),
    advice !== null && element("p", { class: "advice" }, ...prose(advice, nowMs)),
    severity !== "ok" && entryLink(name),
  );
}

/**
 * Links to the finding's entry in the manual. The address is relative, because a proxy may add a prefix.
 * @param {string | undefined} name
 */
function entryLink(name) {
  return name && element("a", { href: `findings/${encodeURIComponent(name)}` }, `About ${name}`);
}

/**
 * @param {NonNullable<Cluster["paused"]>} pause
 * @param {number} nowMs
 */
function renderPause({ since, by, reason }, nowMs) {
  return banner(
    { severity: "warning", icon: "paused", label: "Failover is paused" },
    element(
      "p",
      { class: "sentence" },
      ...prose(`By ${by} since ${since}${reason ? `: ${reason}` : ""}`, nowMs),
    ),
    element("p", { class: "advice" }, ...prose("Run `masterd resume` to end the pause", nowMs)),
  );
}
