import { type Acl, isZkError, joinPath, orGone, type Watcher, type ZooKeeper } from "#zookeeper";
import { AnySignal } from "../../base/async/any_signal.ts";
import { sleep } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { readChildren } from "../candidates.ts";
import type { ElectionLayout } from "../layout.ts";
import type { Leadership } from "../leadership.ts";
import {
  decodeRequest,
  encodeRecord,
  MAX_REQUESTS,
  type ProgramReply,
  type ProgramRequest,
  type ProgramStop,
  readProgramStop,
} from "./records.ts";
import { type Watching, watchUntil } from "../watch_loop.ts";

export interface FollowerOptions {
  layout: ElectionLayout;
  acl: readonly Acl[];
  participant: string;
  hasCommand: boolean;
  units?: readonly string[];
  /** Call `announce()` when it has changed. */
  validationMs?: () => number | undefined;
  onWanted: (wanted: "running" | "stopped", fromUnit?: string) => void;
  /** Called once for each request. The signal aborts when nobody waits for the reply any more. */
  act: (request: ProgramRequest, signal: AbortSignal) => Promise<ProgramReply>;
  logger: Logger;
}

const CURRENT_INTERVAL_MS = 10;

interface Task {
  readonly session: string;
  readonly withdrawn: AbortController;
  reply?: ProgramReply;
}

/** The part of a master in records.ts: it follows whether the program is stopped, and executes requests. */
export class ProgramFollower {
  readonly #options: FollowerOptions;
  /** The session on which the node has not changed since it was read. */
  readonly #current = new LatestValue<ZooKeeper | undefined>(undefined);
  /** By the ID of their request. They outlast a session, so that none is executed twice. */
  readonly #tasks = new Map<string, Task>();
  #start = new AbortController();
  #stop: ProgramStop | undefined;
  #onReply = () => {};

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  /** Aborts at the next `program start`. */
  get nextStart(): AbortSignal {
    return this.#start.signal;
  }

  /**
   * Returns when each stop from before the election has been reported, or the signal aborts. That normally takes no request: ZooKeeper
   * sends the event of a watch before any later reply, such as the one that has confirmed the leadership.
   */
  async untilCurrent(
    leadership: Pick<Leadership, "latchCheck" | "isForced">,
    signal: AbortSignal,
  ): Promise<void> {
    // Without ZooKeeper, what this process has last read must do.
    if (leadership.isForced) return this.#reportWanted();
    // Polled, because the latch check changes, too, if the leadership outlasts its session.
    while (!signal.aborted && this.#current.value !== leadership.latchCheck?.zk) {
      await sleep(CURRENT_INTERVAL_MS, signal);
    }
  }

  /** Runs until the signal aborts; rejects when the session ends. */
  async followStop(zk: ZooKeeper, signal: AbortSignal): Promise<void> {
    const { layout, logger } = this.#options;
    let watch: Watcher | undefined;
    await watchUntil(zk, async (round) => {
      watch ??= () => {
        if (this.#current.value === zk) this.#current.set(undefined);
        round.watch();
      };
      const stop = await readProgramStop(zk, { ...round, layout, watch });
      if (stop && (!this.#stop || stop.unit !== this.#stop.unit)) {
        logger.warn("an operator has stopped the program", {
          by: stop.by,
          fromUnit: stop.unit,
          reason: stop.reason ?? undefined,
        });
      } else if (!stop && this.#stop) logger.info("the program may run again");
      this.#stop = stop;
      this.#reportWanted();
      if (!round.hasChanged()) this.#current.set(zk);
    }, { signal });
  }

  /** Runs until the signal aborts; rejects when the session ends. */
  async followRequests(zk: ZooKeeper, signal: AbortSignal): Promise<void> {
    const { hasCommand } = this.#options;
    const units = [...this.#options.units ?? []];
    let written: string | undefined;
    await watchUntil(zk, async (round) => {
      this.#onReply = round.watch;
      await this.#readRequests(zk, round);
      const replies = [...this.#tasks].flatMap(([id, { session, reply }]) =>
        reply ? [{ id, session, ...reply }] : []
      );
      const validationMs = this.#options.validationMs?.();
      const content = [validationMs, ...replies.map(({ id }) => id)].join();
      if (content === written) return;
      const record = { hasCommand, validationMs, units, replies };
      await this.#write(zk, encodeRecord(record), signal);
      written = content;
    }, { signal });
  }

  /** Updates the node of this master after a change of its settings. */
  announce(): void {
    this.#onReply();
  }

  /** If the unit of a stop is no longer listed, it is unknown which ones may run, so none does. */
  #reportWanted(): void {
    const { units, onWanted } = this.#options;
    onWanted(this.#stop ? "stopped" : "running", units?.find((unit) => unit === this.#stop?.unit));
  }

  async #readRequests(
    zk: ZooKeeper,
    watching: Watching,
  ): Promise<void> {
    const { requests } = this.#options.layout.program;
    const { signal } = watching;
    const ids = await zk.exists(requests, watching)
      ? await readChildren(zk, requests, watching)
      : [];
    for (const [id, { withdrawn }] of this.#tasks) {
      if (ids.includes(id)) continue;
      withdrawn.abort();
      this.#tasks.delete(id);
    }
    for (const id of ids.filter((id) => !this.#tasks.has(id))) {
      if (this.#tasks.size >= MAX_REQUESTS) return;
      const node = await zk.getData(joinPath(requests, id), { signal }).catch((error) => {
        if (!isZkError(error, "NoNode", "NoAuth")) throw error;
      });
      const request = node ? decodeRequest(node.data) : undefined;
      const task = { session: String(zk.credentials.id), withdrawn: new AbortController() };
      this.#tasks.set(id, task);
      if (!request?.sessions.includes(task.session)) continue;
      void this.#execute(request, task, { zk, signal });
    }
  }

  /** Never rejects, and ends with the signal. */
  async #execute(
    request: ProgramRequest,
    task: Task,
    { zk, signal }: { zk: ZooKeeper; signal: AbortSignal },
  ): Promise<void> {
    const { act, logger } = this.#options;
    using ended = new AnySignal([signal, task.withdrawn.signal]);
    try {
      await this.#current.until((current) => current === zk, ended);
      if (request.action === "start") {
        this.#start.abort();
        this.#start = new AbortController();
      }
      task.reply = await act(request, ended.signal);
    } catch (error) {
      if (ended.signal.aborted) return;
      task.reply = { outcome: "failed", message: describeError(error), isLeader: false };
    }
    const { outcome, message } = task.reply;
    if (message) {
      logger[outcome === "done" ? "info" : "warn"]("request answered", {
        action: request.action,
        outcome,
        result: message,
      });
    }
    this.#onReply();
  }

  async #write(zk: ZooKeeper, data: Uint8Array, signal: AbortSignal): Promise<void> {
    const { layout: { program: { masters } }, participant, acl } = this.#options;
    const path = joinPath(masters, participant);
    if (await orGone(zk.setData(path, data, { signal }))) return;
    await zk.createPath(masters, { acl, signal });
    await zk.create(path, data, { acl, signal });
  }
}
