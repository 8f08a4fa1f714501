/**
 * Finds routes of the host that a program has replaced with ones that depend on a virtual address. Nothing restores
 * them when the address goes, so the former leader can be cut off. Also finds routes from a virtual address that have
 * vanished, as when a network manager removes that address for a moment.
 * @module
 */
import { Buffer } from "node:buffer";
import { abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { isIPv6 } from "../../net/ip_address.ts";
import { isInIpRange } from "../../net/ip_ranges.ts";
import { normalHost } from "../../net/locality.ts";
import { attributeOf, type Message, request, subscribe } from "../../os/netlink.ts";
import { decodeIp, limited, readAddresses, RT, RTA, RTM } from "./addresses.ts";
import type { HostAddress, PlacedIp } from "./placement.ts";

export interface Route {
  /** As `ip route` takes it, with the table unless that is the main one. */
  readonly destination: string;
  /** The address that the host's own packets get. */
  readonly source?: string;
  /** An IPv6 route can apply only to packets from this range. */
  readonly from?: string;
  /** Undefined if the route declares it to be on the link. */
  readonly gateway?: string;
  /** For an IPv4 route, the IPv4 addresses of its interface. */
  readonly linkAddresses: readonly string[];
  /** What else `ip route` needs to add it again. Absent if the kernel or a routing daemon manages it. */
  readonly details?: { readonly link?: number; readonly words: string };
}

export interface RouteSystem {
  readRoutes: typeof readRoutes;
  watchRouteChanges: typeof watchRouteChanges;
}

/** The table of a router that speaks BGP would keep the daemon's thread busy for seconds. */
const MAX_ROUTES = 5000;
/** A host with containers changes its routes all the time. */
const PAUSE_MS = 500;
const ROUTE_HEADER_BYTES = 12;
const [LOCAL_TABLE, RTNH_F_ONLINK, RTM_F_CLONED] = [255, 4, 0x200];
const RTPROT_STATIC = 4;
const RTMGRP = { ipv4Route: 0x40, ipv6Route: 0x400 };
/** A BPF program that drops no event. */
const KEEP_ALL: ArrayBuffer = Uint32Array.of(0x06, 0xffffffff).buffer;

/** Follows the routes during one leadership. Create it before the addresses are added. */
export class OwnRoutes {
  /** The destinations that had a route before, and would have none without the virtual addresses. */
  endangered: readonly string[] = [];
  /** Resolves when the routes from before are known, or cannot be read. */
  readonly before: Promise<readonly Route[]>;
  readonly #system: RouteSystem;
  readonly #changes = new LatestValue(0);
  /** The routes from a virtual address, as `ip route` takes them, by their destination and source. */
  readonly #sourced = new Map<string, { words: string; isLost: boolean }>();
  #isProgramRunning = true;
  /** The program may have removed its routes since the last comparison. */
  #hasProgramStopped = false;

  constructor(system: RouteSystem, logger: Logger) {
    this.#system = system;
    this.before = system.readRoutes().catch((error) => {
      logger.info("the routes of this host are not checked", { reason: describeError(error) });
      return [];
    });
  }

  /** The routes from a virtual address that have vanished while the program ran. Those with a gateway come last. */
  get lost(): string[] {
    return [...this.#sourced.values()].filter(({ isLost }) => isLost).map(({ words }) => words)
      .sort((one, other) => Number(one.includes(" via ")) - Number(other.includes(" via ")));
  }

  noteProgram(isRunning: boolean): void {
    this.#isProgramRunning = isRunning;
    this.#hasProgramStopped ||= !isRunning;
    this.#changes.set(this.#changes.value + 1);
  }

  /** Returns when the signal aborts, and never rejects. */
  async watch(held: () => readonly PlacedIp[], signal: AbortSignal): Promise<void> {
    const changes = this.#changes;
    const compare = async (before: readonly Route[], signal: AbortSignal): Promise<never> => {
      for (;; await delay(PAUSE_MS, { signal })) {
        const seen = changes.value;
        const now = await abortable(this.#system.readRoutes().catch(() => undefined), signal);
        if (now) {
          this.endangered = findEndangered(before, { now, ips: held() });
          this.#followSources(now, held());
          if (changes.value === seen) this.#hasProgramStopped = !this.#isProgramRunning;
        }
        await changes.until((count) => count !== seen, { signal });
      }
    };
    await abortable(this.before, signal).then(async (before) => {
      if (before.length === 0) return;
      await runTogether([
        (signal) => this.#system.watchRouteChanges(() => changes.set(changes.value + 1), signal),
        (signal) => compare(before, signal),
      ], signal);
    }).catch(() => {/* This is only a diagnosis, which must not end a leadership. */});
  }

  #followSources(now: readonly Route[], ips: readonly PlacedIp[]): void {
    const present = new Map(
      now.map((route) => [`${route.destination} ${route.from} ${route.source}`, route]),
    );
    for (const [key, known] of this.#sourced) {
      if (present.has(key) || this.#hasProgramStopped && !known.isLost) this.#sourced.delete(key);
      else known.isLost = true;
    }
    for (const [key, { destination, source, details }] of present) {
      if (!details || !ips.some(({ address }) => shortIp(address) === source)) continue;
      const { link, words } = details;
      // ip also takes the index of an interface.
      const name = ips.find((ip) => ip.link.index === link)?.link.names[0] ?? `if${link}`;
      const device = link === undefined ? "" : ` dev ${name}`;
      this.#sourced.set(key, {
        words: `${destination}${device}${words} src ${source}`,
        isLost: false,
      });
    }
  }
}

/** A route that an operator has deleted is not reported: its destination has none that depends on an address. */
export function findEndangered(
  before: readonly Route[],
  { now, ips }: { now: readonly Route[]; ips: readonly PlacedIp[] },
): string[] {
  // A crashed leader on this host can have left its routes.
  const own = new Set(
    before.filter((route) => !dependsOn(route, ips)).map(({ destination }) => destination),
  );
  return [...Map.groupBy(now, ({ destination }) => destination)]
    .filter(([name, routes]) => own.has(name) && routes.every((route) => dependsOn(route, ips)))
    .map(([name]) => name).sort();
}

/**
 * The kernel deletes an IPv4 route with its source, and with the last address of its interface. An IPv6 route only
 * loses its source. In both versions, a route is useless without the subnet of its gateway.
 */
function dependsOn(route: Route, ips: readonly PlacedIp[]): boolean {
  const { source, from, gateway, linkAddresses } = route;
  const isVirtual = (one: string): boolean => ips.some(({ address }) => address === one);
  if (linkAddresses.length > 0 && linkAddresses.every(isVirtual)) return true;
  return ips.some(({ address, prefixLength, needsRoute }) =>
    (isIPv6(address) ? from === `${shortIp(address)}/128` : source === address) ||
    needsRoute && gateway !== undefined && isInIpRange(gateway, `${address}/${prefixLength}`)
  );
}

/** The unicast routes of all tables. */
export async function readRoutes(): Promise<Route[]> {
  const all = { header: Buffer.alloc(ROUTE_HEADER_BYTES), attributes: [] };
  const [messages, addresses] = await limited(() =>
    Promise.all([request(RTM.getRoute, all, { isDump: true, max: MAX_ROUTES }), readAddresses()])
  );
  const byLink = Map.groupBy(
    addresses.filter(({ address }) => !isIPv6(address)),
    ({ index }) => index,
  );
  return messages.flatMap((message) => decodeRoute(message, byLink));
}

/** Rejects with the signal's reason. */
export function watchRouteChanges(listener: () => void, signal: AbortSignal): Promise<void> {
  const groups = RTMGRP.ipv4Route | RTMGRP.ipv6Route;
  return subscribe(listener, { groups, filter: KEEP_ALL, signal });
}

function decodeRoute(message: Message, byLink: ReadonlyMap<number, HostAddress[]>): Route[] {
  const [family, length, fromLength, , shortTable, protocol, , type] = message.header;
  const flags = message.header.readUInt32LE(8);
  const table = attributeOf(message, RTA.table)?.readUInt32LE() ?? shortTable;
  const any = { 2: "0.0.0.0", 10: "::" }[family!];
  if (!any || type !== RT.unicast || table === LOCAL_TABLE || flags & RTM_F_CLONED) return [];
  const ipOf = (type: number): string | undefined => {
    const bytes = attributeOf(message, type);
    return bytes && shortIp(decodeIp(bytes));
  };
  const range = `${ipOf(RTA.destination) ?? any}/${length}`;
  const index = attributeOf(message, RTA.device)?.readUInt32LE();
  const from = fromLength ? `${ipOf(RTA.from)}/${fromLength}` : undefined;
  const gateway = ipOf(RTA.gateway);
  const metric = attributeOf(message, RTA.metric)?.readUInt32LE();
  const words = [
    from && ` from ${from}`,
    gateway && ` via ${gateway}${flags & RTNH_F_ONLINK ? " onlink" : ""}`,
    metric && ` metric ${metric}`,
  ].filter(Boolean).join("");
  return [{
    destination: table === RT.mainTable ? range : `${range} table ${table}`,
    source: ipOf(RTA.source),
    from,
    gateway: flags & RTNH_F_ONLINK ? undefined : gateway,
    details: protocol === RT.boot || protocol === RTPROT_STATIC
      ? { link: index, words }
      : undefined,
    linkAddresses: isIPv6(any) ? [] : byLink.get(index ?? 0)?.map(({ address }) => address) ?? [],
  }];
}

function shortIp(address: string): string {
  return normalHost(address).replace(/[[\]]/g, "");
}
