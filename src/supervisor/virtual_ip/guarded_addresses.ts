import { abandonAfter } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { delay, sleep } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import type { Leadership } from "../../election/leadership.ts";
import { type AddressRemoval, nameOf, type VirtualIp } from "../../net/virtual_ip.ts";
import { EXPIRY_SLACK_MS, lifetimeFor, RENEWAL_INTERVAL_MS } from "./address_guard.ts";
import { AddressGuardGoneError, AddressRefusedError } from "./address_guard_link.ts";
import type { AddressGuardHandle, AddressSystem } from "./address_system.ts";
import type { PlacedIp } from "./placement.ts";

export interface GuardedAddressesOptions {
  removal: AddressRemoval;
  /** The command line of the address guard. */
  guard: readonly string[];
  logger: Logger;
}

export type Lease = Pick<Leadership, "deadline" | "onRenewal" | "lost">;

/** The guard is not woken for an extension by less than this share of the lease. Each renewal tells it anyway. */
const STALE_SHARE = 1 / 16;
const EXIT_LIMIT_MS = 1000;
const LEASE_POLL_MS = 20;

/** Adds addresses through the address guard, and makes sure that none outlasts the lease. */
export class GuardedAddresses implements AsyncDisposable {
  readonly #options: GuardedAddressesOptions;
  readonly #system: AddressSystem;
  #guard: AddressGuardHandle | undefined;
  /** Those of the last order. The guard knows no others. */
  #added: readonly PlacedIp[] = [];
  /** By this time the kernel has removed the addresses by itself. */
  #goneAt = -Infinity;
  /** What the last successful order has added, and until when the kernel keeps it. */
  #confirmed: { ips: readonly PlacedIp[]; until: number } | undefined;
  /** The last deadline that the guard was told. */
  #sentDeadline = -Infinity;
  #isClosed = false;

  constructor(options: GuardedAddressesOptions, system: AddressSystem) {
    this.#options = options;
    this.#system = system;
  }

  /** Whether the host still has the address from an earlier renewal. */
  has(ip: VirtualIp): boolean {
    const { ips = [], until = -Infinity } = this.#confirmed ?? {};
    return monotonicNow() < until && ips.some((one) => nameOf(one) === nameOf(ip));
  }

  /** For how much longer `has()` is true without another renewal. */
  get leftMs(): number {
    return Math.max(0, (this.#confirmed?.until ?? -Infinity) - monotonicNow());
  }

  /** Starts a guard if there is none, and rejects if it does not work. No address may be held. */
  async test(): Promise<void> {
    await this.#withRetry(() => this.#order([], 0));
  }

  /** Tells the guard that the deadline has moved. */
  extend(lease: Lease): void {
    const [deadline, sent] = [lease.deadline(), this.#sentDeadline];
    if (deadline >= sent && deadline - sent < (deadline - monotonicNow()) * STALE_SHARE) return;
    this.#sentDeadline = deadline;
    this.#guard?.send({ kind: "deadline", deadline: this.#guardDeadline(lease) });
  }

  /** Adds or renews these addresses, and removes the others. Returns their lifetime. */
  async set(ips: readonly PlacedIp[], lease: Lease, signal: AbortSignal): Promise<number> {
    const left = this.#added.filter((old) =>
      !ips.some(({ address, link }) => address === old.address && link.index === old.link.index)
    );
    const moved = left.filter((old) => ips.some((ip) => nameOf(ip) === nameOf(old)));
    if (left.length > moved.length) {
      this.#confirmed = undefined;
      await this.#system.removeAddresses(left.filter((old) => !moved.includes(old)));
    }
    if (moved.length > 0) {
      // The kernel deletes the routes with this source as soon as no interface has the address.
      this.#added = [...moved, ...ips];
      await this.#renew(lease, signal).catch((error) => {
        // The old interface may be gone. The next order finds any other refusal again.
        if (!(error instanceof AddressRefusedError)) throw error;
      });
      await this.#system.removeMovedAddresses(moved);
    }
    const isFirst = this.#added.length === 0;
    this.#added = ips;
    if (ips.length === 0) return Infinity;
    // Later, the addresses must be removed before a new guard is awaited.
    const renew = () => this.#renew(lease, signal);
    return await (isFirst ? this.#withRetry(renew) : renew());
  }

  /**
   * Waits, unless the guard is gone. The host must then not keep addresses that could outlast the lease. Returns whether
   * it has removed them.
   */
  async untilRenewal(
    ms: number,
    { wake, signal }: { wake: AbortSignal; signal: AbortSignal },
  ): Promise<boolean> {
    const { removal, logger } = this.#options;
    const gone = this.#added.length > 0 ? this.#guard?.gone : undefined;
    using either = new AnySignal(gone ? [signal, wake, gone] : [signal, wake]);
    await sleep(ms, either.signal);
    signal.throwIfAborted();
    if (!gone?.aborted) return false;
    logger.error("the address guard has died or was frozen, starting another one");
    return removal === "guard" && await this.remove();
  }

  /** Does not rely on the guard, which may be frozen. Returns whether there may have been an address. */
  async remove(): Promise<boolean> {
    this.#confirmed = undefined;
    const guard = this.#guard;
    // Later, the addresses may belong to another master on this host.
    if (guard === undefined || monotonicNow() >= this.#goneAt) return false;
    if (guard.isBusy) guard.kill();
    if (guard.gone.aborted) {
      await abandonAfter(() => guard.exited, {
        act: "The exit of the guard",
        timeoutMs: EXIT_LIMIT_MS,
      });
    }
    await this.#system.removeAddresses(this.#added);
    guard.send({ kind: "forget" });
    return true;
  }

  /** Returns when the host no longer has the addresses. */
  async release(): Promise<void> {
    const { logger } = this.#options;
    try {
      if (await this.remove()) logger.info("virtual IP address removed");
    } catch (error) {
      logger.error("cannot remove the virtual IP address: keeping leadership until it expires", {
        error: asError(error),
      });
      // Not even a shutdown may shorten this.
      await delay(this.#goneAt - monotonicNow(), { signal: new AbortController().signal });
    }
    this.#goneAt = -Infinity;
    this.#added = [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#guard?.[Symbol.asyncDispose]();
  }

  /** While the lease is too short for a lifetime, waits for a heartbeat to extend it. */
  async #renew(lease: Lease, signal: AbortSignal): Promise<number> {
    const waitUntil = lease.deadline() + RENEWAL_INTERVAL_MS;
    do {
      signal.throwIfAborted();
      const lifetimeMs = await this.#add(lease);
      if (lifetimeMs > 0) return lifetimeMs;
      await delay(LEASE_POLL_MS, { signal });
    } while (monotonicNow() < waitUntil);
    throw new Error("The lease is too short: ZooKeeper grants a short session, or answers slowly");
  }

  async #add(lease: Lease): Promise<number> {
    const lifetimeS = lifetimeFor(lease.deadline() - monotonicNow(), this.#options.removal);
    if (lifetimeS === 0) return 0;
    // Until the reply, the address may be added at any time.
    const goneAt = this.#goneAt;
    this.#goneAt = Infinity;
    this.#sentDeadline = lease.deadline();
    try {
      const [ips, orderedAt] = [this.#added, monotonicNow()];
      const lifetimeMs = 1000 * await this.#order(ips, this.#guardDeadline(lease));
      if (lifetimeMs > 0) this.#confirmed = { ips, until: orderedAt + lifetimeMs };
      return lifetimeMs;
    } finally {
      this.#goneAt = Math.max(goneAt, monotonicNow() + 1000 * lifetimeS + EXPIRY_SLACK_MS);
    }
  }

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

  /** The deadline on the clock of the guard. A freeze between the two readings makes it earlier, never later. */
  #guardDeadline(lease: Lease): number {
    const now = this.#system.sinceBootMs();
    // JSON has no infinite numbers.
    return Math.max(0, Math.min(now + lease.deadline() - monotonicNow(), Number.MAX_SAFE_INTEGER));
  }
}
