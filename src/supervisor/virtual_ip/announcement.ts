/**
 * Updates the neighbor caches of other hosts, which the kernel does not do: with an ARP announcement (RFC 5227, 2.3),
 * or an unsolicited neighbor advertisement (RFC 4861, 7.2.6).
 * @module
 */
import { isIPv6 } from "../../net/ip_address.ts";
import { addressBytes } from "../../net/ip_ranges.ts";
import { libc, readKernelFile } from "../../os/libc.ts";
import { runScript } from "./addresses.ts";
import type { PlacedIp } from "./placement.ts";

type Bytes = readonly number[];

interface Packet {
  etherType: number;
  destination: Bytes;
  payload: Bytes;
}

const AF_PACKET = 17;
/** SOCK_DGRAM, with which the kernel adds the Ethernet header, SOCK_NONBLOCK and SOCK_CLOEXEC. */
const SOCKET_TYPE = 2 | 0o4000 | 0o2000000;
const ETHER_TYPES = { ipv4: 0x0800, arp: 0x0806, ipv6: 0x86dd };
const ICMPV6 = 58;
const NEIGHBOR_ADVERTISEMENT = 136;
const ROUTER_FLAG = 0x80;
const OVERRIDE_FLAG = 0x20;

/** Programs with file capabilities work without CAP_NET_RAW, and on InfiniBand. Their checks send nothing. */
const ARPING = {
  name: "arping of iputils",
  check: "arping -V | grep -q iputils && arping -D -c 1 -I lo 127.0.0.1",
  send: 'exec arping -U -c 1 -I "$1" "$2"',
};
const NDPTOOL = {
  name: "ndptool 1.8 or newer",
  check: "ndptool --help | grep -q -e --target",
  send: 'exec ndptool -t na -U -i "$1" -T "$2" send',
};

/** It stays open, because closing a packet socket blocks for many milliseconds. It receives nothing. */
let socket = -1;

export async function announceAddress(ip: PlacedIp, signal: AbortSignal): Promise<void> {
  if (!hasNeighbors(ip)) return;
  const obstacle = openSocketFor(ip);
  if (obstacle !== undefined) return await runProgram("send", ip, { obstacle, signal });
  const address = addressBytes(ip.address)!;
  const mac = ip.link.mac!.split(":").map((byte) => parseInt(byte, 16));
  send(
    isIPv6(ip.address)
      ? advertisement(address, mac, { isRouter: forwardsIPv6(ip) })
      : arpAnnouncement(address, mac),
    ip,
  );
}

/** Rejects if it is already known that an announcement would fail. */
export async function requireAnnouncer(ip: PlacedIp, signal: AbortSignal): Promise<void> {
  const obstacle = hasNeighbors(ip) ? openSocketFor(ip) : undefined;
  if (obstacle !== undefined) await runProgram("check", ip, { obstacle, signal });
}

function hasNeighbors({ link: { flags } }: PlacedIp): boolean {
  return !flags.includes("NOARP") && !flags.includes("LOOPBACK");
}

function forwardsIPv6({ device }: PlacedIp): boolean {
  return Number(readKernelFile(`/proc/sys/net/ipv6/conf/${device}/forwarding`)) > 0;
}

/** Returns why this process cannot send the packet. */
function openSocketFor({ link, device }: PlacedIp): string | undefined {
  if (link.mac === undefined) return `${device} is not Ethernet`;
  if (socket < 0) socket = libc().socket(AF_PACKET, SOCKET_TYPE, 0);
  if (socket < 0) return `the daemon needs CAP_NET_RAW and AF_PACKET (os error ${libc().errno()})`;
}

async function runProgram(
  action: "check" | "send",
  { address, device }: PlacedIp,
  { obstacle, signal }: { obstacle: string; signal: AbortSignal },
): Promise<void> {
  const program = isIPv6(address) ? NDPTOOL : ARPING;
  await runScript(program[action], [device, address], { signal }).catch((cause) => {
    throw new Error(
      `Cannot announce ${address}: ${obstacle}, and there is no working ${program.name}`,
      { cause },
    );
  });
}

function send(
  { etherType, destination, payload }: Packet,
  { address, device, link }: PlacedIp,
): void {
  // struct sockaddr_ll: family, protocol, interface, and at 11 the length of the hardware address that follows.
  const target = new Uint8Array(20);
  const view = new DataView(target.buffer);
  view.setUint16(0, AF_PACKET, true);
  view.setUint16(2, etherType);
  view.setInt32(4, link.index, true);
  target.set([destination.length, ...destination], 11);
  const { sendto, errno } = libc();
  if (
    sendto(socket, Uint8Array.from(payload), BigInt(payload.length), 0, target, target.length) >= 0
  ) return;
  const code = errno();
  throw new Error(`Cannot announce ${address}: sending on ${device} failed (os error ${code})`);
}

function arpAnnouncement(address: Bytes, mac: Bytes): Packet {
  const [ethernet, request] = [uint16(1), uint16(1)];
  const header = [...ethernet, ...uint16(ETHER_TYPES.ipv4), mac.length, address.length, ...request];
  return {
    etherType: ETHER_TYPES.arp,
    destination: mac.map(() => 0xff),
    payload: [...header, ...mac, ...address, ...mac.map(() => 0), ...address],
  };
}

/** Without the router flag, neighbors would drop their default routes through the address. */
function advertisement(address: Bytes, mac: Bytes, { isRouter }: { isRouter: boolean }): Packet {
  const endpoints = [...address, ...addressBytes("ff02::1")!];
  const flags = [OVERRIDE_FLAG | (isRouter ? ROUTER_FLAG : 0), 0, 0, 0];
  const macOption = [2, 1, ...mac];
  const message = (
    sum: number,
  ) => [NEIGHBOR_ADVERTISEMENT, 0, ...uint16(sum), ...flags, ...address, ...macOption];
  const length = uint16(message(0).length);
  const sum = checksum([...endpoints, ...length, ...uint16(ICMPV6), ...message(0)]);
  // Version 6. Receivers require a hop limit of 255.
  const header = [0x60, 0, 0, 0, ...length, ICMPV6, 255, ...endpoints];
  return {
    etherType: ETHER_TYPES.ipv6,
    destination: [0x33, 0x33, 0, 0, 0, 1],
    payload: [...header, ...message(sum)],
  };
}

function checksum(bytes: Bytes): number {
  let sum = bytes.reduce((sum, byte, at) => sum + (at % 2 === 0 ? byte << 8 : byte), 0);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return 0xffff - sum;
}

function uint16(value: number): Bytes {
  return [value >> 8, value & 0xff];
}
