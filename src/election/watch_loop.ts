/** The loop that reads nodes again after each change. Its variants differ in what ends them. */
import {
  ChangeListener,
  isFinal,
  retryOnConnectionLoss,
  type Watcher,
  type ZooKeeper,
} from "#zookeeper";
import { backoff } from "../base/async/backoff.ts";
import { DeadlineTimer } from "../base/async/deadline_timer.ts";
import { sleep } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import { asError, describeError, type Logger } from "../base/log/logger.ts";

/** The options of a read that sets a watch. */
export interface Watching {
  watch: Watcher;
  signal: AbortSignal;
}

/** One pass of a loop. Use it as the options of each read whose change should start the next one. */
export interface Round extends Watching {
  /** Causes another round. It is the same function in all rounds, and may be kept to report other changes. */
  watch: () => void;
  /** Whether another round is due already, so that the reads of this one may contradict each other. */
  hasChanged: () => boolean;
  /** Starts the next round at this time of monotonicNow() at the latest. */
  wakeAt: (time: number | undefined) => void;
}

export interface LoopOptions {
  /** The pause before the next round. ZooKeeper answers a session in order, so it lets a failover go first. */
  settleMs?: () => number;
  signal: AbortSignal;
}

const RETRY_MS = 1000;

/** Schedules another round, because servers send no events about a node that the session may not read. */
export function pollUnreadable({ wakeAt }: Partial<Pick<Round, "wakeAt">>): void {
  wakeAt?.(monotonicNow() + RETRY_MS);
}

/** Yields now, and after each event of a watch or change of the session's state. Ends when the signal aborts. */
export async function* eachChange(
  zk: ZooKeeper,
  { settleMs, signal }: LoopOptions,
): AsyncGenerator<Round, void, void> {
  using changes = new ChangeListener(zk);
  using timer = new DeadlineTimer(changes.notify);
  async function nextChange(dueAt: number): Promise<void> {
    timer.set(dueAt);
    // It rejects only when the signal aborts, which ends the loop.
    await changes.next(signal).catch(() => {});
    timer.set(Infinity);
  }
  while (!signal.aborted) {
    changes.reset();
    let dueAt = Infinity;
    yield {
      watch: changes.notify,
      hasChanged: () => changes.hasChanged,
      wakeAt: (time) => dueAt = Math.min(dueAt, time ?? Infinity),
      signal,
    };
    await nextChange(dueAt);
    const pauseMs = isFinal(zk.state) ? undefined : settleMs?.();
    if (!pauseMs) continue;
    // The end of the session ends the pause; other changes do not.
    const settledAt = monotonicNow() + pauseMs;
    while (monotonicNow() < settledAt && !isFinal(zk.state) && !signal.aborted) {
      changes.reset();
      await nextChange(settledAt);
    }
  }
}

/**
 * Calls `read` at each change, and again after a lost connection, until it returns a result. Rejects with any other
 * error, when the session ends, and with the signal's reason.
 */
export async function watchUntil<T>(
  zk: ZooKeeper,
  read: (round: Round) => Promise<T | undefined>,
  options: LoopOptions,
): Promise<T> {
  for await (const round of eachChange(zk, options)) {
    const result = await retryOnConnectionLoss(() => read(round), round);
    if (result !== undefined) return result;
    // Throws if the session has ended, because its watches no longer exist.
    if (isFinal(zk.state)) await zk.connected(round);
  }
  throw options.signal.reason;
}

/**
 * Calls `update` at each change, and at most a second after an error, until the signal aborts or the session ends.
 * `onError` gets neither of these, nor a lost connection. Never rejects.
 */
export async function keepWatching(
  zk: ZooKeeper,
  update: (round: Round) => Promise<void>,
  options: LoopOptions & { onError: (error: unknown) => void },
): Promise<void> {
  for await (const round of eachChange(zk, options)) {
    if (isFinal(zk.state)) return;
    try {
      await retryOnConnectionLoss(() => update(round), round);
    } catch (error) {
      if (round.signal.aborted || isFinal(zk.state)) return;
      options.onError(error);
      round.wakeAt(monotonicNow() + RETRY_MS);
    }
  }
}

export interface EachSessionOptions {
  source: { connected(signal: AbortSignal): Promise<ZooKeeper> };
  /** Runs until the signal aborts; may throw. */
  follow: (zk: ZooKeeper, signal: AbortSignal) => Promise<void>;
  /** The log message for failures; repeated failures are logged once. */
  failure: string;
  logger: Logger;
  /** Pauses after failures. */
  pauses?: { initialMs: number; maxMs: number };
}

/** Runs `follow` with the current session, and again with each new one, until the signal aborts. */
export async function followByEachSession(
  options: EachSessionOptions,
  signal: AbortSignal,
): Promise<void> {
  const { source, follow, failure, logger } = options;
  const { pauses = { initialMs: 500, maxMs: 30_000 } } = options;
  const warn = warnOnce(logger, failure);
  let pause = backoff(pauses);
  while (!signal.aborted) {
    let zk: ZooKeeper | undefined;
    try {
      zk = await source.connected(signal);
      await follow(zk, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (zk !== undefined && isFinal(zk.state)) {
        pause = backoff(pauses);
        continue;
      }
      warn(error);
      await sleep(pause.next().value, signal);
    }
  }
}

/** Returns a function that logs an error unless it repeats the previous one. */
export function warnOnce(logger: Logger, message: string): (error: unknown) => void {
  let last: string | undefined;
  return (error) => {
    const problem = describeError(error);
    if (problem !== last) logger.warn(message, { error: asError(error) });
    last = problem;
  };
}
