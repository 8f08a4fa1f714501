import { askForToken, fetchFromMaster, isDenied, signedIn } from "./access.js";
import { readEvents } from "./event_stream.js";
import { StreamTurn } from "./stream_turn.js";
/** @import { JournalEvent, LeaseStatus } from "../../api/cluster_document.ts" */
/** @import { Cluster, Link, ServerSentEvent } from "./types.ts" */

/** The lease arrives about once a second; without data for this time, check whether the master answers. */
const POLL_AFTER_MS = 3000;
/** A comment arrives every 15 s; without data for this time, the stream is dead even if it is open. */
const STREAM_TIMEOUT_MS = 20_000;
const POLL_TIMEOUT_MS = 3000;
const RETRY_DELAY_MS = 1500;

/**
 * @typedef {object} FeedListener
 * @property {(link: Link) => void} link
 * @property {(cluster: Cluster) => void} cluster
 * @property {(lease: LeaseStatus | null) => void} lease null if the lease is unknown
 * @property {(event: JournalEvent, id: string) => void} journal
 */

/**
 * Receives the state of the cluster from the master that served the page: from its event stream, or by
 * polling if there is no stream.
 */
export class ClusterFeed {
  /** @type {FeedListener} */
  #listener;
  /** When data arrived last, from the stream or by polling. */
  #receivedMs = performance.now();
  /** When the current stream sent data last; undefined before its first data. */
  /** @type {number | undefined} */
  #streamedMs;
  /** @type {string | undefined} */
  #lastEventId;
  #isPolling = false;
  #turn = new StreamTurn();

  /** @param {FeedListener} listener */
  constructor(listener) {
    this.#listener = listener;
  }

  /** Never ends. */
  async run() {
    // Timers may not have run while the page was hidden or the computer was asleep.
    document.addEventListener("visibilitychange", () => document.hidden || void this.#poll());
    while (true) {
      await signedIn();
      if (this.#turn.isHeld) await this.#stream();
      await this.#poll();
      // A random delay, so that not all pages reconnect at the same moment when a master is back.
      await delay(RETRY_DELAY_MS * (0.5 + Math.random()));
    }
  }

  async #stream() {
    const stream = new AbortController();
    const openedMs = performance.now();
    this.#streamedMs = undefined;
    const timer = setInterval(() => this.#checkStream(openedMs, stream), 1000);
    this.#turn.onLoss = () => stream.abort();
    try {
      await readEvents("api/v1/events", {
        lastEventId: this.#lastEventId,
        onData: () => this.#streamed(),
        onEvent: (event) => this.#handle(event),
        stream,
      });
    } catch {
      // The reason does not matter: the poll that follows checks whether the master answers at all.
    } finally {
      clearInterval(timer);
      this.#streamedMs = undefined;
    }
  }

  #streamed() {
    this.#receivedMs = this.#streamedMs = performance.now();
    this.#listener.link({ kind: "live" });
  }

  /**
   * @param {number} openedMs
   * @param {AbortController} stream
   */
  async #checkStream(openedMs, stream) {
    const nowMs = performance.now();
    if (nowMs - (this.#streamedMs ?? openedMs) > STREAM_TIMEOUT_MS) return stream.abort();
    if (nowMs - this.#receivedMs < POLL_AFTER_MS || this.#isPolling) return;
    const isReachable = await this.#poll();
    if (!isReachable) stream.abort();
  }

  /** Requests the cluster once; returns false without an answer. */
  async #poll() {
    await signedIn();
    const sinceMs = this.#receivedMs;
    this.#isPolling = true;
    try {
      const cluster = await fetchCluster();
      // Events that arrived during the request are newer.
      if (this.#receivedMs !== sinceMs) return true;
      this.#receivedMs = performance.now();
      if (this.#streamedMs === undefined) this.#listener.link({ kind: "polling" });
      this.#listener.cluster(cluster);
      return true;
    } catch {
      // Events may have arrived during the request.
      if (this.#receivedMs === sinceMs) this.#listener.link({ kind: "disconnected", sinceMs });
      return this.#receivedMs !== sinceMs;
    } finally {
      this.#isPolling = false;
    }
  }

  /** @param {ServerSentEvent} event */
  #handle({ type, id, data }) {
    if (id !== undefined) this.#lastEventId = id;
    const value = parseJson(data);
    if (value === undefined) return;
    if (type === "cluster") this.#listener.cluster(value);
    else if (type === "lease") this.#listener.lease(value);
    else if (type === "journal" && id !== undefined) this.#listener.journal(value, id);
  }
}

/** @returns {Promise<Cluster>} */
async function fetchCluster() {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), POLL_TIMEOUT_MS);
  try {
    const response = await fetchFromMaster("api/v1/cluster", { signal: limit.signal });
    if (isDenied(response)) askForToken();
    if (!response.ok) throw new Error(`No cluster: ${response.status}`);
    return await response.json();
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string} text */
function parseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** @param {number} ms */
function delay(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
