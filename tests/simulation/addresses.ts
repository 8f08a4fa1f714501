/** The real `VirtualIps` of a master, over models of the kernel and the address guard. */
import { aborted } from "../../src/base/async/abortable.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import { longestStopGrace } from "../../src/supervisor/lease_reserve.ts";
import type { VirtualIp } from "../../src/net/virtual_ip.ts";
import {
  type AddressOrder,
  EXPIRY_SLACK_MS,
  lifetimeFor,
  RESERVED_MS,
} from "../../src/supervisor/virtual_ip/address_guard.ts";
import type { AddressGuardHandle } from "../../src/supervisor/virtual_ip/address_system.ts";
import { placeAddress, type PlacedIp } from "../../src/supervisor/virtual_ip/placement.ts";
import { VirtualIps } from "../../src/supervisor/virtual_ip/virtual_ips.ts";
import type { Fault } from "./bad_days.ts";
import type { Master } from "./master.ts";
import type { Task, World } from "./world.ts";

/** One for each network of clients. Masters and ZooKeeper use another network. */
export const IPS = [
  { address: "192.0.2.9", prefixLength: 24, device: "eth0" },
  { address: "2001:db8::9", prefixLength: 64, device: "eth1" },
] as const;

export const LINK_FAULTS: Readonly<Record<string, Fault>> = {
  "a link of HOST is down": ({ world }, { host }, ms) => host.kernel.cutLink(world.pick(IPS), ms),
  "a network is dead": ({ world, hosts }, _, ms) => {
    const ip = world.pick(IPS);
    for (const { kernel } of hosts) kernel.cutLink(ip, ms);
  },
};

/** The links and virtual addresses of a host. An address stays while its link is down. */
export class Kernel {
  /** Tells the running master that a link may have changed. */
  onChange = (): void => {};
  readonly #downUntil = new Map<string, number>();
  readonly #expiresAt = new Map<string, number>();

  constructor(readonly world: World) {}

  /** Replaces an earlier cut, so 0 repairs the link. */
  cutLink({ address }: VirtualIp, ms: number): void {
    this.#downUntil.set(address, this.world.now + ms);
    this.onChange();
    if (ms < Infinity) this.world.actor.after(ms + 1, () => this.onChange());
  }

  hasLink({ address }: VirtualIp): boolean {
    return this.world.now >= (this.#downUntil.get(address) ?? 0);
  }

  has({ address }: VirtualIp): boolean {
    return this.world.now < (this.#expiresAt.get(address) ?? 0);
  }

  add({ address }: VirtualIp, lifetimeS: number): void {
    const { world } = this;
    this.#expiresAt.set(address, world.now + 1000 * lifetimeS + world.between(0, EXPIRY_SLACK_MS));
  }

  remove(ips: readonly VirtualIp[]): void {
    for (const { address } of ips) this.#expiresAt.delete(address);
  }

  place(ips: readonly VirtualIp[]): PlacedIp[] {
    const links = IPS.map((ip, index) => ({
      index,
      names: [ip.device],
      isUp: this.hasLink(ip),
      hasNeighbors: true,
    }));
    return ips.map((ip) => placeAddress(ip, { addresses: [], links }));
  }
}

export function openVirtualIps(master: Master, logger: Logger): VirtualIps | undefined {
  const { actor, cluster: { ips, settings }, host: { kernel } } = master;
  if (ips.length === 0) return undefined;
  const removal = longestStopGrace(settings) >= RESERVED_MS.kernel ? "kernel" : "guard";
  const request = <T>(act: () => T) =>
    new Promise<void>((resolve) => actor.after(1, resolve)).then(act);
  return new VirtualIps(
    { ips, removal, guard: [], logger },
    {
      startGuard: () => new AddressGuard(master),
      async watchChanges(listener, signal) {
        kernel.onChange = () => void actor.after(1, () => listener({ disturbs: () => true }));
        await aborted(signal);
      },
      findSettingProblem: () => undefined,
      placeAddresses: (ips) => request(() => kernel.place(ips)),
      removeAddresses: (ips) => request(() => kernel.remove(ips)),
      removeMovedAddresses: () => Promise.resolve(),
      missingCapabilities: () => [],
      requireAnnouncer: () => Promise.resolve(),
      announceAddress: () => Promise.resolve(),
      findConflicts: () => Promise.resolve([]),
      readRoutes: () => Promise.resolve([]),
      watchRouteChanges: () => Promise.resolve(),
      sinceBootMs: () => actor.now,
    },
  );
}

/** Like the real one, it runs while its daemon is frozen, and removes the addresses of its last order. */
class AddressGuard implements AddressGuardHandle {
  readonly exited = Promise.resolve();
  readonly isBusy = false;
  readonly #gone = new AbortController();
  readonly gone = this.#gone.signal;
  #held: readonly VirtualIp[] = [];
  #removal: Task | undefined;

  constructor(readonly master: Master) {}

  send(order: AddressOrder): void {
    if (this.#removal) this.master.actor.world.cancel(this.#removal);
    if (order.kind === "forget") return void (this.#held = []);
    const { actor, host: { kernel } } = this.master;
    const leftMs = (order.deadline - RESERVED_MS.guard - actor.now) / actor.clock.rate;
    this.#removal = actor.world.actor.after(leftMs, () => {
      if (!actor.isDead && !this.gone.aborted) kernel.remove(this.#held);
    });
  }

  add(order: AddressOrder & { kind: "add" }): Promise<number> {
    const { actor, cluster, host } = this.master;
    this.send(order);
    let lifetimeS = 0;
    for (const ip of order.ips) {
      lifetimeS = lifetimeFor(order.deadline - actor.now, order.removal);
      if (lifetimeS === 0) break;
      this.#held = order.ips;
      host.kernel.add(ip, lifetimeS);
      const rival = cluster.hosts.find((other) => other !== host && other.kernel.has(ip));
      if (rival) actor.world.violate(`two hosts have an address: ${rival.node} and ${host.node}`);
    }
    return new Promise((resolve) => actor.after(1, () => resolve(lifetimeS)));
  }

  kill(): void {
    this.#gone.abort();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    return this.exited;
  }
}
