import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { isHeld, type Leadership } from "../../election/leadership.ts";
import type { VirtualIpConflict } from "../../net/virtual_ip.ts";
import type { AddressSystem } from "./address_system.ts";
import type { PlacedIp } from "./placement.ts";

export interface NeighborsOptions {
  /** The addresses that this host has on a working link. */
  reachable: LatestValue<readonly PlacedIp[]>;
  lease: Pick<Leadership, "deadline" | "lost">;
  system: Pick<AddressSystem, "announceAddress" | "findConflicts">;
  logger: Logger;
}

/** Announcements can be lost, so they are repeated: twice soon, then at the long interval. */
const ANNOUNCEMENT_PAUSES_MS = [200, 1000];
const ANNOUNCEMENT_INTERVAL_MS = 5000;
/** More at once could overflow the buffer of the socket, or start hundreds of programs. */
const BURST = { size: 32, pauseMs: 5 };
/** Switches that answer ARP for their hosts must first learn of the new leader from its announcements. */
const FIRST_CONFLICT_CHECK_MS = 2000;
const CONFLICT_CHECK_INTERVAL_MS = 5000;

/** During one leadership, tells the other machines about the addresses, and asks whether one has them, too. */
export class Neighbors {
  /** Why the last announcement has failed. */
  problem: string | undefined;
  conflicts: readonly VirtualIpConflict[] = [];
  readonly #options: NeighborsOptions;
  readonly #disturbances = new LatestValue(0);

  constructor(options: NeighborsOptions) {
    this.#options = options;
  }

  /** Starts again whenever the addresses or their links change, until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { reachable } = this.#options;
    for await (const ips of reachable.changes({ signal })) {
      if (ips.length === 0) continue;
      await runTogether([
        (signal) => this.#announce(ips, signal),
        (signal) => this.#watchConflicts(ips, signal),
        (signal) => reachable.until((now) => now !== ips, { signal }),
      ], signal);
    }
  }

  /** Starts the announcements again. The search for conflicts goes on, so that frequent calls cannot prevent it. */
  announceAgain(): void {
    this.#disturbances.set(this.#disturbances.value + 1);
  }

  async #announce(ips: readonly PlacedIp[], signal: AbortSignal): Promise<void> {
    for await (const count of this.#disturbances.changes({ signal })) {
      await runTogether([
        (signal) => this.#repeatAnnouncements(ips, signal),
        (signal) => this.#disturbances.until((now) => now !== count, { signal }),
      ], signal);
    }
  }

  async #repeatAnnouncements(ips: readonly PlacedIp[], signal: AbortSignal): Promise<never> {
    const { lease, system, logger } = this.#options;
    for (let round = 0;; round++) {
      let problem: string | undefined;
      for (let at = 0; at < ips.length; at += BURST.size) {
        if (at > 0) await delay(BURST.pauseMs, { signal });
        // After a freeze, this timer fires before that of the lease, and would draw clients away from the next leader.
        if (!isHeld(lease)) break;
        await Promise.all(
          ips.slice(at, at + BURST.size).map((ip) =>
            system.announceAddress(ip, signal).catch((error) => problem ??= describeError(error))
          ),
        );
      }
      signal.throwIfAborted();
      if (problem && problem !== this.problem) {
        logger.warn("cannot announce the virtual IP address", { error: problem });
      }
      this.problem = problem;
      await delay(ANNOUNCEMENT_PAUSES_MS[round] ?? ANNOUNCEMENT_INTERVAL_MS, { signal });
    }
  }

  /** No other master has the addresses during the lease, so any reply comes from a machine outside the cluster. */
  async #watchConflicts(ips: readonly PlacedIp[], signal: AbortSignal): Promise<never> {
    const { lease, system, logger } = this.#options;
    const describe = (conflicts: readonly VirtualIpConflict[]): string =>
      conflicts.map(({ address, mac }) => `${address} at ${mac}`).join(", ");
    await delay(FIRST_CONFLICT_CHECK_MS, { signal });
    while (true) {
      // A search that fails says nothing about other machines.
      const found = await system.findConflicts(ips, signal).catch(() => this.conflicts);
      // After a freeze of this process, the next leader may have answered.
      if (isHeld(lease) && describe(found) !== describe(this.conflicts)) {
        this.conflicts = found;
        if (found.length === 0) logger.info("no other machine has the virtual IP address");
        else logger.warn("another machine has the virtual IP address", { found: describe(found) });
      }
      await delay(CONFLICT_CHECK_INTERVAL_MS, { signal });
    }
  }
}
