import { element, scrollRegion, unknownText } from "./element.js";
import { mark } from "./mark.js";
import { countText } from "./format.js";
/** @import { StateStatus } from "../../api/status.ts" */
/** @import { Cluster } from "./types.ts" */

/** @type {Readonly<Record<StateStatus["kind"], {icon: string, name: string}>>} */
const NAMES = {
  healthy: { icon: "ok", name: "Healthy" },
  recovering: { icon: "starting", name: "Recovering" },
  degraded: { icon: "warning", name: "Degraded" },
};

/**
 * The stored state as the leader reports it.
 * @param {Cluster} cluster
 */
export function renderState({ state, leader, hasLeaderAnswered }) {
  if (!hasLeaderAnswered) {
    return [unknownText(leader)];
  }
  if (state === null) return [element("p", { class: "muted" }, "No state is stored.")];
  const { kind, entries, lastError } = state;
  const { icon, name } = NAMES[kind];
  const count = entries === null
    ? "entries not counted yet"
    : countText(entries, "entry", "entries");
  return [
    element("p", { class: `state ${kind}` }, mark(icon), element("b", {}, name), `, ${count}`),
    lastError !== undefined && element("p", { class: "error" }, lastError),
    ...renderBroken(state),
  ].filter((part) => part !== false);
}

/** @param {StateStatus} state */
function renderBroken({ broken, brokenCount }) {
  if (brokenCount === 0) return [];
  const items = broken.map(({ name, problem }) =>
    element("li", { key: name }, element("b", {}, name), ` ${problem}`)
  );
  return [
    element("p", {}, `${countText(brokenCount, "entry", "entries")} cannot be read:`),
    scrollRegion("Broken entries", element("ul", { class: "broken" }, ...items)),
    brokenCount > broken.length &&
    element("p", { class: "muted" }, `${brokenCount - broken.length} more are not shown.`),
  ];
}
