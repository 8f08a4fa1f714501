import { since } from "./clock.js";
import { element, factList } from "./element.js";
import { renderLease } from "./lease_bar.js";
import { mark } from "./mark.js";
import { addressText, masterUrl, numberText, secondsText, timeText } from "./format.js";
/** @import { ClusterLeader, ClusterMaster, LeaseStatus } from "../../api/cluster_document.ts" */
/** @import { CommandStatus } from "../../supervisor/command_status.ts" */
/** @import { Cluster, Received } from "./types.ts" */

/**
 * @typedef {object} View
 * @property {Received<LeaseStatus> | undefined} lease
 * @property {number} nowMs by the clock of the master
 * @property {number} atMs by the clock of this page
 * @property {boolean} isDisconnected whether the master of this page no longer answers
 * @property {boolean} isCurrent whether the data is up to date
 */

/**
 * Renders the leader, then the other masters in the order of the queue.
 * @param {Cluster} cluster
 * @param {View} view
 */
export function renderMasters(cluster, view) {
  const { leader, masters } = cluster;
  const own = leaderEntry(cluster);
  const first = leader === null
    ? renderNoLeader(cluster, view)
    : renderLeader(leader, own, { cluster, ...view });
  const rest = masters.filter((master) => master !== own);
  // A publication ends before the queue is read again, so a dead leader can still have its place.
  const former = rest.find(({ epoch }) => cluster.history.some((past) => past.epoch === epoch));
  // Place 0 belongs to the leader, or to the next master if nobody is elected.
  const isVacant = leader === null && !former && !masters.some(({ isStarting }) => isStarting);
  const ahead = isVacant ? 0 : 1;
  return [
    first,
    ...rest.map((master) => renderMaster(master, { ahead, hasLed: master === former, ...view })),
  ];
}

/**
 * The published leader among the masters.
 * @param {Cluster} cluster
 */
export function leaderEntry({ leader, masters }) {
  return masters.find(({ host, port }) => host === leader?.host && port === leader.port);
}

/**
 * @param {Cluster} cluster
 * @param {View} view
 */
function renderNoLeader({ history }, { nowMs, isCurrent }) {
  if (!isCurrent) return renderUnknownLeader();
  const endedAt = history[0]?.endedAt ?? null;
  return element(
    "li",
    { key: "nobody", class: "master vacant" },
    heading("critical", "Vacant", element("span", { class: "name" }, "No leader")),
    endedAt !== null && element(
      "p",
      {},
      `Since ${timeText(endedAt, nowMs)}, for ${secondsText(since(endedAt, nowMs))}`,
    ),
  );
}

function renderUnknownLeader() {
  return element(
    "li",
    { key: "nobody", class: "master outdated" },
    heading("unknown", "Unknown", element("span", { class: "name" }, "Leader unknown")),
  );
}

/**
 * @param {ClusterLeader} leader
 * @param {ClusterMaster | undefined} own its entry among the masters
 * @param {{cluster: Cluster} & View} view
 */
function renderLeader(leader, own, { cluster, lease, nowMs, atMs, isCurrent }) {
  const name = own === undefined ? element("span", { class: "name" }, leader.address) : named(own);
  const isSilent = isCurrent && own?.isSilent === true;
  const [kind, icon, badge] = isSilent
    ? ["vacant", "critical", "Leader does not answer"]
    : isCurrent
    ? ["leader", "leader", "Leads"]
    : ["leader outdated", "unknown", "Last known leader"];
  return element(
    "li",
    { key: own === undefined ? "leader" : addressText(own), class: `master ${kind}` },
    heading(icon, badge, name, own?.isSelf === true),
    leader.since !== null &&
      element("p", {}, sinceText(leader.since, { nowMs, isCurrent: isCurrent && !isSilent })),
    // Without ZooKeeper, leadership has no time limit.
    !isSilent && own?.connection !== "none" && renderLease(lease, { atMs, isCurrent }),
    factList([
      ["Epoch", leader.epoch ?? "none: this leader is not masterd"],
      ["Service", leader.serviceAddress ?? null],
      ["Virtual IP", cluster.virtualIps?.join(", ") ?? null],
      ["Program units", describeUnits({ units: cluster.units, ...own })],
      ["Program", cluster.units ? null : cluster.program ?? null],
      ["Command", cluster.units ? null : describeCommand(cluster.command)],
      ["Memory", describeMemory(cluster.command)],
      ...factsOf(own, nowMs),
    ]),
  );
}

/**
 * @param {string} iso
 * @param {{nowMs: number, isCurrent: boolean}} view
 */
function sinceText(iso, { nowMs, isCurrent }) {
  const time = timeText(iso, nowMs);
  return isCurrent ? `For ${secondsText(since(iso, nowMs))}, since ${time}` : `Since ${time}`;
}

/**
 * @param {ClusterMaster} master
 * @param {{ahead: number, hasLed: boolean} & View} view
 */
function renderMaster(master, { ahead, hasLed, nowMs, isCurrent, isDisconnected }) {
  const { role, isRegistered, isSelf, isSilent, maintenance } = master;
  const isExpected = isRegistered && !isSilent || maintenance !== undefined;
  const kind = !isCurrent ? "outdated" : isExpected ? "registered" : "missing";
  return element(
    "li",
    { key: addressText(master), class: `master ${kind}` },
    isCurrent
      ? heading(
        isExpected ? role : "warning",
        placeText(master, { ahead, hasLed }),
        named(master),
        isSelf,
      )
      : heading("unknown", isDisconnected ? "Unknown" : answerText(master), named(master), isSelf),
    factList([
      // Masters in the queue are standbys.
      ["Role", !isRegistered || role === "standby" ? null : role],
      ["Reason", maintenance?.reason ?? null],
      ["Program units", describeUnits(master)],
      ...factsOf(master, nowMs),
    ]),
  );
}

/**
 * @param {string} icon
 * @param {string} badge
 * @param {Element} name
 * @param {boolean} isSelf
 */
function heading(icon, badge, name, isSelf = false) {
  return element(
    "div",
    { class: "heading" },
    element("p", { class: "badge" }, mark(icon), badge),
    element("h3", {}, name),
    isSelf && element("p", { class: "self" }, "this page"),
  );
}

/** @param {ClusterMaster} master */
function named(master) {
  const url = master.isSelf ? undefined : masterUrl(master);
  const text = addressText(master);
  return url === undefined
    ? element("span", { class: "name" }, text)
    : element("a", { class: "name", href: url, rel: "noreferrer" }, text);
}

/**
 * @param {ClusterMaster} master
 * @param {{ahead: number, hasLed: boolean}} queue
 */
function placeText(
  { place, isRegistered, isSilent, isStarting, maintenance, units },
  { ahead, hasLed },
) {
  if (maintenance !== undefined && place === null) return "In maintenance";
  if (!isRegistered) return "Missing";
  if (isSilent) return "Does not answer";
  if (isStarting) return `Elected, starts the ${units ? "units" : "command"}`;
  if (hasLed) return "Former leader";
  if (place === null) return "Not in the queue";
  return place <= ahead ? "Next in the queue" : `Number ${place - ahead + 1} in the queue`;
}

/**
 * What a master says about itself. That is all that is known while the queue cannot be read.
 * @param {ClusterMaster} master
 */
function answerText({ role, connection }) {
  if (role === "stopping") return "Stopping";
  if (connection === null || connection === "connected" || connection === "none") return "Unknown";
  return role === "standby" ? "Standby without ZooKeeper" : "Without ZooKeeper";
}

/**
 * @param {ClusterMaster | undefined} master
 * @param {number} nowMs
 * @returns {[string, Node | string | null][]}
 */
function factsOf(master, nowMs) {
  if (master === undefined) return [];
  const { connection, pid, version, startedAt, priority } = master;
  return [
    ["Priority", priority === undefined ? null : String(priority)],
    ["ZooKeeper", connection === null ? null : renderConnection(connection)],
    ["Process", pid === null ? null : String(pid)],
    ["masterd", version],
    ["Started", startedAt === null ? null : timeText(startedAt, nowMs)],
  ];
}

/**
 * The ZooKeeper servers as this master sees them.
 * @param {Cluster} cluster
 */
export function renderServers({ servers = [] }) {
  return servers.map(({ name, state, isWitness }) => {
    const isServing = ["leader", "follower", "observer", "standalone"].includes(state);
    return element(
      "p",
      { key: name, class: `state ${isServing ? "healthy" : "degraded"}` },
      mark(isServing ? "ok" : "warning"),
      element("b", {}, name),
      `${isWitness ? " (witness)" : ""}, ${state}`,
    );
  });
}

/** @param {string} connection */
function renderConnection(connection) {
  if (connection === "connected" || connection === "none") return connection;
  return element("span", { class: "problem" }, mark("warning"), connection);
}

/** @param {CommandStatus | null} command */
function describeCommand(command) {
  if (command === null) return null;
  const { kind, pid } = command;
  return typeof pid === "number" ? `${kind}, pid ${pid}` : kind;
}

/** @param {CommandStatus | null} command */
function describeMemory(command) {
  const { memoryBytes } = command ?? {};
  return memoryBytes === undefined ? null : `${numberText(Math.round(memoryBytes / 2 ** 20))} MiB`;
}

/** @param {Pick<ClusterMaster, "units" | "unitStep">} master */
function describeUnits({ units, unitStep }) {
  return units?.map(({ name, state }) =>
    `${name} (${name === unitStep?.unit ? unitStep.kind : state})`
  ).join(", ") ?? null;
}
