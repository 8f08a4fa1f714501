import { aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Listener } from "../../net/listen.ts";
import { Acceptor } from "./acceptor.ts";
import { CommitBarrier } from "./commit_barrier.ts";
import type { Connection } from "./connection.ts";
import { DurableDatabase, recoverData, type RecoveredData } from "./durable_database.ts";
import { listenAt } from "./listeners.ts";
import { MemoryAlarm } from "./memory_alarm.ts";
import { RateLimitedLog } from "../../base/log/rate_limited_log.ts";
import { FrameWriter } from "./replies.ts";
import type { ServerContext } from "./server_context.ts";
import { StallAwareClock } from "./session_expiry.ts";
import { Sessions } from "./sessions.ts";
import type { ServerOptions } from "./settings.ts";
import { takeSnapshots } from "./snapshot_schedule.ts";
import { ServerStatistics } from "./statistics.ts";

/** While more bytes than this wait for the disk, no more requests are read from clients with pending replies. */
const MAX_BACKLOG_BYTES = 16 * 1024 * 1024;
/** How long clients may take to read their pending replies when the server stops. */
const DRAIN_TIMEOUT_MS = 1000;
const MS_PER_MINUTE = 60_000;

/** A standalone ZooKeeper server: a single point of failure, without a quorum. */
export class ZooKeeperServer {
  /** The port that it listens on, also if the settings allow any port. */
  readonly port: number;
  readonly #context: ServerContext;
  readonly #recovered: RecoveredData;
  readonly #logger: Logger;
  readonly #listeners: readonly Listener[];
  readonly #connections: Set<Connection>;

  /**
   * Recovers the data and starts to listen; clients are served once `run()` is called.
   * @throws {ListenError} if the port is in use.
   */
  static async open(options: ServerOptions, signal: AbortSignal): Promise<ZooKeeperServer> {
    const { settings: { listen, secureListen }, logger } = options;
    const listeners: Listener[] = [];
    try {
      for (const address of [listen, secureListen]) {
        if (address !== undefined) listeners.push(...listenAt(address, logger));
      }
      return new ZooKeeperServer(options, listeners, await recoverData(options, signal));
    } catch (error) {
      for (const listener of listeners) listener.close();
      throw error;
    }
  }

  private constructor(
    { settings, directory, logger }: ServerOptions,
    listeners: readonly Listener[],
    recovered: RecoveredData,
  ) {
    const { store } = recovered;
    const commitBarrier = new CommitBarrier({
      durableZxid: store.durableZxid,
      maxOutstanding: settings.maxOutstanding,
      isLogBehind: () => store.backlogBytes > MAX_BACKLOG_BYTES,
    });
    store.onDurable((zxid) => commitBarrier.advance(zxid));
    const memoryAlarm = new MemoryAlarm({ maxBytes: settings.maxTreeBytes, logger });
    const database = new DurableDatabase({ ...recovered, commitBarrier, memoryAlarm });
    const statistics = new ServerStatistics();
    const clock = new StallAwareClock();
    this.#connections = new Set();
    this.#context = {
      settings,
      directory,
      database,
      commitBarrier,
      statistics,
      sessions: new Sessions({ database, clock, settings, statistics, logger }),
      frames: new FrameWriter(),
      connections: this.#connections,
      clientLog: new RateLimitedLog(logger),
      startedAtMs: performance.now(),
    };
    this.#recovered = recovered;
    this.#logger = logger;
    this.#listeners = listeners;
    this.port = listeners[0]!.addr.port;
  }

  /** A summary of the server's state in one line. */
  get statusLine(): string {
    const { sessions, database: { memory } } = this.#context;
    return `serving ${this.#connections.size} connections, ${sessions.tracker.size} sessions, ` +
      `${memory.nodeCount} nodes`;
  }

  /** Expires a session immediately, for tests; returns false if it does not exist. */
  expireSession(id: bigint): boolean {
    return this.#context.sessions.expire(id);
  }

  /**
   * Serves clients until the signal aborts, then shuts down gracefully; sessions survive a restart.
   * @throws {StorageFailedError} if the log cannot be written; no client was told about lost writes.
   */
  async run(signal: AbortSignal): Promise<void> {
    const failure = new AbortController();
    const acceptor = new Acceptor(this.#context, {
      connections: this.#connections,
      onError: (error) => failure.abort(error),
    });
    const { store, memory, snapshotSchedule: schedule } = this.#recovered;
    const { sessions, statistics } = this.#context;
    const logger = this.#logger;
    try {
      await runTogether([
        ...this.#listeners.map((listener) => (signal: AbortSignal) =>
          acceptor.accept(listener, signal)
        ),
        (signal) => acceptor.closeIdle(signal),
        (signal) => sessions.expireInactive(signal),
        (signal) => deleteExpiredNodes(this.#context, signal),
        (signal) => takeSnapshots({ schedule, memory, store, statistics, logger }, signal),
        (signal) => rejectOnAbort(store.failed, signal),
        (signal) => rejectOnAbort(failure.signal, signal),
      ], signal);
    } finally {
      await this.#shutDown(acceptor);
    }
  }

  async #shutDown(acceptor: Acceptor): Promise<void> {
    const { store } = this.#recovered;
    // Clients must not learn of changes that are in memory, but not on disk.
    if (store.failed.aborted) acceptor.closeAll();
    await acceptor.drain({ timeoutMs: DRAIN_TIMEOUT_MS });
    await store.close();
    // The last writes may have failed.
    if (store.failed.aborted) throw store.failed.reason;
  }
}

/** Deletes empty containers and expired TTL nodes periodically, until the signal aborts. */
async function deleteExpiredNodes(
  { database, settings }: ServerContext,
  signal: AbortSignal,
): Promise<void> {
  const pauseMs = MS_PER_MINUTE / settings.maxContainerDeletionsPerMinute;
  while (true) {
    await delay(settings.containerCheckIntervalMs, { signal });
    let duePauseMs = 0;
    for (const path of [...database.memory.findExpiredNodes(BigInt(Date.now()))]) {
      database.deleteExpiredNode(path);
      duePauseMs += pauseMs;
      // Clients are served during the pauses; timers are too coarse for one after each deletion.
      if (duePauseMs < 10) continue;
      database.flush();
      await delay(duePauseMs, { signal });
      duePauseMs = 0;
    }
    database.flush();
  }
}

async function rejectOnAbort(failed: AbortSignal, signal: AbortSignal): Promise<void> {
  using either = new AnySignal([failed, signal]);
  await aborted(either.signal);
  if (failed.aborted) throw failed.reason;
}
