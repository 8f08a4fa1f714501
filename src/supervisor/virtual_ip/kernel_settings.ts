/**
 * Finds settings of the kernel that keep a host from answering for an address. They are only reported, because
 * a router may have a static route or neighbor entry for it.
 * @module
 */
import { isIPv6 } from "../../net/ip_address.ts";
import { readKernelFile } from "../../os/libc.ts";
import { onePerNetwork, type PlacedIp } from "./placement.ts";

/** 8 ignores all requests; 2 those from outside the subnet of the address, which is added as /32. */
const SILENT_ARP_MODES = [2, 8];
/** Other kinds, such as dummy and ipvlan, work without ARP. Hardware has no kind. */
const KINDS_WITH_ARP = [undefined, "bond", "bridge", "macvlan", "team", "veth", "vlan"];

/** The first such setting, and how to change it. */
export function findSettingProblem(ips: readonly PlacedIp[]): string | undefined {
  for (const ip of onePerNetwork(ips)) {
    const cause = arpOff(ip) ?? (isIPv6(ip.address) ? ipv6Off(ip) : arpIgnored(ip));
    if (cause) return `The kernel does not answer for ${ip.address}, because ${cause}`;
  }
}

function arpOff({ device, link }: PlacedIp): string | undefined {
  if (link.hasNeighbors || !link.mac || !KINDS_WITH_ARP.includes(link.kind)) return undefined;
  return `ARP is off; run ip link set ${device} arp on`;
}

function ipv6Off({ device }: PlacedIp): string | undefined {
  const { name, value } = readSetting(["ipv6", "conf", device, "disable_ipv6"]);
  return value === 0 ? undefined : `${name} is ${value}; set it to 0`;
}

function arpIgnored({ device, link }: PlacedIp): string | undefined {
  if (!link.hasNeighbors) return undefined;
  const all = readSetting(["ipv4", "conf", "all", "arp_ignore"]);
  const own = readSetting(["ipv4", "conf", device, "arp_ignore"]);
  const { name, value } = own.value > all.value ? own : all;
  return SILENT_ARP_MODES.includes(value) ? `${name} is ${value}; set it to 1` : undefined;
}

function readSetting(path: readonly string[]): { name: string; value: number } {
  // sysctl writes the interface eth0.7 as eth0/7.
  const name = `net.${path.map((part) => part.replaceAll(".", "/")).join(".")}`;
  try {
    return { name, value: Number(readKernelFile(`/proc/sys/net/${path.join("/")}`) ?? 0) };
  } catch {
    // A lack of descriptors says nothing about the setting, and must not stop the daemon.
    return { name, value: 0 };
  }
}
