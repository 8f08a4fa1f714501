/**
 * Finds other machines that answer for an address of this host: with an ARP probe (RFC 5227, 2.1.1), or a neighbor
 * solicitation (RFC 4861, 7.2.2). Their replies go only to this host, so they divert no clients. IPv6's own duplicate
 * address detection would, because its reply goes to all nodes.
 * @module
 */
import { delay } from "../../base/async/delay.ts";
import { nameOf, type VirtualIpConflict } from "../../net/virtual_ip.ts";
import { isIPv6 } from "../../net/ip_address.ts";
import { addressBytes } from "../../net/ip_ranges.ts";
import { libc } from "../../os/libc.ts";
import { ownMacs } from "./addresses.ts";
import { runScript } from "./announcement.ts";
import {
  arpRequest,
  type Bytes,
  macBytes,
  openPacketSocket,
  sendPacket,
  SOCKET_FLAGS,
} from "./packet_socket.ts";
import type { PlacedIp } from "./placement.ts";

/** How to ask for an address. */
interface Inquiry {
  readonly socket: number;
  send(): void;
  /** The hardware address in a reply to it; undefined for other packets. */
  holder(packet: Uint8Array): Bytes | undefined;
}

/** A single request or reply can be lost. */
const REQUESTS = 3;
const REPLY_WAIT_MS = 100;
/** More than fit into the buffer of a socket, unless they arrive as fast as they are read. */
const MAX_PACKETS = 2000;
const MAX_HOLDERS = 2;
const ARPING = 'arping -D -c 2 -I "$1" "$2" || true';

const [AF_INET6, SOCK_RAW, ICMPV6] = [10, 3, 58];
const [IPPROTO_IPV6, IPV6_MULTICAST_HOPS, IPV6_MULTICAST_LOOP] = [41, 18, 19];
const [NEIGHBOR_SOLICITATION, NEIGHBOR_ADVERTISEMENT] = [135, 136];
const [SOURCE_MAC_OPTION, TARGET_MAC_OPTION] = [1, 2];
const SOLICITED_FLAG = 0x40;
const ARP_REPLY = 2;

let icmpSocket = -1;

/** Asks for one address after the other, because they share the sockets. Calls must not overlap. */
export async function findConflicts(
  ips: readonly PlacedIp[],
  signal: AbortSignal,
): Promise<VirtualIpConflict[]> {
  const conflicts: VirtualIpConflict[] = [];
  for (const ip of ips.filter(({ link }) => link.hasNeighbors)) {
    const holders = await findHolders(ip, signal);
    // Linux answers on each of its interfaces that is in the same network.
    const own = holders.size > 0 ? await ownMacs() : new Set();
    const others = [...holders.difference(own)].sort().slice(0, MAX_HOLDERS);
    conflicts.push(...others.map((mac) => ({ address: nameOf(ip), mac })));
  }
  return conflicts;
}

async function findHolders(ip: PlacedIp, signal: AbortSignal): Promise<Set<string>> {
  const inquiry = isIPv6(ip.address) ? solicitation(ip) : arpProbe(ip);
  if (inquiry === undefined) return new Set(await askArping(ip, signal));
  const holders = new Set<string>();
  // These can be from a previous leader.
  readHolders(inquiry);
  for (let request = 0; request < REQUESTS; request++) {
    inquiry.send();
    await delay(REPLY_WAIT_MS, { signal });
    for (const mac of readHolders(inquiry)) holders.add(mac);
  }
  return holders;
}

async function askArping({ address, device }: PlacedIp, signal: AbortSignal): Promise<string[]> {
  const output = isIPv6(address) ? "" : await runScript(ARPING, [device, address], { signal });
  return output.toLowerCase().match(/(?<=reply from \S+ \[)[\da-f:]+(?=\])/g) ?? [];
}

/** Empties the socket. */
function readHolders({ socket, holder }: Inquiry): string[] {
  const buffer = new Uint8Array(128);
  const holders: string[] = [];
  for (let count = 0; count < MAX_PACKETS; count++) {
    const length = libc().read(socket, buffer, BigInt(buffer.length));
    if (length < 0) break;
    const mac = holder(buffer.subarray(0, length));
    if (mac) holders.push(mac.map((byte) => byte.toString(16).padStart(2, "0")).join(":"));
  }
  return holders;
}

/** Announcements do not count, in both protocols: a former leader that was frozen can still send one. */
function arpProbe(ip: PlacedIp): Inquiry | undefined {
  const socket = openPacketSocket(ip);
  if (typeof socket === "string") return undefined;
  const fromAddress = [...addressBytes(ip.address)!, ...macBytes(ip)];
  return {
    socket,
    send: () => sendPacket(arpRequest(ip, "0.0.0.0"), ip),
    // The operation is at 7. The hardware and IP address of the sender follow, then those of the receiver.
    holder: (packet) =>
      packet[7] === ARP_REPLY && hasAt(packet, 14, fromAddress)
        ? [...packet.subarray(8, 14)]
        : undefined,
  };
}

function solicitation(ip: PlacedIp): Inquiry | undefined {
  if (ip.link.mac === undefined || !openIcmpSocket()) return undefined;
  const address = addressBytes(ip.address)!;
  // The kernel adds the checksum and the link-local source.
  const header = [NEIGHBOR_SOLICITATION, 0, 0, 0, 0, 0, 0, 0];
  const message = Uint8Array.of(...header, ...address, SOURCE_MAC_OPTION, 1, ...macBytes(ip));
  // struct sockaddr_in6: the family, the solicited-node group at 8, and the interface.
  const target = new Uint8Array(28);
  target.set([AF_INET6]);
  target.set([...addressBytes("ff02::1:ff00:0")!.slice(0, 13), ...address.slice(13)], 8);
  new DataView(target.buffer).setUint32(24, ip.link.index, true);
  return {
    socket: icmpSocket,
    send: () => libc().sendto(icmpSocket, message, BigInt(message.length), 0, target, 28),
    holder: (packet) =>
      packet[0] === NEIGHBOR_ADVERTISEMENT && packet[4]! & SOLICITED_FLAG &&
        hasAt(packet, 8, address)
        ? targetMac(packet)
        : undefined,
  };
}

/** Options have a type and a length in units of 8 bytes. */
function targetMac(packet: Uint8Array): Bytes | undefined {
  for (let at = 24; at + 8 <= packet.length && packet[at + 1]! > 0; at += 8 * packet[at + 1]!) {
    if (packet[at] === TARGET_MAC_OPTION) return [...packet.subarray(at + 2, at + 8)];
  }
}

function openIcmpSocket(): boolean {
  if (icmpSocket >= 0) return true;
  const { socket, setsockopt } = libc();
  icmpSocket = socket(AF_INET6, SOCK_RAW | SOCKET_FLAGS, ICMPV6);
  if (icmpSocket < 0) return false;
  // Receivers require this hop limit.
  setsockopt(icmpSocket, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, Int32Array.of(255), 4);
  setsockopt(icmpSocket, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, Int32Array.of(0), 4);
  return true;
}

function hasAt(packet: Uint8Array, offset: number, bytes: Bytes): boolean {
  return bytes.every((byte, index) => packet[offset + index] === byte);
}
