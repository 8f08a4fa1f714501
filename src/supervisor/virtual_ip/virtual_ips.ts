import { isDeepStrictEqual } from "node:util";
import { abandonAfter, abortable, aborted } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { monotonicNow } from "../../base/clock.ts";
import { asError, describeError } from "../../base/log/logger.ts";
import type { Defect } from "../../election/fitness.ts";
import {
  formatVirtualIp,
  isLinkLocal,
  nameOf,
  type VirtualIp,
  type VirtualIpConflict,
} from "../../net/virtual_ip.ts";
import { RENEWAL_INTERVAL_MS } from "./address_guard.ts";
import { AddressGuardGoneError, AddressRefusedError } from "./address_guard_link.ts";
import { type AddressSystem, LINUX } from "./address_system.ts";
import { GuardedAddresses, type GuardedAddressesOptions, type Lease } from "./guarded_addresses.ts";
import { Neighbors } from "./neighbors.ts";
import type { NetworkChange } from "./network_changes.ts";
import { OwnRoutes } from "./own_routes.ts";
import {
  asAdded,
  isPlaced,
  onePerNetwork,
  type Place,
  type PlacedIp,
  placeProblem,
} from "./placement.ts";
import { ServiceEvidence } from "../health/service_evidence.ts";

export interface VirtualIpsOptions extends GuardedAddressesOptions {
  ips: readonly VirtualIp[];
  /** Called before the addresses are added or moved, and without any when they are gone; rejects if they must not be added. */
  onHeld?: (ips: readonly VirtualIp[]) => void | Promise<void>;
}

/** The addresses during one leadership. Disposing of it returns when the host no longer has them. */
export interface HeldIps extends AsyncDisposable {
  /** Resolves to true when clients can reach at least one address, or to false if the signal aborts first. */
  readonly ready: Promise<boolean>;
}

interface Holding {
  lease: Lease;
  /** The last place of each address that has had one. */
  held: readonly (PlacedIp | undefined)[];
  reachable: LatestValue<readonly PlacedIp[]>;
  neighbors: Neighbors;
  routes: OwnRoutes;
  /** What `onHeld` was told. */
  recorded?: readonly VirtualIp[];
  /** Ends the pause before the next renewal. */
  wake: AbortController;
  /** Whether the addresses must be announced after the next renewal, although their places may be the same. */
  isDisturbed?: boolean;
  /** Why the last renewal has failed. */
  error?: Error;
  allMissingSince?: Date;
  /** How many more regular renewals may miss an address before that counts. */
  tolerated: number;
  /** The most addresses that were reachable at once. A network that was dead all along is no outage of this leader. */
  mostReachable?: number;
}

const MAX_FAILURES = 3;
/** The program could replace a route before it is read, but a slow kernel must not delay the takeover. */
const ROUTES_WAIT_MS = 200;
const SHORTEST_LIFETIME_MS = 1000;
/** The kernel has no events for its ARP settings, nor for a frozen guard. */
const CHECK_INTERVAL_MS = 10_000;
/** Changes come in bursts. The wait for the end of one doubles while they go on, as on a host with containers. */
const SETTLING = { initialMs: 50, maxMs: 1000 };

/** The addresses that this host has while its master leads. It holds those that it can, and retries the others. */
export class VirtualIps implements AsyncDisposable {
  readonly evidence = new ServiceEvidence("address failed");
  readonly #options: VirtualIpsOptions;
  readonly #system: AddressSystem;
  readonly #addresses: GuardedAddresses;
  /** In the order of the configuration; empty before the first check. */
  #places: readonly Place[] = [];
  /** The number of changes of the network, and how many of them `#places` reflects. */
  readonly #changes = new LatestValue(0);
  #placedChanges = 0;
  #isWatching = false;
  #settingProblem: string | undefined;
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
    return this.defect?.reason ?? this.#settingProblem ??
      (this.#holding ? this.#holding.neighbors.problem : this.#checked.announcerProblem);
  }

  /** The addresses at which clients do not reach this leader. An address outlasts a failed renewal. */
  get missing(): string[] {
    const problems = this.#holding ? this.#problems : [];
    return this.#options.ips.filter((ip, index) => {
      const place = this.#places[index];
      return problems[index] && (place && placeProblem(place) || !this.#addresses.has(ip));
    }).map(nameOf);
  }

  /** Since when clients reach this leader at none of the addresses; for display only. */
  get allMissingSince(): Date | undefined {
    return this.#holding?.allMissingSince;
  }

  /** Other machines that answer for the addresses while this host holds them. */
  get conflicts(): readonly VirtualIpConflict[] {
    return this.#holding?.neighbors.conflicts ?? [];
  }

  /** The destinations to which this host would lose its own route when the addresses go. */
  get endangeredRoutes(): readonly string[] {
    return this.#holding?.routes.endangered ?? [];
  }

  /** The routes from one of the addresses that this leader has lost, as `ip route` takes them. */
  get lostRoutes(): readonly string[] {
    return this.#holding?.routes.lost ?? [];
  }

  /** A program that stops may remove its routes. */
  noteProgram(isRunning: boolean): void {
    this.#holding?.routes.noteProgram(isRunning);
  }

  /** Follows the network, so that a leader adapts, and a standby knows its problems before a failover. */
  async watch(signal: AbortSignal): Promise<void> {
    this.#isWatching = true;
    await runTogether([
      (signal) => this.#system.watchChanges((change) => this.#onChange(change), signal),
      (signal) => this.#follow(signal),
    ], signal).finally(() => this.#isWatching = false);
  }

  /** Reads the interfaces and their links now. */
  async retest(): Promise<void> {
    const changes = this.#changes.value;
    const places = await this.#system.placeAddresses(this.#options.ips, this.#holding?.held);
    if (changes >= this.#placedChanges) [this.#places, this.#placedChanges] = [places, changes];
  }

  /** Adds and renews the addresses. The signal only ends `ready`: a stopping command still needs them. */
  hold(lease: Lease, signal: AbortSignal): HeldIps {
    const { onHeld, logger } = this.#options;
    const disposed = new AbortController();
    const held = new AnySignal([lease.lost, disposed.signal]);
    const reachable = new LatestValue<readonly PlacedIp[]>([]);
    const neighbors = new Neighbors({ reachable, lease, system: this.#system, logger });
    const routes = new OwnRoutes(this.#system, logger);
    const holding: Holding = this.#holding = {
      lease,
      held: [],
      reachable,
      neighbors,
      routes,
      wake: new AbortController(),
      tolerated: 1,
    };
    const unsubscribe = lease.onRenewal(() => this.#addresses.extend(lease));
    const running = Promise.all([
      this.#keep(holding, held.signal),
      neighbors.run(held.signal),
      routes.watch(() => holding.held.filter((ip) => ip !== undefined), held.signal),
      // The loss does not wait for the end of the command. The release tries again, and logs an error.
      aborted(held.signal).then(() => lease.lost.aborted && this.#addresses.remove()).catch(
        () => {},
      ),
    ]);
    const limit = { act: "Reading the routes", timeoutMs: ROUTES_WAIT_MS, signal };
    return {
      ready: abandonAfter(() => routes.before, limit).catch(() => {})
        .then(() => reachable.until(({ length }) => length > 0, { signal }))
        .then(() => true, () => false),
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
    return this.#options.ips.map((ip, index) => {
      const place = this.#places[index];
      const isAdded = error instanceof AddressRefusedError && !error.addresses.includes(nameOf(ip));
      const failure = error && !isAdded
        ? [describeError(error), this.#settingProblem].filter(Boolean).join(". ")
        : undefined;
      return (place && placeProblem(place)) ?? failure;
    });
  }

  /** A command that stops during a shutdown keeps the addresses for longer than `watch` runs. */
  get #isStale(): boolean {
    return !this.#isWatching || this.#placedChanges < this.#changes.value;
  }

  #onChange(change: NetworkChange): void {
    const holding = this.#holding;
    if (holding?.reachable.value.some(({ link }) => change.disturbs(link))) {
      holding.isDisturbed = true;
    }
    this.#changes.set(this.#changes.value + 1);
  }

  async #follow(signal: AbortSignal): Promise<never> {
    let settlingMs = SETTLING.initialMs;
    while (true) {
      const seen = this.#changes.value;
      if (this.#holding === undefined) await abortable(this.#check(signal), signal);
      else if (this.#isStale) {
        // The renewal repeats a failed read, and reports it.
        await abortable(this.retest().catch(() => {}), signal);
        this.#holding?.wake.abort();
      }
      this.#settingProblem = this.#system.findSettingProblem(this.#places.filter(isPlaced));
      const quietSince = monotonicNow();
      await runTogether([
        (signal) => this.#changes.until((count) => count !== seen, { signal }),
        (signal) => delay(untilTickMs(CHECK_INTERVAL_MS), { signal }),
      ], signal);
      signal.throwIfAborted();
      const wasQuiet = monotonicNow() - quietSince > SETTLING.maxMs;
      settlingMs = wasQuiet ? SETTLING.initialMs : Math.min(2 * settlingMs, SETTLING.maxMs);
      if (this.#changes.value !== seen) await delay(settlingMs, { signal });
    }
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
      for (const ip of onePerNetwork(this.#places.filter(isPlaced))) {
        await this.#system.requireAnnouncer(ip, signal);
      }
      this.#checked = {};
    } catch (error) {
      this.#checked = { announcerProblem: describeError(error) };
    }
  }

  /** Returns when the signal aborts, and never rejects. */
  async #keep(holding: Holding, signal: AbortSignal): Promise<void> {
    let dueAt: number | undefined;
    while (true) {
      let lifetimeMs = SHORTEST_LIFETIME_MS;
      let isEarly = false;
      // The addresses outlast a failed renewal, but may expire before the next one ends.
      const leftMs = holding.error ? this.#addresses.leftMs : 0;
      const expiry = leftMs > 0
        ? setTimeout(() => this.#recordEvidence(holding, 0), leftMs)
        : undefined;
      try {
        if (dueAt !== undefined) {
          const wake = holding.wake.signal;
          const pauseMs = Math.max(0, dueAt - monotonicNow());
          const areRemoved = await this.#addresses.untilRenewal(pauseMs, { wake, signal });
          if (areRemoved) this.#recordEvidence(holding, 0);
          isEarly = wake.aborted && monotonicNow() < dueAt;
          if (wake.aborted) holding.wake = new AbortController();
        }
        // A guard that exits at each start ends each pause immediately.
        if (holding.error instanceof AddressGuardGoneError && holding.tolerated <= 0) {
          await delay(RENEWAL_INTERVAL_MS, { signal });
        }
        // A standby has followed the network, but a problem that it has found may have ended without an event.
        const isUnknown = dueAt === undefined &&
          (this.#places.length === 0 || this.#places.some(placeProblem));
        if (isUnknown || this.#isStale || holding.error) await this.retest();
        lifetimeMs = await this.#renew(holding, signal);
        holding.error = undefined;
      } catch (error) {
        if (signal.aborted) return;
        holding.error = asError(error);
      } finally {
        clearTimeout(expiry);
      }
      this.#report(holding);
      // A burst of changes must neither use up the tolerance, nor postpone the renewal that counts.
      this.#tolerate(holding, { isEarly });
      const pauseMs = Math.min(
        untilTickMs(RENEWAL_INTERVAL_MS),
        RENEWAL_INTERVAL_MS,
        lifetimeMs / 3,
      );
      dueAt = Math.min(monotonicNow() + pauseMs, isEarly ? dueAt! : Infinity);
    }
  }

  /** An address is also kept without a link, so that the command can bind to it, and serve the other networks. */
  async #renew(holding: Holding, signal: AbortSignal): Promise<number> {
    const places = this.#places;
    holding.held = places.map((place, index) => isPlaced(place) ? place : holding.held[index]);
    const record = holding.held.map((ip, index) => ip ? asAdded(ip) : this.#options.ips[index]!);
    // Only link-local addresses are removed by their interface. The others must be able to move without a disk.
    const isRecorded = holding.recorded?.every((ip, index) =>
      !isLinkLocal(ip) || ip.device === record[index]!.device
    );
    if (!isRecorded) await this.#options.onHeld?.(record);
    holding.recorded = record;
    return await this.#addresses.set(places.filter(isPlaced), holding.lease, signal);
  }

  #tolerate(holding: Holding, { isEarly }: { isEarly: boolean }): void {
    const problem = this.#problems.find(Boolean);
    if (problem === undefined) holding.tolerated = MAX_FAILURES;
    else if (!isEarly && --holding.tolerated === 0) {
      this.#options.logger.error("cannot hold a virtual IP address", { problem });
    }
  }

  #recordEvidence(holding: Holding, reachableCount: number): void {
    holding.mostReachable = Math.max(holding.mostReachable ?? 0, reachableCount);
    this.evidence.record({
      hasPassed: reachableCount === holding.mostReachable,
      at: monotonicNow(),
    });
    if (reachableCount > 0) holding.allMissingSince = undefined;
    else holding.allMissingSince ??= new Date();
  }

  #report(holding: Holding): void {
    const { logger } = this.#options;
    const problems = this.#problems;
    // `#places` can be newer than the last renewal.
    const reachable = holding.held.flatMap((ip, index) => ip && !problems[index] ? [ip] : []);
    const { missing } = this;
    this.#recordEvidence(
      holding,
      holding.held.filter((ip) => ip && !missing.includes(nameOf(ip))).length,
    );
    const isSame = isDeepStrictEqual(reachable, holding.reachable.value);
    if (isSame && holding.isDisturbed) holding.neighbors.announceAgain();
    holding.isDisturbed = false;
    if (isSame) return;
    const before = new Set(holding.reachable.value.map(formatVirtualIp));
    const added = reachable.map(formatVirtualIp).filter((text) => !before.has(text));
    if (added.length > 0) logger.info("virtual IP address added", { addresses: added.join(", ") });
    holding.reachable.set(reachable);
  }
}
