import { isDeepStrictEqual } from "node:util";
import { abortable, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { monotonicNow } from "../../base/clock.ts";
import { asError, describeError } from "../../base/log/logger.ts";
import type { Defect } from "../../election/fitness.ts";
import { formatVirtualIp, type VirtualIp, type VirtualIpConflict } from "../../net/virtual_ip.ts";
import { RENEWAL_INTERVAL_MS } from "./address_guard.ts";
import { AddressGuardGoneError, AddressRefusedError } from "./address_guard_link.ts";
import { type AddressSystem, LINUX } from "./address_system.ts";
import { GuardedAddresses, type GuardedAddressesOptions, type Lease } from "./guarded_addresses.ts";
import { Neighbors } from "./neighbors.ts";
import { asAdded, isPlaced, type Place, type PlacedIp, placeProblem } from "./placement.ts";
import { ServiceEvidence } from "../health/service_evidence.ts";

export interface VirtualIpsOptions extends GuardedAddressesOptions {
  /** Called before the addresses are added, and without any when they are gone; rejects if they must not be added. */
  onHeld?: (ips: readonly VirtualIp[]) => void | Promise<void>;
}

/** The addresses during one leadership. Disposing of it returns when the host no longer has them. */
export interface HeldIps extends AsyncDisposable {
  /** Resolves to true when clients can reach at least one address, or to false if the signal aborts first. */
  readonly ready: Promise<boolean>;
}

interface Holding {
  lease: Lease;
  /** An address stays on its interface, even if the host loses its own addresses there. */
  ips: readonly VirtualIp[];
  reachable: LatestValue<readonly PlacedIp[]>;
  neighbors: Neighbors;
  isRecorded: boolean;
  /** Why the last renewal has failed. */
  error?: Error;
  allMissingSince?: Date;
  /** How many more renewals may miss an address before that counts. */
  tolerated: number;
  /** The most addresses that were reachable at once. A network that was dead all along is no outage of this leader. */
  mostReachable?: number;
}

const MAX_FAILURES = 3;
const SHORTEST_LIFETIME_MS = 1000;
const CHECK_INTERVAL_MS = 10_000;

/** The addresses that this host has while its master leads. It holds those that it can, and retries the others. */
export class VirtualIps implements AsyncDisposable {
  readonly evidence = new ServiceEvidence();
  readonly #options: VirtualIpsOptions;
  readonly #system: AddressSystem;
  readonly #addresses: GuardedAddresses;
  /** In the order of the configuration; empty before the first check. */
  #places: readonly Place[] = [];
  #holding: Holding | undefined;
  /** What the last check of a standby has found. */
  #checked: { addError?: Error; announcerProblem?: string } = {};

  constructor(options: VirtualIpsOptions, system: AddressSystem = LINUX) {
    this.#options = options;
    this.#system = system;
    this.#addresses = new GuardedAddresses(options, system);
  }

  get defect(): Defect | undefined {
    const problems = this.#problems;
    const reason = problems.find(Boolean);
    return reason === undefined ? undefined : {
      level: problems.every(Boolean) ? "down" : "partial",
      cause: "address",
      reason,
      isPending: (this.#holding?.tolerated ?? 0) > 0,
      needsCoolDown: this.#holding?.error !== undefined,
    };
  }

  /** Why this host cannot use or announce an address. Without announcements, a master can still lead. */
  get problem(): string | undefined {
    return this.defect?.reason ??
      (this.#holding ? this.#holding.neighbors.problem : this.#checked.announcerProblem);
  }

  /** The addresses at which clients do not reach this leader. An address outlasts a failed renewal. */
  get missing(): string[] {
    const problems = this.#holding ? this.#problems : [];
    return this.#options.ips.filter((ip, index) => {
      const place = this.#places[index];
      return problems[index] && (place && placeProblem(place) || !this.#addresses.has(ip));
    }).map(({ address }) => address);
  }

  /** Since when clients reach this leader at none of the addresses; for display only. */
  get allMissingSince(): Date | undefined {
    return this.#holding?.allMissingSince;
  }

  /** Other machines that answer for the addresses while this host holds them. */
  get conflicts(): readonly VirtualIpConflict[] {
    return this.#holding?.neighbors.conflicts ?? [];
  }

  /** Checks a standby regularly and after each change of a link, so that a problem is known before a failover. */
  async watch(signal: AbortSignal): Promise<void> {
    using changes = this.#system.watchChanges();
    let dueAt = -Infinity;
    while (true) {
      if (this.#holding === undefined && (changes.take([]) || monotonicNow() >= dueAt)) {
        await abortable(this.#check(signal), signal);
        dueAt = monotonicNow() + CHECK_INTERVAL_MS;
      }
      await delay(untilTickMs(RENEWAL_INTERVAL_MS), { signal });
    }
  }

  /** Reads the interfaces and their links now. */
  async retest(): Promise<void> {
    this.#places = await this.#system.placeAddresses(this.#holding?.ips ?? this.#options.ips);
  }

  /** Adds and renews the addresses. The signal only ends `ready`: a stopping command still needs them. */
  hold(lease: Lease, signal: AbortSignal): HeldIps {
    const { ips, onHeld, logger } = this.#options;
    const disposed = new AbortController();
    const held = new AnySignal([lease.lost, disposed.signal]);
    const reachable = new LatestValue<readonly PlacedIp[]>([]);
    const neighbors = new Neighbors({ reachable, lease, system: this.#system, logger });
    this.#holding = { lease, ips, reachable, neighbors, isRecorded: false, tolerated: 1 };
    const unsubscribe = lease.onRenewal(() => this.#addresses.extend(lease));
    const running = Promise.all([
      this.#keep(this.#holding, held.signal),
      neighbors.run(held.signal),
      // The loss does not wait for the end of the command. The release tries again, and logs an error.
      aborted(held.signal).then(() => lease.lost.aborted && this.#addresses.remove()).catch(
        () => {},
      ),
    ]);
    return {
      ready: reachable.until(({ length }) => length > 0, { signal }).then(() => true, () => false),
      [Symbol.asyncDispose]: async () => {
        disposed.abort();
        unsubscribe();
        await running;
        await this.#addresses.release();
        this.#holding = undefined;
        void onHeld?.([]);
      },
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#addresses[Symbol.asyncDispose]();
  }

  /** For each address, why clients do not or would not reach it here. */
  get #problems(): (string | undefined)[] {
    const error = this.#holding ? this.#holding.error : this.#checked.addError;
    return this.#options.ips.map(({ address }, index) => {
      const place = this.#places[index];
      const isAdded = error instanceof AddressRefusedError && !error.addresses.includes(address);
      return (place && placeProblem(place)) ??
        (error && !isAdded ? describeError(error) : undefined);
    });
  }

  async #check(signal: AbortSignal): Promise<void> {
    try {
      await Promise.all([this.#addresses.test(), this.retest()]);
      if (this.#system.missingCapabilities().includes("CAP_NET_ADMIN")) {
        throw new Error("It lacks CAP_NET_ADMIN");
      }
    } catch (error) {
      this.#checked = { addError: asError(error) };
      return;
    }
    try {
      for (const ip of this.#places.filter(isPlaced)) {
        await this.#system.requireAnnouncer(ip, signal);
      }
      this.#checked = {};
    } catch (error) {
      this.#checked = { announcerProblem: describeError(error) };
    }
  }

  /** Returns when the signal aborts, and never rejects. */
  async #keep(holding: Holding, signal: AbortSignal): Promise<void> {
    using stack = new DisposableStack();
    let changes: ReturnType<AddressSystem["watchChanges"]> | undefined;
    let pauseMs = 0;
    while (true) {
      let lifetimeMs = SHORTEST_LIFETIME_MS;
      try {
        if (pauseMs > 0) await this.#addresses.untilRenewal(pauseMs, signal);
        // A guard that exits at each start ends each pause immediately.
        if (holding.error instanceof AddressGuardGoneError && holding.tolerated <= 0) {
          await delay(RENEWAL_INTERVAL_MS, { signal });
        }
        const isStale = changes?.take(holding.ips) !== false || holding.error !== undefined;
        // Clients wait for the first round.
        if (pauseMs > 0) changes ??= stack.use(this.#system.watchChanges());
        if (isStale) await this.retest();
        lifetimeMs = await this.#renew(holding, signal);
        holding.error = undefined;
      } catch (error) {
        if (signal.aborted) return;
        holding.error = asError(error);
      }
      this.#report(holding);
      pauseMs = Math.min(untilTickMs(RENEWAL_INTERVAL_MS), RENEWAL_INTERVAL_MS, lifetimeMs / 3);
    }
  }

  /** An address is also kept without a link, so that the command can bind to it, and serve the other networks. */
  async #renew(holding: Holding, signal: AbortSignal): Promise<number> {
    const places = this.#places;
    const orConfigured = (convert: (ip: PlacedIp) => VirtualIp): VirtualIp[] =>
      places.map((place, index) => isPlaced(place) ? convert(place) : this.#options.ips[index]!);
    holding.ips = orConfigured((ip) => ip);
    if (!holding.isRecorded) await this.#options.onHeld?.(orConfigured(asAdded));
    holding.isRecorded = true;
    this.#places = places.map((place) => isPlaced(place) ? { ...place, isAhead: false } : place);
    return await this.#addresses.set(places.filter(isPlaced), holding.lease, signal);
  }

  #report(holding: Holding): void {
    const { logger } = this.#options;
    const problems = this.#problems;
    const problem = problems.find(Boolean);
    const reachable = this.#places.filter((_, index) => !problems[index]).filter(isPlaced);
    holding.mostReachable = Math.max(holding.mostReachable ?? 0, reachable.length);
    this.evidence.record({
      hasPassed: reachable.length === holding.mostReachable,
      at: monotonicNow(),
    });
    holding.tolerated = problem === undefined ? MAX_FAILURES : holding.tolerated - 1;
    if (holding.tolerated === 0) logger.error("cannot hold a virtual IP address", { problem });
    if (reachable.length > 0) holding.allMissingSince = undefined;
    else holding.allMissingSince ??= new Date();
    if (isDeepStrictEqual(reachable, holding.reachable.value)) return;
    if (reachable.length > holding.reachable.value.length) {
      logger.info("virtual IP address added", {
        addresses: reachable.map(formatVirtualIp).join(", "),
      });
    }
    holding.reachable.set(reachable);
  }
}
