/**
 * Reads the addresses of this host, and adds and removes virtual ones.
 * @module
 */
import { Buffer } from "node:buffer";
import { abandonAfter } from "../../base/async/abortable.ts";
import { isLinkLocal, type VirtualIp } from "../../net/virtual_ip.ts";
import { isIPv6 } from "../../net/ip_address.ts";
import { addressBytes } from "../../net/ip_ranges.ts";
import { normalHost } from "../../net/locality.ts";
import { readKernelFile } from "../../os/libc.ts";
import {
  type Attribute,
  attributeOf,
  change,
  decodeAttributes,
  type Message,
  NetlinkError,
  request,
  uint32,
} from "../../os/netlink.ts";
import {
  asAdded,
  type HostAddress,
  type Link,
  linkNamed,
  MAX_LIFETIME_S,
  type Place,
  placeAddress,
  type PlacedIp,
} from "./placement.ts";

/** The constants of the kernel's headers for rtnetlink. */
export const RTM = {
  newLink: 16,
  getLink: 18,
  newAddress: 20,
  deleteAddress: 21,
  getAddress: 22,
  newRoute: 24,
  deleteRoute: 25,
  getRoute: 26,
};
export const IFLA = {
  address: 1,
  name: 3,
  parent: 5,
  master: 10,
  info: 18,
  extMask: 29,
  properties: 52,
};
const IFLA_INFO = { kind: 1, masterKind: 4 };
export const IFA = { address: 1, local: 2, cacheInfo: 6, flags: 8 };
const IFA_F = { noDad: 2, noPrefixRoute: 0x200 };
const IFF = { loopback: 8, noArp: 0x80, lowerUp: 0x10000 };
export const RTA = {
  destination: 1,
  from: 2,
  device: 4,
  gateway: 5,
  metric: 6,
  source: 7,
  table: 15,
  expires: 23,
};
export const RT = { mainTable: 254, boot: 3, globalScope: 0, linkScope: 253, unicast: 1 };
const [AF_INET, AF_INET6, ARPHRD_ETHER, SKIP_STATISTICS] = [2, 10, 1, 8];
export const ADDRESS_HEADER_BYTES = 8;
export const LINK_HEADER_BYTES = 16;

/** How long the addresses of a dead daemon stay for the last packets of its command. */
export const KILL_WAIT_MS = 50;
const LIMIT_MS = 5000;
/** Each request occupies a thread. */
const MAX_LINK_REQUESTS = 4;
const LOWEST_ROUTE_METRIC = 2 ** 30;
const CAPABILITIES = { CAP_NET_ADMIN: 12n, CAP_NET_RAW: 13n };

/** Adds or renews an address. Only the address guard calls this. */
export function addAddress(ip: PlacedIp, lifetimeS: number): void {
  const added = { ...asAdded(ip), index: ip.link.index };
  // Without `noDad`, the address is unusable for a second. With a preferred lifetime, the host would use it for
  // its own connections. Without `noPrefixRoute`, it would get a needless route.
  const attributes: Attribute[] = isIPv6(ip.address)
    ? [
      [IFA.cacheInfo, uint32(0, lifetimeS, 0, 0)],
      [IFA.flags, uint32(IFA_F.noDad | IFA_F.noPrefixRoute)],
    ]
    : [[IFA.cacheInfo, uint32(lifetimeS, lifetimeS, 0, 0)]];
  try {
    change(RTM.newAddress, addressMessage(added, attributes), { isNew: true });
    if (ip.needsRoute) change(RTM.newRoute, routeMessage(ip, lifetimeS), { isNew: true });
  } catch (cause) {
    throw new Error(`Cannot add ${ip.address} to ${ip.device}`, { cause });
  }
}

/** Removes an address that `addAddress` has added, unless it is gone. */
export function removeAddress(ip: PlacedIp): void {
  try {
    change(RTM.deleteAddress, addressMessage({ ...asAdded(ip), index: ip.link.index }));
  } catch (error) {
    throwUnlessGone(ip, error);
  }
}

/**
 * Removes those of the addresses that masterd has added; rejects if one may still exist. One without a link is
 * removed from all interfaces.
 */
export async function removeAddresses(
  ips: readonly (VirtualIp & { link?: Link })[],
): Promise<void> {
  const byAddress = Map.groupBy(ips, ({ address }) => normalHost(address));
  for (const found of await limited(readAddresses)) {
    const same = found.isVirtual ? byAddress.get(normalHost(found.address)) : undefined;
    if (!same?.some(({ link }) => link === undefined || link.index === found.index)) continue;
    await limited(() => request(RTM.deleteAddress, addressMessage(found)))
      .catch((error) => throwUnlessGone(found, error));
  }
}

/** Like `removeAddresses`, for the former places of addresses. A route there would take the replies to clients. */
export async function removeMovedAddresses(ips: readonly PlacedIp[]): Promise<void> {
  for (const ip of ips.filter(({ needsRoute }) => needsRoute)) {
    await limited(() => request(RTM.deleteRoute, routeMessage(ip, 0)))
      .catch((error) => throwUnlessGone(ip, error));
  }
  await removeAddresses(ips);
}

/** Like `removeAddresses`, for a dead daemon, of which only the configured addresses are known. */
export async function removeOrphanedAddresses(ips: readonly VirtualIp[]): Promise<void> {
  if (ips.length === 0) return;
  // Another service may have the same link-local address on another interface.
  const links = ips.some(isLinkLocal) ? await limited(() => readLinks()) : [];
  await removeAddresses(
    ips.map((ip) => isLinkLocal(ip) ? { ...ip, link: linkNamed(ip.device, links) } : ip),
  );
}

/** Finds the interface of each address. `held` are their last places during this leadership, in the same order. */
export async function placeAddresses(
  ips: readonly VirtualIp[],
  held: readonly (PlacedIp | undefined)[] = [],
): Promise<Place[]> {
  const [addresses, links] = await limited(() => Promise.all([readAddresses(), readLinksFor(ips)]));
  return ips.map((ip, index) => {
    try {
      return placeAddress(ip, { addresses, links, held: held[index] });
    } catch (error) {
      return error as Error;
    }
  });
}

/** The hardware addresses of all interfaces. */
export async function ownMacs(): Promise<Set<string>> {
  return new Set((await limited(() => readLinks())).flatMap(({ mac }) => mac ?? []));
}

/** The capabilities for adding and announcing that this process lacks. */
export function missingCapabilities(): string[] {
  const mask = /^CapEff:\s*(\w+)/m.exec(readKernelFile("/proc/self/status") ?? "")?.[1] ?? "0";
  return Object.entries(CAPABILITIES).flatMap(([name, bit]) =>
    BigInt(`0x${mask}`) >> bit & 1n ? [] : [name]
  );
}

type Added = Pick<HostAddress, "address" | "prefixLength" | "index">;

function throwUnlessGone({ address }: VirtualIp, cause: unknown): void {
  if (isError(cause, "EADDRNOTAVAIL", "ENODEV", "ENXIO", "ESRCH")) return;
  throw new Error(`Cannot remove ${address}`, { cause });
}

function addressMessage({ address, prefixLength, index }: Added, more: Attribute[] = []): Message {
  const bytes = Buffer.from(addressBytes(address)!);
  return {
    header: Buffer.from([familyOf(address), prefixLength, 0, RT.globalScope, ...uint32(index)]),
    attributes: [[IFA.local, bytes], [IFA.address, bytes], ...more],
  };
}

/**
 * The metrics let routes of the host win. The kernel removes an IPv4 route with its source, so each address has its
 * own. It does not do so for IPv6: that route gets the lifetime of the address, and a metric for each interface,
 * because the kernel would replace the route of another one.
 */
function routeMessage({ address, prefixLength, link }: PlacedIp, lifetimeS: number): Message {
  const bytes = Buffer.from(addressBytes(address)!);
  const subnet = Buffer.from(
    bytes.map((byte, at) => byte & 0xff00 >> Math.min(8, Math.max(0, prefixLength - 8 * at))),
  );
  const [scope, number, binding]: [number, number, Attribute] = isIPv6(address)
    ? [RT.globalScope, link.index, [RTA.expires, uint32(lifetimeS)]]
    : [RT.linkScope, bytes.readUInt32BE() - subnet.readUInt32BE(), [RTA.source, bytes]];
  const kind = [RT.mainTable, RT.boot, scope, RT.unicast];
  return {
    header: Buffer.from([familyOf(address), prefixLength, 0, 0, ...kind, ...uint32(0)]),
    attributes: [
      [RTA.destination, subnet],
      [RTA.device, uint32(link.index)],
      [RTA.metric, uint32(LOWEST_ROUTE_METRIC + number)],
      binding,
    ],
  };
}

/** In the order of the kernel. */
export async function readAddresses(): Promise<HostAddress[]> {
  const all = { header: Buffer.alloc(ADDRESS_HEADER_BYTES), attributes: [] };
  return (await request(RTM.getAddress, all, { isDump: true })).flatMap(decodeAddress);
}

/** Nothing for other families than IPv4 and IPv6. */
function decodeAddress(message: Message): HostAddress[] {
  const [family, prefixLength] = message.header;
  const bytes = attributeOf(message, IFA.local) ?? attributeOf(message, IFA.address);
  if (bytes === undefined || family !== AF_INET && family !== AF_INET6) return [];
  return [{
    address: decodeIp(bytes),
    prefixLength: prefixLength!,
    index: message.header.readUInt32LE(4),
    isVirtual: (attributeOf(message, IFA.cacheInfo)?.readUInt32LE(4) ?? Infinity) <= MAX_LIFETIME_S,
  }];
}

export function decodeIp(bytes: Buffer): string {
  return bytes.length === 4 ? bytes.join(".") : bytes.toString("hex").match(/.{4}/g)!.join(":");
}

/** Only the named interfaces if they suffice, because a host with containers has thousands. */
async function readLinksFor(ips: readonly VirtualIp[]): Promise<Link[]> {
  const names = [...new Set(ips.map(({ device }) => device))];
  if (names.includes(undefined) || names.length > MAX_LINK_REQUESTS) return await readLinks();
  const named = (await Promise.all(names.map(readLinks))).flat();
  const isComplete = named.length === names.length &&
    named.every(({ portOf }) => portOf === undefined);
  return isComplete ? named : await readLinks();
}

/** All interfaces, or the one with this name. */
async function readLinks(name?: string): Promise<Link[]> {
  const attributes: Attribute[] = [[IFLA.extMask, uint32(SKIP_STATISTICS)]];
  if (name !== undefined) attributes.push([IFLA.name, Buffer.from(`${name}\0`)]);
  const found = await request(
    RTM.getLink,
    { header: Buffer.alloc(LINK_HEADER_BYTES), attributes },
    {
      isDump: name === undefined,
    },
  ).catch((error) => isError(error, "ENODEV") ? [] : Promise.reject(error));
  return found.map(decodeLink);
}

function decodeLink(message: Message): Link {
  const nested = (type: number): Attribute[] =>
    decodeAttributes(attributeOf(message, type) ?? Buffer.alloc(0));
  const text = (bytes: Buffer): string => bytes.toString().replace(/\0.*/s, "");
  const flags = message.header.readUInt32LE(8);
  const names = [
    attributeOf(message, IFLA.name)!,
    ...nested(IFLA.properties).map(([, name]) => name),
  ];
  const info = new Map(nested(IFLA.info).map(([type, value]) => [type, text(value)]));
  const mac = message.header.readUInt16LE(2) === ARPHRD_ETHER && attributeOf(message, IFLA.address);
  // The members of a VRF keep their addresses.
  const isInVrf = info.get(IFLA_INFO.masterKind) === "vrf";
  return {
    index: message.header.readUInt32LE(4),
    names: names.map(text),
    kind: info.get(IFLA_INFO.kind),
    parent: attributeOf(message, IFLA.parent)?.readUInt32LE(),
    portOf: isInVrf ? undefined : attributeOf(message, IFLA.master)?.readUInt32LE(),
    isUp: (flags & IFF.lowerUp) !== 0,
    hasNeighbors: (flags & (IFF.noArp | IFF.loopback)) === 0,
    mac: mac ? mac.toString("hex").match(/../g)!.join(":") : undefined,
  };
}

export function limited<T>(read: () => Promise<T>): Promise<T> {
  return abandonAfter(read, { act: "A request to the kernel", timeoutMs: LIMIT_MS });
}

function familyOf(address: string): number {
  return isIPv6(address) ? AF_INET6 : AF_INET;
}

function isError(error: unknown, ...codes: string[]): boolean {
  return error instanceof NetlinkError && codes.includes(error.code);
}
