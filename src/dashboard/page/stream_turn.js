/**
 * A browser opens at most six connections to a master for all of its tabs, and each event stream keeps one. The others
 * must remain for polls, switchovers and further tabs.
 */
const MAX_STREAMS = 3;

/** Decides whether this tab may have an event stream: only those that were opened or used last do. */
export class StreamTurn {
  /** Called when this tab must close its stream. */
  onLoss = () => {};
  // Web Locks would be simpler, but a page without HTTPS has none. The messages contain nothing about the cluster.
  #channel = new BroadcastChannel("masterd-streams");
  #id = Math.random();
  #usedAt = 0;
  /**
   * The tabs that were used after this one.
   * @type {Set<number>}
   */
  #newer = new Set();

  constructor() {
    this.#channel.onmessage = ({ data }) => this.#note(data);
    document.addEventListener("visibilitychange", () => document.hidden || this.#claim());
    addEventListener("focus", () => this.#claim());
    addEventListener("pagehide", () => this.#channel.postMessage({ id: this.#id, usedAt: 0 }));
    this.#claim();
  }

  get isHeld() {
    return this.#newer.size < MAX_STREAMS;
  }

  #claim() {
    this.#usedAt = Date.now();
    this.#newer.clear();
    this.#channel.postMessage({ id: this.#id, usedAt: this.#usedAt });
  }

  /** @param {{id: number, usedAt: number}} other `usedAt` is 0 if the tab was closed */
  #note({ id, usedAt }) {
    if (usedAt >= this.#usedAt) this.#newer.add(id);
    else this.#newer.delete(id);
    if (!this.isHeld) this.onLoss();
  }
}
