import { askForToken } from "./access.js";
import { masterNow } from "./clock.js";
import { ClusterFeed } from "./cluster_feed.js";
import { byId } from "./element.js";
import { renderHistory } from "./history.js";
import { renderJournal } from "./journal.js";
import { LeaseBar } from "./lease_bar.js";
import { isUpToDate, linkAt, renderLink, trustEndMs } from "./connection.js";
import { leaderEntry, renderMasters, renderServers } from "./masters.js";
import { patchChildren } from "./patch.js";
import { renderState } from "./state.js";
import { Switchover } from "./switchover.js";
import { renderService, renderVerdict } from "./verdict.js";
import { addressText } from "./format.js";
import { renderWorkers } from "./workers.js";
/** @import { LeaseStatus } from "../../api/cluster_document.ts" */
/** @import { Cluster, PageState, Received } from "./types.ts" */

const KEPT_EVENTS = 200;

/**
 * @typedef {object} View
 * @property {number} atMs by the clock of this page
 * @property {number} dataMs for which time the data is valid, by the clock of this page
 * @property {boolean} isDisconnected whether the master no longer answers
 * @property {boolean} isCurrent whether the data is up to date
 */

/** @type {PageState} */
const shown = { link: { kind: "connecting" }, cluster: undefined, lease: undefined, journal: [] };
const leaseBar = new LeaseBar();
const switchover = new Switchover(scheduleDraw);
let isDrawn = true;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let nextDraw;

/** Redraws the page soon, so that events that arrive together cause one redraw. */
function scheduleDraw() {
  if (!isDrawn) return;
  isDrawn = false;
  setTimeout(draw);
}

function draw() {
  isDrawn = true;
  const atMs = performance.now();
  const { cluster, lease } = shown;
  const link = linkAt(shown, atMs);
  const trustedMs = trustEndMs(shown) - atMs;
  clearTimeout(nextDraw);
  nextDraw = setTimeout(draw, trustedMs > 0 ? Math.min(trustedMs, 1000) : 1000);
  const isDisconnected = link.kind === "disconnected";
  byId("link").hidden = !byId("sign-in").hidden;
  byId("link").dataset.kind = link.kind;
  patchChildren(byId("link"), renderLink({ ...shown, link }, atMs));
  document.body.classList.toggle("disconnected", isDisconnected);
  if (cluster === undefined) return;
  byId("plain").hidden = true;
  byId("live").hidden = !byId("sign-in").hidden;
  patchChildren(byId("cluster-id"), [new Text(cluster.value.clusterId)]);
  // While the master is disconnected, the ages in its data do not increase.
  const dataMs = link.kind === "disconnected" ? link.sinceMs : atMs;
  const view = { atMs, dataMs, isDisconnected, isCurrent: isUpToDate(cluster.value, link) };
  drawCluster(cluster, view);
  leaseBar.show(lease, atMs);
  switchover.show(cluster.value, { ...view, nowMs: masterNow(cluster, atMs) });
  document.title = titleOf(cluster.value, view);
}

/**
 * @param {Received<Cluster>} cluster
 * @param {View} view
 */
function drawCluster(cluster, { atMs, dataMs, isDisconnected, isCurrent }) {
  const { value } = cluster;
  const nowMs = masterNow(cluster, atMs);
  patchChildren(byId("service"), renderService(value, { nowMs, isDisconnected }));
  patchChildren(byId("verdict"), renderVerdict(value, { nowMs, isDisconnected }));
  patchChildren(
    byId("masters"),
    renderMasters(value, { lease: shown.lease, nowMs, atMs, isCurrent, isDisconnected }),
  );
  patchChildren(byId("history"), renderHistory(value, { nowMs, isCurrent }));
  byId("zookeeper").hidden = value.servers === undefined;
  patchChildren(byId("servers"), renderServers(value));
  patchChildren(byId("state"), renderState(value));
  patchChildren(byId("workers"), renderWorkers(cluster, dataMs));
  patchChildren(byId("journal"), renderJournal(shown.journal, nowMs));
}

/**
 * The title of the tab.
 * @param {Cluster} cluster
 * @param {View} view
 */
function titleOf(cluster, { isDisconnected, isCurrent }) {
  const { leader, verdict, answeredBy, clusterId } = cluster;
  if (isDisconnected) return `Disconnected from ${addressText(answeredBy)}`;
  const sign = verdict.severity === "ok" ? "" : "! ";
  const own = leaderEntry(cluster);
  const name = own === undefined ? leader?.address : addressText(own);
  const noLeader = isCurrent ? "No leader" : "Leader unknown";
  const fact = own?.isSilent ? "does not answer" : "leads";
  const known = isCurrent ? `${name} ${fact}` : `Last known leader: ${name}`;
  const text = name === undefined ? noLeader : known;
  return `${sign}${text} - ${clusterId}`;
}

/**
 * @param {LeaseStatus | null} lease
 * @param {number} atMs
 */
function received(lease, atMs) {
  return lease === null ? undefined : { value: lease, atMs };
}

const feed = new ClusterFeed({
  link(link) {
    shown.link = link;
    scheduleDraw();
  },
  cluster(value) {
    const atMs = performance.now();
    shown.cluster = { value, atMs };
    shown.lease = received(value.lease, atMs);
    scheduleDraw();
  },
  lease(value) {
    shown.lease = received(value, performance.now());
    scheduleDraw();
  },
  journal(event, id) {
    shown.journal = [...shown.journal, { ...event, id }].slice(-KEPT_EVENTS);
    scheduleDraw();
  },
});

byId("zone").textContent = `Time zone: ${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
scheduleDraw();
if (document.body.dataset.access === "token") askForToken();
await feed.run();
