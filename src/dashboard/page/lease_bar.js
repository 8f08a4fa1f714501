import { element } from "./element.js";
/** @import { LeaseStatus } from "../../api/cluster_document.ts" */
/** @import { Received } from "./types.ts" */

const RENEWAL_MS = 250;

/**
 * How long leadership is guaranteed; decreases until the next message arrives.
 * @param {Received<LeaseStatus>} lease
 * @param {number} atMs by the clock of this page
 */
export function leaseLeftMs({ value, atMs: receivedMs }, atMs) {
  return Math.max(0, Math.min(value.leftMs - (atMs - receivedMs), value.lengthMs));
}

/**
 * @param {Received<LeaseStatus> | undefined} lease
 * @param {{atMs: number, isCurrent: boolean}} view
 */
export function renderLease(lease, { atMs, isCurrent }) {
  if (lease === undefined) return element("p", { class: "muted" }, "Lease: unknown");
  const leftMs = leaseLeftMs(lease, atMs);
  const { lengthMs } = lease.value;
  const text = `${(leftMs / 1000).toFixed(1)} s of ${(lengthMs / 1000).toFixed(1)} s`;
  const level = isCurrent ? levelOf(leftMs, lengthMs) : OUTDATED;
  return element(
    "div",
    { class: `lease ${level.name}` },
    element("p", {}, element("span", {}, "Lease ", level.text), element("b", {}, text)),
    element(
      "div",
      {
        class: "bar",
        role: "meter",
        "aria-label": "Lease of the leader",
        "aria-valuemin": 0,
        "aria-valuemax": lengthMs,
        "aria-valuenow": Math.round(leftMs),
        "aria-valuetext": text,
      },
      element("div", { class: "fill", id: "lease-fill" }),
    ),
  );
}

/** The leader may have renewed the lease without reaching this page. */
const OUTDATED = { name: "outdated", text: "unless it was renewed" };

/**
 * @param {number} leftMs
 * @param {number} lengthMs
 */
function levelOf(leftMs, lengthMs) {
  if (leftMs <= 0) return { name: "critical", text: "has expired, unless it was renewed" };
  if (leftMs < lengthMs / 4) return { name: "critical", text: "is about to expire" };
  if (leftMs < lengthMs / 2) return { name: "warning", text: "is not being renewed" };
  return { name: "ok", text: "is being renewed" };
}

/** Animates the bar between two messages. */
export class LeaseBar {
  /** @type {Animation | undefined} */
  #animation;
  /** @type {Element | undefined} */
  #fill;
  /** @type {Received<LeaseStatus> | undefined} */
  #lease;

  /**
   * @param {Received<LeaseStatus> | undefined} lease
   * @param {number} atMs
   */
  show(lease, atMs) {
    const fill = document.getElementById("lease-fill") ?? undefined;
    const isStill = matchMedia("(prefers-reduced-motion: reduce)").matches;
    const isNew = lease !== this.#lease || fill !== this.#fill;
    if (fill === undefined || lease === undefined) return this.#animation?.cancel();
    // With reduced motion, the bar changes only when the page is drawn, which is once a second.
    if (!isNew && !isStill) return;
    this.#move(fill, lease, { atMs, isStill });
    this.#fill = fill;
    this.#lease = lease;
  }

  /**
   * @param {HTMLElement} fill
   * @param {Received<LeaseStatus>} lease
   * @param {{atMs: number, isStill: boolean}} options
   */
  #move(fill, lease, { atMs, isStill }) {
    const before = getComputedStyle(fill).transform;
    const leftMs = leaseLeftMs(lease, atMs);
    this.#animation?.cancel();
    const now = `scaleX(${leftMs / lease.value.lengthMs})`;
    fill.style.transform = isStill ? now : "scaleX(0)";
    if (isStill || leftMs < RENEWAL_MS) return;
    const offset = RENEWAL_MS / leftMs;
    const later = `scaleX(${(leftMs - RENEWAL_MS) / lease.value.lengthMs})`;
    const frames = [
      { transform: before === "none" ? now : before },
      { transform: later, offset, easing: "linear" },
      { transform: "scaleX(0)" },
    ];
    this.#animation = fill.animate(frames, { duration: leftMs });
  }
}
