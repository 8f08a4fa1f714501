import type { ZooKeeper } from "#zookeeper";
import { aborted } from "../../base/async/abortable.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { type Candidates, ElectionReader } from "../../diagnosis/collect/election_reader.ts";
import { AuditRecordReader } from "../../api/access/audit_records.ts";
import type { ElectionLayout } from "../../election/layout.ts";
import { type Pause, readPause } from "../../election/pause.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { SessionSource } from "../../coordination/services.ts";
import type { AuditLog } from "../access/audit_log.ts";
import type { FollowedValues, MasterObserver } from "../master_observer.ts";
import { whileTrue } from "./viewers.ts";
import { followByEachSession, watchUntil } from "../../election/watch_loop.ts";

export interface ElectionWatchOptions {
  layout: ElectionLayout;
  pause: LatestValue<Pause | undefined>;
  /** Whether there are viewers who need the candidates of the election. */
  wanted: LatestValue<boolean>;
  audit: Pick<AuditLog, "record">;
  logger: Logger;
}

/** Limits the load if the queue changes continuously. */
const MIN_PAUSE_MS = 50;

/** Watches the pause, the requests of operators and, while there are viewers, the candidates of the election. */
export class ElectionWatch implements MasterObserver {
  /** Undefined while there are no viewers. */
  readonly candidates = new LatestValue<Candidates | undefined>(undefined);
  readonly #options: ElectionWatchOptions;
  #reader: { zk: ZooKeeper; reader: ElectionReader } | undefined;

  constructor(options: ElectionWatchOptions) {
    this.#options = options;
  }

  async follow({ zookeeper: source }: FollowedValues, signal: AbortSignal): Promise<void> {
    if (source === undefined) return await aborted(signal);
    const { wanted } = this.#options;
    await runTogether([
      (signal) => this.#watchPause(source, signal),
      (signal) => this.#watchRequests(source, signal),
      (signal) => whileTrue(wanted, (signal) => this.#watchQueue(source, signal), signal),
    ], signal);
  }

  async #watchPause(source: SessionSource, signal: AbortSignal): Promise<void> {
    const { layout: { pause: path }, pause, logger } = this.#options;
    await followByEachSession({
      source,
      follow: (zk, signal) =>
        watchUntil(zk, async (options) => {
          const found = await readPause(zk, path, options);
          pause.set(unlessSame(pause.value, found));
        }, { signal }),
      failure: "cannot watch whether failovers are paused",
      logger,
    }, signal);
  }

  async #watchRequests(source: SessionSource, signal: AbortSignal): Promise<void> {
    const { layout, audit, logger } = this.#options;
    const reader = new AuditRecordReader(
      layout.audit,
      ({ id: _, action, ...details }) => audit.record(`${action} requested`, details),
    );
    await followByEachSession({
      source,
      follow: (zk, signal) => reader.follow(zk, signal),
      failure: "cannot read the records for the audit log",
      logger,
    }, signal);
  }

  async #watchQueue(source: SessionSource, signal: AbortSignal): Promise<void> {
    try {
      await followByEachSession({
        source,
        follow: (zk, signal) => this.#readContinuously(zk, signal),
        failure: "cannot watch the candidates of the election",
        logger: this.#options.logger,
      }, signal);
    } finally {
      this.candidates.set(undefined);
    }
  }

  async #readContinuously(zk: ZooKeeper, signal: AbortSignal): Promise<void> {
    const reader = this.#readerOf(zk);
    await watchUntil(zk, async ({ watch }) => {
      this.candidates.set(await reader.read(signal, watch));
    }, { settleMs: () => MIN_PAUSE_MS, signal });
  }

  // One reader per session, because each new one would add watchers that stay registered.
  #readerOf(zk: ZooKeeper): ElectionReader {
    if (this.#reader?.zk !== zk) {
      this.#reader = { zk, reader: new ElectionReader(zk, this.#options.layout) };
    }
    return this.#reader.reader;
  }
}

/** The previous value, if nothing has changed. */
function unlessSame(
  before: Pause | undefined,
  found: Pause & { id: string | undefined } | undefined,
): Pause | undefined {
  if (found === undefined) return undefined;
  const { since, by, reason } = found;
  const isSame = before?.since === since && before.by === by && before.reason === reason;
  return isSame ? before : { since, by, reason };
}
