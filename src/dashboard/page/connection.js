import { masterNow } from "./clock.js";
import { element } from "./element.js";
import { mark } from "./mark.js";
import { addressText, clockText, masterUrl, secondsText } from "./format.js";
/** @import { Cluster, PageState } from "./types.ts" */

/** The longest normal time between two messages about the lease. */
const LEASE_INTERVALS_MS = { live: 1500, polling: 3000 };

/**
 * When the page must stop believing that its own master leads, by the clock of this page. If that master is frozen or cut
 * off, another one takes over after the lease, which is sooner than a request times out.
 * @param {PageState} shown
 */
export function trustEndMs({ link, cluster, lease }) {
  const isOfLeader = cluster?.value.masters.some(({ isSelf, role }) => isSelf && role === "leader");
  if (!isOfLeader || lease === undefined) return Infinity;
  if (link.kind !== "live" && link.kind !== "polling") return Infinity;
  return lease.atMs + Math.max(lease.value.leftMs, LEASE_INTERVALS_MS[link.kind]);
}

/**
 * The connection as the page shows it.
 * @param {PageState} shown
 * @param {number} atMs by the clock of this page
 * @returns {PageState["link"]}
 */
export function linkAt(shown, atMs) {
  const { link, lease } = shown;
  return lease && atMs >= trustEndMs(shown) ? { kind: "disconnected", sinceMs: lease.atMs } : link;
}

/**
 * Renders the connection to the master, the age of the data, and links to other masters.
 * @param {PageState} shown
 * @param {number} atMs by the clock of this page
 */
export function renderLink({ link, cluster }, atMs) {
  const { icon, name, text } = WORDS[link.kind];
  const status = element(
    "p",
    { role: "status" },
    mark(icon),
    element("b", {}, name),
    ` ${text.replace("MASTER", () => sourceText(cluster?.value))}`,
  );
  if (cluster === undefined) return [status];
  // Not read aloud by screen readers, because it changes every second.
  const time = element("p", { class: "time" }, clockText(masterNow(cluster, atMs)));
  if (link.kind !== "disconnected") return [status, time];
  const age = element("p", {}, `This data is ${secondsText(atMs - link.sinceMs)} old.`);
  return [status, age, ...renderOthers(cluster.value.masters)];
}

/** @param {Cluster | undefined} cluster */
function sourceText(cluster) {
  if (cluster === undefined) return "this master";
  const self = cluster.masters.find(({ isSelf }) => isSelf);
  const role = self === undefined || self.role === "unknown" ? "" : ` (${self.role})`;
  return addressText(cluster.answeredBy) + role;
}

/** @type {Readonly<Record<PageState["link"]["kind"], {icon: string, name: string, text: string}>>} */
const WORDS = {
  connecting: { icon: "starting", name: "Connecting", text: "to this master" },
  live: { icon: "ok", name: "Live", text: "from MASTER" },
  polling: {
    icon: "warning",
    name: "Polling every two seconds:",
    text: "no event stream from MASTER",
  },
  disconnected: {
    icon: "critical",
    name: "Disconnected",
    text: "from MASTER, which does not answer.",
  },
};

/** @param {import("../../api/cluster_document.ts").ClusterMaster[]} masters */
function renderOthers(masters) {
  const links = masters.filter(({ isSelf }) => !isSelf).flatMap((master) => {
    const href = masterUrl(master);
    return href === undefined
      ? []
      : [element("a", { href, rel: "noreferrer" }, addressText(master)), " "];
  });
  return links.length === 0 ? [] : [element("p", {}, "Other masters: ", ...links)];
}

/**
 * Whether the data is up to date. It is not if the master is stopping, no longer answers, or has no connection to
 * ZooKeeper. A leader knows its own state until its lease ends.
 * @param {Cluster} cluster
 * @param {PageState["link"]} link
 */
export function isUpToDate({ masters, leader }, link) {
  const self = masters.find(({ isSelf }) => isSelf);
  if (link.kind === "disconnected" || self?.role === "stopping") return false;
  // After a freeze, a master reads its own old publication until it notices that its session has ended.
  if (
    self && self.role !== "leader" && leader && self.host === leader.host &&
    self.port === leader.port
  ) {
    return false;
  }
  return self === undefined || self.role === "leader" ||
    self.connection === "connected" || self.connection === "none";
}
