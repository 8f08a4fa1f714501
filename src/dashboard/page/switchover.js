import { maySendToken, offerHttps, tokenProblem } from "./access.js";
import { byId, element } from "./element.js";
import { patchChildren } from "./patch.js";
import { addressText, clockText } from "./format.js";
import { prose } from "./prose.js";
import { requestSwitchover } from "./switchover_request.js";
import { banner } from "./verdict.js";
/** @import { Cluster } from "./types.ts" */

/** A result describes a moment, and would later be taken for the state of the cluster. */
const RESULT_MS = 300_000;

const LOOKS = {
  running: { severity: "calm", icon: "starting", label: "Switching over …" },
  done: { severity: "ok", icon: "ok", label: "Done" },
  refused: { severity: "warning", icon: "warning", label: "Nothing was changed" },
  undone: { severity: "critical", icon: "critical", label: "The switchover has not succeeded" },
  unknown: { severity: "critical", icon: "unknown", label: "The outcome is unknown" },
};

/** @typedef {{atMs: number, nowMs: number, isCurrent: boolean, isDisconnected: boolean}} View */
/** @typedef {{outcome: keyof LOOKS, message: string, atMs: number}} Result */

/** Asks for the confirmation of a switchover, and shows its result. The token is stored only in the input field. */
export class Switchover {
  /** @type {() => void} */
  #redraw;
  /**
   * Undefined while no switchover can be started.
   * @type {Cluster | undefined}
   */
  #cluster;
  /** The leadership that the dialog asks about. Neither it nor the choice of targets changes under the operator's hand. */
  #epoch = "";
  /** @type {Result | undefined} */
  #result;

  /** @param {() => void} redraw */
  constructor(redraw) {
    this.#redraw = redraw;
    byId("switchover").addEventListener("click", () => this.#ask());
    byId("cancel").addEventListener("click", () => dialog().close());
    byId("question-form").addEventListener("submit", (event) => void this.#confirm(event));
    byId("switchover-result").addEventListener("click", ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      this.#setResult(undefined);
      byId("switchover").focus();
    });
  }

  /**
   * @param {Cluster} cluster
   * @param {View} view
   */
  show(cluster, view) {
    const isRunning = this.#result?.outcome === "running";
    const obstacle = isRunning ? undefined : findObstacle(cluster, view);
    this.#cluster = isRunning || obstacle !== undefined ? undefined : cluster;
    byId("switchover").hidden = !cluster.switchover;
    // Not `disabled`, which would take the focus away.
    byId("switchover").ariaDisabled = String(this.#cluster === undefined);
    const reason = obstacle === undefined
      ? []
      : prose(`No switchover from this page: ${obstacle}.`, view.nowMs);
    patchChildren(
      byId("switchover-obstacle"),
      reason.length === 0 ? [] : [element("span", {}, ...reason)],
    );
    patchChildren(byId("switchover-result"), renderResult(this.#result, view));
    const { leader } = cluster;
    const hasChanged = dialog().open && leader !== null && leader.epoch !== this.#epoch;
    patchChildren(
      byId("question-change"),
      hasChanged
        ? [
          new Text(
            `Leadership has changed: ${leaderText(leader)} leads now. Cancel, and choose again.`,
          ),
        ]
        : [],
    );
  }

  #ask() {
    const cluster = this.#cluster;
    if (!cluster?.leader?.epoch) return;
    if (!maySendToken()) return offerHttps();
    this.#epoch = cluster.leader.epoch;
    byId("question-text").textContent = `${
      leaderText(cluster.leader)
    } stops its program and hands leadership over to the selected master.`;
    targetSelect().replaceChildren(
      ...targetsOf(cluster).map((name) => element("option", { value: name }, name)),
    );
    openDialog("");
  }

  /** @param {Event} event */
  async #confirm(event) {
    const token = tokenInput().value.trim();
    const problem = tokenProblem(token);
    if (problem !== "") {
      event.preventDefault();
      return openDialog(problem);
    }
    const to = targetSelect().value;
    this.#cluster = undefined;
    this.#setResult({ outcome: "running", message: `${to} is to take over` });
    const { outcome, message } = await requestSwitchover({ to, epoch: this.#epoch }, token);
    this.#setResult(outcome === "denied" ? undefined : { outcome, message });
    if (outcome === "denied") openDialog(`The token was refused. ${message}.`);
  }

  /** @param {Omit<Result, "atMs"> | undefined} result */
  #setResult(result) {
    this.#result = result && { ...result, atMs: performance.now() };
    this.#redraw();
  }
}

/**
 * Why this page cannot start a switchover; undefined if it can.
 * @param {Cluster} cluster
 * @param {View} view
 */
function findObstacle(cluster, { isCurrent }) {
  const { leader, masters, paused, switchover } = cluster;
  if (masters.some(({ isSelf, connection }) => isSelf && connection === "none")) {
    return "this cluster has no elections in ZooKeeper";
  }
  if (!switchover) return "that requires `masterd.token-file`. Use `masterd switchover`";
  if (!isCurrent) return "its data is not current. Use the page of another master";
  if (paused !== null) return "failovers and switchovers are paused until `masterd resume`";
  if (leader === null) return "there is no leader";
  if (leader.epoch === null) return "the leader is not masterd";
  if (targetsOf(cluster).length === 0) return "no standby is in the queue";
}

/**
 * The standbys in the order of the queue.
 * @param {Cluster} cluster
 */
function targetsOf({ masters }) {
  return masters.filter(({ place }) => place !== null && place > 0).map(addressText);
}

/**
 * @param {Result | undefined} result
 * @param {View} view
 */
function renderResult(result, { atMs, nowMs, isDisconnected }) {
  if (result === undefined) return [];
  const isRunning = result.outcome === "running";
  const ageMs = atMs - result.atMs;
  if (!isRunning && ageMs > RESULT_MS) return [];
  const isLost = isRunning && isDisconnected;
  const { label, ...look } = LOOKS[isLost ? "unknown" : result.outcome];
  const message = isLost
    ? "The master of this page does not answer. Check on the page of another one which master leads"
    : result.message;
  return [banner(
    { ...look, label: `${clockText(nowMs - ageMs)} ${label}` },
    element("p", { class: "advice" }, ...prose(message, nowMs)),
    !isRunning && element("button", { type: "button" }, "Dismiss"),
  )];
}

/** @param {string} error why the token must be entered again; empty at first */
function openDialog(error) {
  byId("question-error").textContent = error;
  if (error !== "") tokenInput().value = "";
  if (!dialog().open) dialog().showModal();
  (tokenInput().value === "" ? tokenInput() : targetSelect()).focus();
}

/** @param {NonNullable<Cluster["leader"]>} leader */
function leaderText({ address, host, port }) {
  return host === null || port === null ? address : addressText({ host, port });
}

function tokenInput() {
  return /** @type {HTMLInputElement} */ (byId("token"));
}

function targetSelect() {
  return /** @type {HTMLSelectElement} */ (byId("target"));
}

function dialog() {
  return /** @type {HTMLDialogElement} */ (byId("question"));
}
