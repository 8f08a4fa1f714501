import * as v from "valibot";
import { type Acl, joinPath, orGone, retryOnConnectionLoss, type ZooKeeper } from "zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { delay, untilTickMs } from "../base/async/delay.ts";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { describeError, type Logger } from "../base/log/logger.ts";
import { tryParse, validItems } from "../base/schema.ts";
import { monotonicNow } from "../base/clock.ts";
import { readChildren } from "./candidates.ts";
import { latchQueue, rankOf } from "./latch_order.ts";
import type { ElectionLayout } from "./layout.ts";
import { isHeld, type Leadership } from "./leadership.ts";

/** A standby has a higher priority than the leader. */
export interface FailbackStatus {
  to: string;
  /** The time until the switchover; null after too many that did not last. */
  inMs: number | null;
}

interface Place {
  layout: ElectionLayout;
  acl: readonly Acl[];
}

export interface FailbackOptions extends Place {
  participant: string;
  /** The published leadership of this master. */
  leadership: () => Leadership | undefined;
  /** The current settings of this master. Without a delay there is no failback. */
  settings: () => { priority: number; delayMs: number | undefined };
  /** Awaits `onPlan` before it changes anything, and returns the result as text. */
  switchOver: (
    to: string,
    options: { onPlan: () => Promise<void>; signal: AbortSignal },
  ) => Promise<string>;
  logger: Logger;
}

export const MAX_FAILBACKS = 3;
/** A master that has led for this long is stable, and its failbacks are forgotten. */
export const PROBATION_MS = 3_600_000;
const DELAY_FACTOR = 4;
const INTERVAL_MS = 1000;
const REQUEST_LIMIT_MS = 10_000;
const FORMAT = 1;
const MAX_ATTEMPTS = 300;

/**
 * Returns leadership to a standby with a higher priority, once that has kept its latch node for the delay: a
 * restart, a new session or a failed check would have replaced the node. Each attempt is recorded in ZooKeeper first,
 * so that all leaders slow down, and then give up, if that master fails whenever it leads.
 */
export class Failback {
  readonly #options: FailbackOptions;
  #term: { leadership: Leadership; stableAt: number } | undefined;
  #target: { name: string; since: number } | undefined;
  #status: FailbackStatus | undefined;

  constructor(options: FailbackOptions) {
    this.#options = options;
  }

  get status(): FailbackStatus | undefined {
    return this.#options.leadership() && this.#status;
  }

  /** Rejects only with the signal's reason. */
  async run(signal: AbortSignal): Promise<never> {
    let lastProblem: string | undefined;
    while (true) {
      await delay(untilTickMs(INTERVAL_MS), { signal });
      try {
        await this.#step(signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#target = this.#status = undefined;
        const problem = describeError(error);
        if (problem !== lastProblem) this.#options.logger.warn("failback is delayed", { problem });
        lastProblem = problem;
      }
    }
  }

  async #step(signal: AbortSignal): Promise<void> {
    const { participant, switchOver, logger } = this.#options;
    const { priority, delayMs } = this.#options.settings();
    const leadership = delayMs === undefined ? undefined : this.#options.leadership();
    if (leadership !== this.#term?.leadership) {
      this.#term = leadership && { leadership, stableAt: monotonicNow() + PROBATION_MS };
      this.#target = this.#status = undefined;
    }
    const zk = leadership && isHeld(leadership) ? leadership.fence?.zk : undefined;
    if (zk === undefined || delayMs === undefined) return;
    const limit = { act: "A request to ZooKeeper", timeoutMs: REQUEST_LIMIT_MS, signal };
    const record = (change: (attempts: string[]) => string[]) =>
      abandonAfter((signal) => updateAttempts(zk, change, { ...this.#options, signal }), limit);
    if (monotonicNow() >= this.#term!.stableAt) {
      await record((attempts) => attempts.filter((name) => name !== participant));
      this.#term!.stableAt = Infinity;
    }
    this.#status = await abandonAfter(
      (signal) => this.#plan(zk, { priority, delayMs, signal }),
      limit,
    );
    if (this.#status?.inMs !== 0) return;
    const { to } = this.#status;
    this.#target = undefined;
    logger.info("failing back to a master with a higher priority", { to });
    const onPlan = () => record((attempts) => [...attempts, to]);
    logger.info("failback ended", { result: await switchOver(to, { onPlan, signal }) });
  }

  async #plan(
    zk: ZooKeeper,
    { priority, delayMs, signal }: { priority: number; delayMs: number; signal: AbortSignal },
  ): Promise<FailbackStatus | undefined> {
    const { layout } = this.#options;
    const seen = this.#target;
    this.#target = undefined;
    const [, name] = latchQueue(await readChildren(zk, layout.latch, { signal })).candidates;
    if (name === undefined || rankOf(name) <= priority) return undefined;
    const [node, pause, record] = await Promise.all([
      orGone(zk.getData(joinPath(layout.latch, name), { signal })),
      zk.exists(layout.pause, { signal }),
      orGone(zk.getData(layout.failback, { signal })),
    ]);
    if (node === undefined || pause || record?.stat.numChildren) return undefined;
    this.#target = seen?.name === name ? seen : { name, since: monotonicNow() };
    const to = new TextDecoder().decode(node.data);
    const { length: count } = decodeAttempts(record?.data).filter((one) => one === to);
    const inMs = this.#target.since + delayMs * DELAY_FACTOR ** count - monotonicNow();
    return { to, inMs: count < MAX_FAILBACKS ? Math.max(0, Math.ceil(inMs)) : null };
  }
}

/** Prevents failbacks until the session ends, for an operation that moves leadership itself. */
export async function holdFailback(
  zk: ZooKeeper,
  { layout: { failback }, acl, signal }: Place & { signal: AbortSignal },
): Promise<void> {
  await retryOnConnectionLoss(async () => {
    await zk.createPath(failback, { acl, signal });
    const options = { mode: "ephemeralSequential", acl, signal } as const;
    await zk.create(joinPath(failback, "hold-"), new Uint8Array(), options);
  }, { signal });
}

/** Forgets all attempts, because an operator has moved leadership. */
export async function resetFailback(
  zk: ZooKeeper,
  { layout, signal }: { layout: ElectionLayout; signal: AbortSignal },
): Promise<void> {
  const reset = () => orGone(zk.setData(layout.failback, new Uint8Array(), { signal }));
  await retryOnConnectionLoss(reset, { signal });
}

/** The target of each failback that has not proved to last. */
export function encodeAttempts(attempts: readonly string[]): Uint8Array {
  return encodeJson({ format: FORMAT, attempts: attempts.slice(-MAX_ATTEMPTS) });
}

export function decodeAttempts(data: Uint8Array | undefined): string[] {
  const { format, attempts } = parseObject(data ?? new Uint8Array());
  return format === FORMAT && tryParse(validItems(v.string(), MAX_ATTEMPTS), attempts) || [];
}

/** Not repeated after a lost connection: an attempt with an unknown outcome may count, but is not made. */
async function updateAttempts(
  zk: ZooKeeper,
  change: (attempts: string[]) => string[],
  { layout: { failback: path }, acl, signal }: Place & { signal: AbortSignal },
): Promise<void> {
  await zk.createPath(path, { acl, signal });
  const { data, stat: { version } } = await zk.getData(path, { signal });
  await zk.setData(path, encodeAttempts(change(decodeAttempts(data))), { version, signal });
}
