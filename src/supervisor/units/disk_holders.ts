/** Keeps a new leader from touching a listed disk while the kernel of another master still has its file system. */

import { delay } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { HeldDisk, UnlistedDisk } from "./unit_status.ts";

export interface DiskPeers {
  others(): readonly string[];
  /** Rejects if the master is silent. Unless it `isExpected` to answer, that must be noticed almost immediately. */
  ask(
    master: string,
    options: { isExpected: boolean; signal: AbortSignal },
  ): Promise<readonly HeldDisk[]>;
  /** Undefined for another name of this master. Rejects if the master is silent. */
  askUnlisted?(master: string, signal: AbortSignal): Promise<readonly UnlistedDisk[] | undefined>;
}

const INTERVAL_MS = 200;
/** A master that has had the disk is believed for this time, so that the restart of its daemon allows no second mount. */
const MEMORY_MS = 10_000;

export class DiskHolders {
  readonly #peers: DiskPeers;
  readonly #logger: Logger;
  readonly #answers = new Map<string, { disks: readonly HeldDisk[]; at: number }>();
  /** Set during a wait. */
  #wait: { units: () => readonly string[]; isOverridden?: true } | undefined;

  constructor(peers: DiskPeers, logger: Logger) {
    this.#peers = peers;
    this.#logger = logger;
  }

  get awaited(): (HeldDisk & { master: string })[] {
    const units = this.#wait?.units() ?? [];
    return [...this.#answers].flatMap(([master, { disks }]) =>
      disks.filter(({ unit }) => units.includes(unit)).map((disk) => ({ ...disk, master }))
    );
  }

  /** Another master that has a disk now. */
  async findHolder(signal: AbortSignal): Promise<string | undefined> {
    await this.#askAll(signal);
    return this.#answers.keys().next().value;
  }

  /** The unlisted disks of each other master. None are known of a silent one, which may be the one that shares a disk. */
  async unlistedOfOthers(signal: AbortSignal): Promise<(readonly UnlistedDisk[])[]> {
    const answers = await Promise.all(
      this.#peers.others().map((master) =>
        this.#peers.askUnlisted?.(master, signal).catch(() => [])
      ),
    );
    return answers.filter((disks) => disks !== undefined);
  }

  /** Ends the current wait, at the operator's risk. */
  override(): void {
    if (this.#wait && this.awaited.length > 0) this.#wait.isOverridden = true;
  }

  /** `survey` updates `units`. It overlaps with the first question, and has run at the end. */
  async untilFree(
    units: () => readonly string[],
    { survey, signal }: { survey: () => Promise<void>; signal: AbortSignal },
  ): Promise<void> {
    const asking = units().length > 0 ? this.#askAll(signal) : undefined;
    await survey().finally(() => asking);
    if (units().length === 0) return;
    const silent = await (asking ?? this.#askAll(signal));
    signal.throwIfAborted();
    for (const master of silent.filter((master) => !this.#answers.has(master))) {
      this.#logger.warn("not waiting for a silent master to report its disks", { master });
    }
    this.#wait = { units };
    try {
      if (this.awaited.length === 0) return;
      this.#logger.error("not starting the units: another master has the disk", {
        ...this.awaited[0],
      });
      while (this.awaited.length > 0 && !this.#wait.isOverridden) {
        await delay(INTERVAL_MS, { signal });
        await this.#askAll(signal);
      }
      if (this.#wait.isOverridden) {
        this.#logger.warn("an operator has forced the start, at the risk of a second mount");
      }
    } finally {
      this.#wait = undefined;
    }
    await survey();
  }

  /** Returns the masters that have not answered. */
  async #askAll(signal: AbortSignal): Promise<string[]> {
    const silent: string[] = [];
    const isRecent = (master: string): boolean =>
      monotonicNow() - (this.#answers.get(master)?.at ?? -Infinity) < MEMORY_MS;
    await Promise.all(
      this.#peers.others().map(async (master) => {
        const disks = await this.#peers.ask(master, { isExpected: isRecent(master), signal }).catch(
          () => undefined,
        );
        if (disks?.length) this.#answers.set(master, { disks, at: monotonicNow() });
        else if (disks) this.#answers.delete(master);
        else silent.push(master);
      }),
    );
    for (const master of this.#answers.keys()) if (!isRecent(master)) this.#answers.delete(master);
    return silent;
  }
}
