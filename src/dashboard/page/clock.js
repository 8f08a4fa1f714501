/** @import { Received } from "./types.ts" */

/**
 * The master's time, calculated from its last message, because the browser's clock may be wrong.
 * @param {Received<{now: string}>} cluster
 * @param {number} atMs by the clock of this page
 */
export function masterNow(cluster, atMs) {
  return Date.parse(cluster.value.now) + (atMs - cluster.atMs);
}

/**
 * Milliseconds from an ISO time until another time; 0 if the clocks of two hosts disagree.
 * @param {string} iso
 * @param {number} untilMs
 */
export function since(iso, untilMs) {
  return Math.max(0, untilMs - Date.parse(iso));
}
