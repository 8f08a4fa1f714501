/**
 * Decides where and how a host adds a virtual IP address.
 *
 * An IPv4 address is always added as /32. With the prefix of the host, it would become the primary address of the
 * subnet whenever the host's own is set again. The kernel uses that one as the source, and removes all others with it.
 * An IPv6 address is added as /128. Otherwise the kernel would keep the route to the subnet on this interface when the
 * host's own address moves to another one.
 * @module
 */
import { isIPv4 } from "../../net/ip_address.ts";
import { normalHost } from "../../net/locality.ts";
import {
  formatVirtualIp,
  isDeviceName,
  isLinkLocal,
  type VirtualIp,
} from "../../net/virtual_ip.ts";
import { isInIpRange } from "../../net/ip_ranges.ts";

/** Longer kernel timers are less exact. An address with a longer lifetime was not added by masterd. */
export const MAX_LIFETIME_S = 10;

export interface Link {
  readonly index: number;
  /** The first is the main name. */
  readonly names: readonly string[];
  /** The type of a virtual interface, such as `bond`. */
  readonly kind?: string;
  /** The index of the interface that carries this VLAN or macvlan. */
  readonly parent?: number;
  /** The index of the bridge or bond that gets all that this interface receives. */
  readonly portOf?: number;
  readonly isUp: boolean;
  /** Whether it uses ARP and neighbor discovery. */
  readonly hasNeighbors: boolean;
  /** Undefined unless it is Ethernet. */
  readonly mac?: string;
}

export interface PlacedIp extends VirtualIp {
  readonly device: string;
  readonly link: Link;
  /** The host has no address in the subnet, and therefore no route to it. */
  readonly needsRoute: boolean;
  /** The address of the host by which the interface was chosen. */
  readonly subnet?: VirtualIp;
}

export interface HostAddress extends Omit<VirtualIp, "device"> {
  /** That of its interface. */
  readonly index: number;
  readonly isVirtual: boolean;
}

interface HostNetwork {
  readonly addresses: readonly HostAddress[];
  readonly links: readonly Link[];
  /** The last place of the address during this leadership. */
  readonly held?: PlacedIp;
}

type Choice = Pick<PlacedIp, "link" | "subnet">;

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
export function placeAddress(ip: VirtualIp, { addresses, links, held }: HostNetwork): PlacedIp {
  const own = addresses.filter(({ isVirtual }) => !isVirtual);
  const { link, subnet } = chooseLink(ip, { addresses: own, links, held });
  const others = own.filter((one) =>
    !isSameAddress(one, ip) || isLinkLocal(ip) && one.index !== link.index
  );
  if (others.length < own.length) {
    const message =
      `This host already has ${ip.address}; remove it there, or write an unused address`;
    try {
      // `init` accepts a taken address, so an interface must be found after its removal, too.
      chooseLink(ip, { addresses: others, links, held });
    } catch (error) {
      throw new Error(`${message}. Without it: ${(error as Error).message}`);
    }
    throw new AddressTakenError(message);
  }
  const hasRoute = own.some((one) =>
    one.index === link.index && contains(one, ip) && one.prefixLength <= ip.prefixLength
  );
  return {
    ...ip,
    device: link.names[0]!,
    link,
    subnet,
    // The kernel refuses a route through an interface that is down.
    needsRoute: link.isUp && ip.prefixLength < (isIPv4(ip.address) ? 32 : 128) && !hasRoute,
  };
}

/** The address as the kernel has it. */
export function asAdded({ address, device }: PlacedIp): VirtualIp {
  return {
    address,
    prefixLength: isIPv4(address) ? 32 : 128,
    // A bridge can have a name that the session file does not allow.
    device: isDeviceName(device) ? device : undefined,
  };
}

/** The first address of each interface and IP version. */
export function onePerNetwork(ips: readonly PlacedIp[]): PlacedIp[] {
  const networks = Map.groupBy(ips, ({ address, link }) => `${link.index} ${isIPv4(address)}`);
  return [...networks.values()].map(([first]) => first!);
}

export function linkNamed(name: string | undefined, links: readonly Link[]): Link | undefined {
  return links.find(({ names }) => names.some((one) => one === name));
}

/**
 * An address in service stays on its interface, even if that is renamed or loses the host's addresses. It moves only
 * with their subnet, or from a port to its bridge or bond.
 */
function chooseLink(ip: VirtualIp, network: HostNetwork): Choice {
  const { addresses, links, held } = network;
  const known = linkNamed(ip.device ?? held?.device, links)?.index ?? held?.link.index;
  const link = receiverOf(known, links);
  if (link === undefined) {
    if (ip.device === undefined) return chooseBySubnet(ip, network);
    throw new Error(`This host has no interface ${ip.device}`);
  }
  const subnet = held?.subnet;
  if (subnet === undefined || isLinkLocal(ip)) return { link };
  const [first = link, ...more] = new Set(
    choicesOf(
      addresses.filter((one) => one.prefixLength === subnet.prefixLength && contains(subnet, one)),
      links,
    )
      .map(({ link }) => link),
  );
  return { link: more.length === 0 ? first : link, subnet };
}

/** The narrowest subnet wins, as in routing. DHCPv6 and some clouds give hosts an address without its subnet. */
function chooseBySubnet(ip: VirtualIp, { addresses, links }: HostNetwork): Choice {
  const around = choicesOf(addresses.filter((one) => contains(one, ip)), links);
  const longest = Math.max(...around.map(({ subnet }) => subnet.prefixLength));
  const matches = around.length > 0
    ? around.filter(({ subnet }) => subnet.prefixLength === longest)
    : choicesOf(addresses.filter((one) => contains(ip, one)), links);
  const devices = [...new Set(matches.map(({ link }) => link.names[0]!))];
  if (devices.length === 1) return matches[0]!;
  const subject = devices.length === 0
    ? "No interface of this host is"
    : `${devices.join(" and ")} are`;
  const device = devices[0] ?? choicesOf(addresses, links)[0]?.link.names[0] ?? "eth0";
  const example = formatVirtualIp({ ...ip, device });
  throw new Error(
    `${subject} in the subnet of ${ip.address}; correct the address, or write for example ${example}`,
  );
}

function choicesOf(addresses: readonly HostAddress[], links: readonly Link[]): Required<Choice>[] {
  return addresses.flatMap((subnet) => {
    const link = receiverOf(subnet.index, links);
    return link && link.names[0] !== "lo" && isDeviceName(link.names[0]!) ? [{ link, subnet }] : [];
  });
}

/** The interface itself, unless it is a port. A bond can in turn be the port of a bridge. */
function receiverOf(index: number | undefined, links: readonly Link[]): Link | undefined {
  const link = links.find((one) => one.index === index);
  return link?.portOf === undefined ? link : receiverOf(link.portOf, links) ?? link;
}

function contains(subnet: VirtualIp, { address }: VirtualIp): boolean {
  return isInIpRange(address, `${subnet.address}/${subnet.prefixLength}`);
}

function isSameAddress(one: VirtualIp, other: VirtualIp): boolean {
  return normalHost(one.address) === normalHost(other.address);
}
