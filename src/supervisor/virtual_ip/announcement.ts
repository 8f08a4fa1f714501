/**
 * Updates the neighbor caches of other hosts, which the kernel does not do: with an ARP announcement (RFC 5227, 2.3),
 * or an unsolicited neighbor advertisement (RFC 4861, 7.2.6).
 * @module
 */
import { isIPv6 } from "../../net/ip_address.ts";
import { addressBytes } from "../../net/ip_ranges.ts";
import { readKernelFile } from "../../os/libc.ts";
import { toolOutput } from "../../os/run_tool.ts";
import {
  arpRequest,
  type Bytes,
  ETHER_TYPES,
  macBytes,
  openPacketSocket,
  type Packet,
  sendPacket,
  uint16,
} from "./packet_socket.ts";
import type { PlacedIp } from "./placement.ts";

const RUN_LIMIT_MS = 5000;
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

export async function announceAddress(ip: PlacedIp, signal: AbortSignal): Promise<void> {
  if (!ip.link.hasNeighbors) return;
  const socket = openPacketSocket(ip);
  if (typeof socket === "string") return await runProgram("send", ip, { obstacle: socket, signal });
  sendPacket(
    isIPv6(ip.address)
      ? advertisement(addressBytes(ip.address)!, macBytes(ip), { isRouter: forwardsIPv6(ip) })
      : arpRequest(ip, ip.address),
    ip,
  );
}

/** Rejects if it is already known that an announcement would fail. */
export async function requireAnnouncer(ip: PlacedIp, signal: AbortSignal): Promise<void> {
  const socket = ip.link.hasNeighbors ? openPacketSocket(ip) : undefined;
  if (typeof socket === "string") await runProgram("check", ip, { obstacle: socket, signal });
}

function forwardsIPv6({ device }: PlacedIp): boolean {
  return Number(readKernelFile(`/proc/sys/net/ipv6/conf/${device}/forwarding`)) > 0;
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

/** Returns the output of a script that runs a tool for neighbors. */
export async function runScript(
  script: string,
  args: readonly string[],
  { signal }: { signal: AbortSignal },
): Promise<string> {
  // Users other than root often lack these directories in their PATH.
  const argv = ["sh", "-c", `PATH=$PATH:/usr/sbin:/sbin\n${script}`, "sh", ...args];
  const act = `"${args.join(" ")}"`;
  return (await toolOutput(argv, { act, timeoutMs: RUN_LIMIT_MS, signal, detached: true })).trim();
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
