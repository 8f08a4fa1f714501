/**
 * Decides where and how a host adds a virtual IP address.
 *
 * An IPv4 address is always added as /32. With the prefix of the host, it would become the primary address of the
 * subnet whenever the host's own is set again. The kernel uses that one as the source, and removes all others with it.
 * @module
 */
import { isIPv4 } from "../../net/ip_address.ts";
import { normalHost } from "../../net/locality.ts";
import { formatVirtualIp, isDeviceName, type VirtualIp } from "../../net/virtual_ip.ts";
import { isInIpRange } from "../../net/ip_ranges.ts";

/** Longer kernel timers are less exact. An address with a longer lifetime was not added by masterd. */
export const MAX_LIFETIME_S = 10;

export interface Link {
  readonly index: number;
  /** The first is the main name. */
  readonly names: readonly string[];
  readonly isUp: boolean;
  /** Whether it uses ARP and neighbor discovery. */
  readonly hasNeighbors: boolean;
  /** Undefined unless it is Ethernet. */
  readonly mac?: string;
}

export interface PlacedIp extends Required<VirtualIp> {
  readonly link: Link;
  /** The host has no address in the subnet, and therefore no route to it. */
  readonly needsRoute: boolean;
  /** IPv4: it precedes an address of the host. Many programs, and routes without a source, use the first address. */
  readonly isAhead: boolean;
}

export interface HostAddress extends Omit<VirtualIp, "device"> {
  /** That of its interface. */
  readonly index: number;
  readonly isVirtual: boolean;
  readonly isPrimary: boolean;
}

/** The host could have the address, if something else had not added it. */
export class AddressTakenError extends Error {}

/** Where an address belongs, or why this host cannot have it. */
export type Place = PlacedIp | Error;

export function isPlaced(place: Place): place is PlacedIp {
  return !(place instanceof Error);
}

/** Why clients would not reach the address. */
export function placeProblem(place: Place): string | undefined {
  if (!isPlaced(place)) return place.message;
  return place.link.isUp ? undefined : `The link of ${place.device} is down`;
}

/** Throws if there is no interface, or if the host has the address for another purpose: it would lose it. */
export function placeAddress(
  ip: VirtualIp,
  { addresses, links }: { addresses: readonly HostAddress[]; links: readonly Link[] },
): PlacedIp {
  const own = addresses.filter(({ isVirtual }) => !isVirtual);
  const name = ip.device ?? findDevice(ip, own, links);
  const link = links.find(({ names }) => names.includes(name));
  if (link === undefined) throw new Error(`This host has no interface ${name}`);
  const others = own.filter((one) => !isSameAddress(one, ip));
  if (others.length < own.length) {
    const message =
      `This host already has ${ip.address}; remove it there, or write an unused address`;
    try {
      // `init` accepts a taken address, so an interface must be found after its removal, too.
      if (ip.device === undefined) findDevice(ip, others, links);
    } catch (error) {
      throw new Error(`${message}. Without it: ${(error as Error).message}`);
    }
    throw new AddressTakenError(message);
  }
  const device = link.names[0]!;
  const isOwnHere = (one: HostAddress) => one.index === link.index && !one.isVirtual;
  const hasRoute = addresses.filter(isOwnHere).some((one) =>
    contains(one, ip) && one.prefixLength <= ip.prefixLength
  );
  const place = addresses.findIndex((one) => one.index === link.index && isSameAddress(one, ip));
  return {
    ...ip,
    device,
    link,
    // The kernel refuses a route through an interface that is down.
    needsRoute: link.isUp && ip.prefixLength < (isIPv4(ip.address) ? 32 : 128) && !hasRoute,
    isAhead: place >= 0 && addresses.slice(place).some((one) => isOwnHere(one) && one.isPrimary),
  };
}

/** The address as the kernel has it. */
export function asAdded({ address, prefixLength, device }: PlacedIp): Required<VirtualIp> {
  return { address, prefixLength: isIPv4(address) ? 32 : prefixLength, device };
}

/** The narrowest subnet wins, as in routing. DHCPv6 and some clouds give hosts an address without its subnet. */
function findDevice(ip: VirtualIp, own: readonly HostAddress[], links: readonly Link[]): string {
  const names = new Map(links.map(({ index, names }) => [index, names[0]!]));
  const usable = own.map((one) => ({ ...one, device: names.get(one.index) ?? "" }))
    .filter(({ device }) => device !== "lo" && isDeviceName(device));
  const around = usable.filter((one) => contains(one, ip));
  const longest = Math.max(...around.map(({ prefixLength }) => prefixLength));
  const matches = around.length > 0
    ? around.filter(({ prefixLength }) => prefixLength === longest)
    : usable.filter((one) => contains(ip, one));
  const devices = [...new Set(matches.map(({ device }) => device))];
  if (devices.length === 1) return devices[0]!;
  const subject = devices.length === 0
    ? "No interface of this host is"
    : `${devices.join(" and ")} are`;
  const example = formatVirtualIp({ ...ip, device: devices[0] ?? usable[0]?.device ?? "eth0" });
  throw new Error(
    `${subject} in the subnet of ${ip.address}; correct the address, or write for example ${example}`,
  );
}

function contains(subnet: VirtualIp, { address }: VirtualIp): boolean {
  return isInIpRange(address, `${subnet.address}/${subnet.prefixLength}`);
}

export function isSameAddress(one: VirtualIp, other: VirtualIp): boolean {
  return normalHost(one.address) === normalHost(other.address);
}
