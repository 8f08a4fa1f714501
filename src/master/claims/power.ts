/** The work with fence devices that needs no leadership: it tests them, and switches fenced hosts on again. */
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, sleep } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { isSameName } from "../../diagnosis/text.ts";
import { claimedHost } from "../../election/claims.ts";
import type { FenceDevice } from "../../supervisor/fencing/agent.ts";
import type { FenceEvent, FencingStatus } from "../../supervisor/fencing/status.ts";

export interface PowerOptions {
  /** The masters on other hosts, as conf/masters names them. */
  others: () => readonly string[];
  openDevice: (host: string) => Promise<FenceDevice>;
  /** Whether the host of a master neither accepts nor refuses a connection. Takes at most a second. */
  isSilent: (participant: string, signal: AbortSignal) => Promise<boolean>;
  onEvent: (event: FenceEvent) => void;
  logger: Logger;
}

export interface Restoration {
  host: string;
  /** The device that has confirmed an `off`. Without it, that order may still take effect, or never. */
  switchedOff?: FenceDevice;
  /** While this is true, a leader deals with the host. */
  isDeferred?: () => boolean;
  onEnd?: () => void;
}

const TEST_INTERVAL_MS = 600_000;
const RETEST_INTERVAL_MS = 60_000;
/** Later, somebody may be repairing the host. */
const RESTORATION_MS = 120_000;
const RESTORATION_PAUSE_MS = 3000;

export class Power implements AsyncDisposable {
  readonly #options: PowerOptions;
  readonly #closing = new AbortController();
  readonly #restorations = new Map<string, AbortController>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #tests = new Map<string, { problem?: string; nextAt: number }>();

  constructor(options: PowerOptions) {
    this.#options = options;
  }

  get devices(): FencingStatus["devices"] {
    return [...this.#masters.keys()].filter((host) => this.#tests.has(host))
      .map((host) => ({ host, problem: this.#tests.get(host)!.problem }));
  }

  /** The name comes from ZooKeeper, so it only selects one of conf/masters. */
  async open(name: string): Promise<FenceDevice> {
    const host = [...this.#masters.keys()].find((host) => isSameName(host, name));
    if (host === undefined) throw new Error("it is not among the other hosts of conf/masters");
    return await this.#options.openDevice(host);
  }

  /** Finds an unusable device before it is needed. Rejects with the signal's reason. */
  async watch(signal: AbortSignal): Promise<never> {
    while (true) {
      await Promise.all(
        [...this.#masters].map(([host, master]) => this.#test(host, master, signal)),
      );
      await delay(RETEST_INTERVAL_MS, { signal });
    }
  }

  /** Switches a host on in the background. That must work without ZooKeeper, whose quorum may need this host. */
  restore(restoration: Restoration): void {
    const cancelled = new AbortController();
    this.cancel(restoration.host);
    this.#restorations.set(restoration.host, cancelled);
    const task = this.#restore(restoration, cancelled.signal).finally(() => {
      this.#tasks.delete(task);
      if (!cancelled.signal.aborted) this.#restorations.delete(restoration.host);
    });
    this.#tasks.add(task);
  }

  isRestoring(host: string): boolean {
    return this.#restorations.has(host);
  }

  /** Call this before an `off`, which fails if the host is switched on meanwhile. */
  cancel(host: string): void {
    this.#restorations.get(host)?.abort();
    this.#restorations.delete(host);
  }

  /** The claim tells the next leader what is left to do. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#tasks);
  }

  get #masters(): Map<string, string> {
    return new Map(
      this.#options.others().map((participant) => [claimedHost({ participant }), participant]),
    );
  }

  async #test(host: string, master: string, signal: AbortSignal): Promise<void> {
    const { isSilent, logger } = this.#options;
    const last = this.#tests.get(host);
    if (last && monotonicNow() < last.nextAt) return;
    let problem: string | undefined;
    try {
      const device = await this.open(host);
      const isOff = async (): Promise<boolean> => await device.status(signal) === "off";
      // Twice, because the host may just have been switched on.
      if (await isOff() && !await isSilent(master, signal) && await isOff()) {
        problem = wrongDevice(host);
      }
    } catch (error) {
      if (signal.aborted) return;
      problem = describeError(error);
    }
    if (problem && !last?.problem) logger.warn("cannot use a fence device", { host, problem });
    this.#tests.set(host, { problem, nextAt: monotonicNow() + (problem ? 0 : TEST_INTERVAL_MS) });
  }

  /** Never rejects. */
  async #restore(
    { host, switchedOff, isDeferred, onEnd }: Restoration,
    cancelled: AbortSignal,
  ): Promise<void> {
    using ended = new AnySignal([cancelled, this.#closing.signal]);
    const { signal } = ended;
    const deadline = monotonicNow() + RESTORATION_MS;
    let event: FenceEvent | undefined;
    for (
      ;
      !signal.aborted && monotonicNow() < deadline;
      await sleep(RESTORATION_PAUSE_MS, signal)
    ) {
      event = undefined;
      if (isDeferred?.()) continue;
      try {
        const device = switchedOff ?? await this.open(host);
        if (!switchedOff && await device.status(signal) === "on") continue;
        await device.switch("on", signal);
        event = { kind: "on", host };
        break;
      } catch (error) {
        event = { kind: "on-failed", host, problem: describeError(error) };
      }
    }
    if (event && !signal.aborted) this.#options.onEvent(event);
    if (!this.#closing.signal.aborted) onEnd?.();
  }
}

export function wrongDevice(host: string): string {
  return `its device is off although the host reacts, so conf/fence/${host} names another machine`;
}
