import { abandonAfter, abortable, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, sleep, untilTickMs } from "../../base/async/delay.ts";
import {
  type AddressRemoval,
  formatVirtualIp,
  type VirtualIp,
  type VirtualIpConflict,
} from "../../net/virtual_ip.ts";
import type { Leadership, LeadershipEnd } from "../../election/leadership.ts";
import { EXPIRY_SLACK_MS, lifetimeFor, RENEWAL_INTERVAL_MS } from "./address_guard.ts";
import { AddressGuardGoneError } from "./address_guard_link.ts";
import { type AddressGuardHandle, type AddressSystem, LINUX } from "./address_system.ts";
import { asError, describeError, type Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { CoolDown } from "../cool_down.ts";
import { asAdded, type PlacedIp } from "./placement.ts";

export interface VirtualIpsOptions {
  ips: readonly VirtualIp[];
  removal: AddressRemoval;
  /** The command line of the address guard. */
  guard: readonly string[];
  /** Called before the addresses are added, and without any when they are gone; rejects if they must not be added. */
  onHeld?: (ips: readonly VirtualIp[]) => void | Promise<void>;
  logger: Logger;
}

/** The addresses during one leadership. Disposing of it returns when the host no longer has them. */
export interface HeldIps extends AsyncDisposable {
  /** Resolves to true when the host has the addresses, or to false if `end` comes first. */
  readonly ready: Promise<boolean>;
  /** Resolves if this master cannot hold the addresses, or when its leadership is lost. */
  readonly end: Promise<LeadershipEnd>;
}

type Lease = Pick<Leadership, "deadline" | "onRenewal" | "lost">;

/** The guard is not woken for an extension by less than this share of the lease. Each renewal tells it anyway. */
const STALE_SHARE = 1 / 16;
const EXIT_LIMIT_MS = 1000;
const MAX_FAILURES = 3;
const LEASE_POLL_MS = 20;
const CHECK_INTERVAL_MS = 10_000;
const COOL_DOWN_MS = 5000;
/** The part of the cool-down that remains if no other master can lead, so that those delays grow, too. */
const RETRY_SHARE = 0.2;
/** Announcements can be lost, so they are repeated: twice soon, then at the long interval. */
const ANNOUNCEMENT_PAUSES_MS = [200, 1000];
const ANNOUNCEMENT_INTERVAL_MS = 5000;
/** Switches that answer ARP for their hosts must first learn of the new leader from its announcements. */
const FIRST_CONFLICT_CHECK_MS = 2000;
const CONFLICT_CHECK_INTERVAL_MS = 5000;

/** The addresses that this host has while its master leads. */
export class VirtualIps implements AsyncDisposable {
  readonly #options: VirtualIpsOptions;
  readonly #system: AddressSystem;
  readonly #coolDown = new CoolDown(COOL_DOWN_MS);
  #guard: AddressGuardHandle | undefined;
  /** By this time the kernel has removed the addresses by itself. */
  #goneAt = -Infinity;
  /** The last deadline that the guard was told. */
  #sentDeadline = -Infinity;
  #problem: string | undefined;
  #canAdd = true;
  #isClosed = false;
  /** Set while they are held: the interfaces stay the same, even if the host loses its own addresses. */
  #placed: readonly PlacedIp[] = [];
  #announcementProblem: string | undefined;
  #conflicts: readonly VirtualIpConflict[] = [];

  constructor(options: VirtualIpsOptions, system: AddressSystem = LINUX) {
    this.#options = options;
    this.#system = system;
  }

  /** Why this host could not add or announce the addresses, according to the last check or attempt. */
  get problem(): string | undefined {
    return this.#problem ?? this.#announcementProblem;
  }

  /** The problem, unless it affects only the announcements, without which a master can still lead. */
  get fatalProblem(): string | undefined {
    return this.#canAdd ? undefined : this.#problem;
  }

  /** Other machines that answer for the addresses while this host holds them. */
  get conflicts(): readonly VirtualIpConflict[] {
    return this.#conflicts;
  }

  /** Checks the host regularly, so that operators learn of a problem before a failover. */
  async watch(signal: AbortSignal): Promise<void> {
    while (true) {
      let canAdd = false;
      try {
        if (this.#placed.length === 0) {
          await abortable(this.#withRetry(() => this.#order([], 0)), signal);
        }
        const placed = await this.#system.placeAddresses(
          this.#placed.length > 0 ? this.#placed : this.#options.ips,
        );
        if (this.#system.missingCapabilities().includes("CAP_NET_ADMIN")) {
          throw new Error("It lacks CAP_NET_ADMIN");
        }
        canAdd = true;
        for (const ip of placed) await this.#system.requireAnnouncer(ip, signal);
        this.#problem = undefined;
      } catch (error) {
        this.#problem = describeError(error);
      }
      this.#canAdd = canAdd;
      await delay(untilTickMs(CHECK_INTERVAL_MS), { signal });
    }
  }

  /** Adds and renews the addresses. The signal only interrupts the start: a stopping command still needs them. */
  hold(lease: Lease, signal: AbortSignal): HeldIps {
    const disposed = new AbortController();
    const held = new AnySignal([lease.lost, disposed.signal]);
    const unsubscribe = lease.onRenewal(() => {
      const [deadline, sent] = [lease.deadline(), this.#sentDeadline];
      if (deadline >= sent && deadline - sent < (deadline - monotonicNow()) * STALE_SHARE) return;
      this.#sentDeadline = deadline;
      this.#guard?.send({ kind: "deadline", deadline: guardDeadline(lease, this.#system) });
    });
    // The loss does not wait for the end of the command. The release tries again, and logs an error.
    const fenced = aborted(held.signal).then(() =>
      lease.lost.aborted && monotonicNow() < this.#goneAt ? this.#remove() : undefined
    ).catch(() => {});
    const acquired = this.#acquire(lease, signal);
    // These handle their own failures, and reject only when they are stopped. `end` reports a failed `acquired`.
    const announcing = acquired.then(() => this.#announce(held.signal)).catch(() => {});
    const searching = acquired.then(() => this.#watchConflicts(lease, held.signal)).catch(() => {});
    const end = acquired.then(() => this.#keep(lease, held.signal)).catch(
      (error): LeadershipEnd => {
        if (signal.aborted || held.signal.aborted) return { kind: "ended" };
        const reason = `it cannot hold the virtual IP address: ${describeError(error)}`;
        const coolDownMs = this.#coolDown.giveUp();
        return { kind: "gave-up", reason, coolDownMs, retryMs: coolDownMs * RETRY_SHARE };
      },
    );
    return {
      ready: acquired.then(() => true, () => false),
      end,
      [Symbol.asyncDispose]: async () => {
        disposed.abort();
        unsubscribe();
        await Promise.all([end, announcing, searching, fenced]);
        await this.#release();
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#guard?.[Symbol.asyncDispose]();
  }

  async #acquire(lease: Lease, signal: AbortSignal): Promise<void> {
    const { ips, onHeld, logger } = this.#options;
    this.#placed = await this.#system.placeAddresses(ips);
    await onHeld?.(this.#placed.map(asAdded));
    await this.#withRetry(() => this.#renew(lease, signal));
    logger.info("virtual IP address added", {
      addresses: this.#placed.map(formatVirtualIp).join(", "),
    });
  }

  /** Rejects after too many failures in a row, or with the signal's reason. */
  async #keep(lease: Lease, signal: AbortSignal): Promise<never> {
    const { logger } = this.#options;
    // The shortest lifetime.
    let lifetimeMs = 1000;
    let failures = 0;
    using changes = this.#system.watchChanges();
    // Also at first, because the subscription starts after the addresses were placed.
    let mustPlace = true;
    while (true) {
      try {
        await this.#untilRenewal(
          Math.min(untilTickMs(RENEWAL_INTERVAL_MS), RENEWAL_INTERVAL_MS, lifetimeMs / 3),
          signal,
        );
        lifetimeMs = await this.#renew(lease, signal);
        if (changes.take(this.#placed) || mustPlace) {
          this.#placed = await this.#system.placeAddresses(this.#placed);
        }
        mustPlace = this.#placed.some(({ isAhead }) => isAhead);
        if (mustPlace) lifetimeMs = await this.#renew(lease, signal);
        failures = 0;
        this.#coolDown.reset();
      } catch (error) {
        if (signal.aborted || ++failures === MAX_FAILURES) throw error;
        logger.warn("cannot renew the virtual IP address", { failures, error: asError(error) });
        mustPlace = true;
        // An interface that was created again has another index. The next renewal reports a failure of this.
        this.#placed = await this.#system.placeAddresses(this.#placed).catch(() => this.#placed);
      }
    }
  }

  /** Returns the new lifetime. While the lease is too short for one, waits for a heartbeat to extend it. */
  async #renew(lease: Lease, signal: AbortSignal): Promise<number> {
    const waitUntil = lease.deadline() + RENEWAL_INTERVAL_MS;
    do {
      signal.throwIfAborted();
      const isLongEnough =
        lifetimeFor(lease.deadline() - monotonicNow(), this.#options.removal) > 0;
      const lifetimeMs = isLongEnough ? await this.#add(lease) : 0;
      if (lifetimeMs > 0) return lifetimeMs;
      await delay(LEASE_POLL_MS, { signal });
    } while (monotonicNow() < waitUntil);
    throw new Error("The session timeout that ZooKeeper grants is too short");
  }

  async #add(lease: Lease): Promise<number> {
    const ips = this.#placed;
    this.#placed = ips.map((ip) => ({ ...ip, isAhead: false }));
    const lifetimeS = lifetimeFor(lease.deadline() - monotonicNow(), this.#options.removal);
    // Until the reply, the address may be added at any time.
    const goneAt = this.#goneAt;
    this.#goneAt = Infinity;
    this.#sentDeadline = lease.deadline();
    try {
      return 1000 * await this.#order(ips, guardDeadline(lease, this.#system));
    } finally {
      this.#goneAt = Math.max(goneAt, monotonicNow() + 1000 * lifetimeS + EXPIRY_SLACK_MS);
    }
  }

  /** Starts a guard if there is none. Without addresses, this only tests it. */
  #order(ips: readonly PlacedIp[], deadline: number): Promise<number> {
    const { guard, removal } = this.#options;
    if (this.#guard?.gone.aborted !== false) this.#guard = this.#system.startGuard(guard);
    return this.#guard.add({ kind: "add", ips, deadline, removal, daemonPid: Deno.pid });
  }

  /** Repeats an order once if the guard turns out to be dead or frozen. */
  #withRetry<T>(order: () => Promise<T>): Promise<T> {
    return order().catch((error) =>
      error instanceof AddressGuardGoneError && !this.#isClosed ? order() : Promise.reject(error)
    );
  }

  /** Waits, unless the guard is gone. The host must then not keep addresses that could outlast the lease. */
  async #untilRenewal(ms: number, signal: AbortSignal): Promise<void> {
    const { removal, logger } = this.#options;
    const { gone } = this.#guard!;
    using either = new AnySignal([signal, gone]);
    await sleep(ms, either.signal);
    signal.throwIfAborted();
    if (!gone.aborted) return;
    logger.error("the address guard has died or was frozen, starting another one");
    if (removal === "guard") await this.#remove();
  }

  /** Does not rely on the guard, which may be frozen. */
  async #remove(): Promise<void> {
    const guard = this.#guard!;
    if (guard.isBusy) guard.kill();
    if (guard.gone.aborted) {
      await abandonAfter(() => guard.exited, {
        act: "The exit of the guard",
        timeoutMs: EXIT_LIMIT_MS,
      });
    }
    await this.#system.removeAddresses(this.#options.ips);
    guard.send({ kind: "forget" });
  }

  async #announce(signal: AbortSignal): Promise<never> {
    const { logger } = this.#options;
    for (let round = 0;; round++) {
      const results = await Promise.allSettled(
        this.#placed.map((ip) => this.#system.announceAddress(ip, signal)),
      );
      signal.throwIfAborted();
      const failure = results.find((result) => result.status === "rejected");
      const problem = failure && describeError(failure.reason);
      if (problem && problem !== this.#announcementProblem) {
        logger.warn("cannot announce the virtual IP address", { error: problem });
      }
      this.#announcementProblem = problem;
      await delay(ANNOUNCEMENT_PAUSES_MS[round] ?? ANNOUNCEMENT_INTERVAL_MS, { signal });
    }
  }

  /** No other master has the addresses during the lease, so any reply comes from a machine outside the cluster. */
  async #watchConflicts(lease: Lease, signal: AbortSignal): Promise<never> {
    const { logger } = this.#options;
    const describe = (conflicts: readonly VirtualIpConflict[]) =>
      conflicts.map(({ address, mac }) => `${address} at ${mac}`).join(", ");
    await delay(FIRST_CONFLICT_CHECK_MS, { signal });
    while (true) {
      // A search that fails says nothing about other machines.
      const found = await this.#system.findConflicts(this.#placed, signal).catch(() =>
        this.#conflicts
      );
      // After a freeze of this process, the next leader may have answered.
      if (lease.deadline() > monotonicNow() && describe(found) !== describe(this.#conflicts)) {
        this.#conflicts = found;
        if (found.length === 0) logger.info("no other machine has the virtual IP address");
        else logger.warn("another machine has the virtual IP address", { found: describe(found) });
      }
      await delay(CONFLICT_CHECK_INTERVAL_MS, { signal });
    }
  }

  async #release(): Promise<void> {
    const { onHeld, logger } = this.#options;
    try {
      // Later, the addresses may belong to another master on this host.
      if (monotonicNow() < this.#goneAt) {
        await this.#remove();
        logger.info("virtual IP address removed");
      }
    } catch (error) {
      logger.error("cannot remove the virtual IP address: keeping leadership until it expires", {
        error: asError(error),
      });
      // Not even a shutdown may shorten this.
      await delay(this.#goneAt - monotonicNow(), { signal: new AbortController().signal });
    }
    this.#goneAt = -Infinity;
    this.#placed = [];
    this.#announcementProblem = undefined;
    this.#conflicts = [];
    void onHeld?.([]);
  }
}

/** The deadline on the clock of the guard. A freeze between the two readings makes it earlier, never later. */
function guardDeadline(lease: Lease, system: AddressSystem): number {
  const now = system.sinceBootMs();
  // JSON has no infinite numbers.
  return Math.max(0, Math.min(now + lease.deadline() - monotonicNow(), Number.MAX_SAFE_INTEGER));
}
