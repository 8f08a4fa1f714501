import { getDataIfExists, type NodeData, type Watcher, type ZooKeeper } from "#zookeeper";
import type { Logger } from "../../base/log/logger.ts";
import { LONGEST_UNIT_WAIT_MS, monotonicNow } from "../../base/clock.ts";
import type { ElectionLayout } from "../layout.ts";
import type { SwitchoverState } from "./protocol.ts";
import { readCandidates } from "../candidates.ts";
import { decodeReady, decodeRequest, type SwitchoverRequest } from "./documents.ts";

/**
 * Reads the state of switchovers for one candidate. The timeout of a request starts when this
 * candidate first sees it, so that no clocks of different hosts are compared.
 */
export class SwitchoverReader {
  readonly #zk: ZooKeeper;
  readonly #layout: ElectionLayout;
  readonly #logger: Logger;
  #isReported = false;
  #seen: { id: string; deadline: number } | undefined;

  constructor(zk: ZooKeeper, options: { layout: ElectionLayout; logger: Logger }) {
    this.#zk = zk;
    this.#layout = options.layout;
    this.#logger = options.logger;
  }

  /** Until when a request is valid, on the clock of monotonicNow(). */
  deadlineOf({ id, timeoutMs, waitsForUnits }: SwitchoverRequest): number {
    const limitMs = waitsForUnits ? LONGEST_UNIT_WAIT_MS : timeoutMs;
    if (this.#seen?.id !== id) this.#seen = { id, deadline: monotonicNow() + limitMs };
    return this.#seen.deadline;
  }

  /** The current switchover, if there is one; watches everything that may change it. */
  async read(
    options: { watch: Watcher; signal: AbortSignal },
  ): Promise<SwitchoverState | undefined> {
    const { request: path, ready: readyPath } = this.#layout.switchover;
    const node = await getDataIfExists(this.#zk, path, options);
    const request = node && this.#decode(path, node);
    if (request === undefined || monotonicNow() >= this.deadlineOf(request)) return undefined;
    const [ready, queue] = await Promise.all([
      getDataIfExists(this.#zk, readyPath, options),
      readCandidates(this.#zk, this.#layout, options),
    ]);
    const id = ready && decodeReady(ready.data);
    return { request, queue, ready: id && { id, owner: ready.stat.ephemeralOwner } || undefined };
  }

  // A persistent node was not created by masterd, and nobody would ever delete it.
  #decode(path: string, { data, stat }: NodeData): SwitchoverRequest | undefined {
    const request = stat.ephemeralOwner === 0n ? undefined : decodeRequest(data);
    if (request === undefined && !this.#isReported) {
      this.#isReported = true;
      this.#logger.warn("ignoring an invalid switchover request", { path });
    }
    return request;
  }
}
