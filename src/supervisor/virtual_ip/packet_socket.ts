/**
 * The socket with which a master talks to its neighbors below IP.
 * @module
 */
import { addressBytes } from "../../net/ip_ranges.ts";
import { libc } from "../../os/libc.ts";
import type { PlacedIp } from "./placement.ts";

export type Bytes = readonly number[];

export interface Packet {
  etherType: number;
  destination: Bytes;
  payload: Bytes;
}

export const ETHER_TYPES = { ipv4: 0x0800, arp: 0x0806, ipv6: 0x86dd };
/** SOCK_NONBLOCK and SOCK_CLOEXEC. */
export const SOCKET_FLAGS: number = 0o4000 | 0o2000000;

const AF_PACKET = 17;
/** With this type, the kernel adds and removes the Ethernet header. */
const SOCK_DGRAM = 2;
/** In network byte order. */
const RECEIVED_TYPE = 0x0608;

/** It stays open, because closing a packet socket blocks for many milliseconds. It receives only ARP. */
let socket = -1;

/** Returns the descriptor, or why this process cannot send packets for the address. */
export function openPacketSocket({ link, device }: PlacedIp): number | string {
  if (link.mac === undefined) return `${device} is not Ethernet`;
  if (socket < 0) socket = libc().socket(AF_PACKET, SOCK_DGRAM | SOCKET_FLAGS, RECEIVED_TYPE);
  if (socket >= 0) return socket;
  return `the daemon needs CAP_NET_RAW and AF_PACKET (os error ${libc().errno()})`;
}

/** Needs the open socket. */
export function sendPacket(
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

/** Asks all neighbors for the IPv4 address, in the name of `sender`. */
export function arpRequest(ip: PlacedIp, sender: string): Packet {
  const [address, mac] = [addressBytes(ip.address)!, macBytes(ip)];
  const [ethernet, request] = [uint16(1), uint16(1)];
  const header = [...ethernet, ...uint16(ETHER_TYPES.ipv4), mac.length, address.length, ...request];
  return {
    etherType: ETHER_TYPES.arp,
    destination: mac.map(() => 0xff),
    payload: [...header, ...mac, ...addressBytes(sender)!, ...mac.map(() => 0), ...address],
  };
}

export function macBytes({ link }: PlacedIp): Bytes {
  return link.mac!.split(":").map((byte) => parseInt(byte, 16));
}

export function uint16(value: number): Bytes {
  return [value >> 8, value & 0xff];
}
