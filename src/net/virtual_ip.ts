import { invalidText, invalidValue } from "../base/config_error.ts";
import { isIPv4, isIPv6 } from "./ip_address.ts";
import { normalHost } from "./locality.ts";

/** An address that only the leader's host has. */
export interface VirtualIp {
  readonly address: string;
  readonly prefixLength: number;
  /** The network interface. By default, each host uses the one in the subnet of the address. */
  readonly device?: string;
  /** Such as `fe80::1%eth0`, if the list has the address on several interfaces. */
  readonly scopedName?: string;
}

export interface VirtualIpConflict {
  address: string;
  /** The hardware address of the other machine. */
  mac: string;
}

/** Who guarantees that the addresses are gone when a lease ends: their lifetime in the kernel, or the address guard. */
export type AddressRemoval = "kernel" | "guard";

export const MAX_ADDRESSES = 256;
/** Unspecified, loopback, multicast and reserved addresses, as `normalHost()` writes them. */
const NOT_UNICAST = /^(?:(?:0|127|22[4-9]|2[3-5]\d)\.|\[::|\[ff\w\w:)/;

/** Parses a comma-separated list of `10.0.0.9/24` or `10.0.0.9/24 on eth0`. */
export function parseVirtualIps(text: string): VirtualIp[] {
  const ips = text.split(",").map((item) => parseVirtualIp(item.trim()));
  if (ips.length > MAX_ADDRESSES) {
    throw invalidValue(text, `there are ${ips.length} addresses; write at most ${MAX_ADDRESSES}`);
  }
  const byAddress = Map.groupBy(ips, ({ address }) => normalHost(address));
  return ips.map((ip) => {
    const same = byAddress.get(normalHost(ip.address))!;
    if (same.length === 1) return ip;
    const devices = new Set(same.flatMap(({ device }) => device ?? []));
    if (isLinkLocal(ip) && devices.size === same.length) {
      return { ...ip, scopedName: `${ip.address}%${ip.device}` };
    }
    const advice = isLinkLocal(ip) ? "name a different interface each time" : "write it only once";
    throw invalidValue(text, `${ip.address} occurs twice; ${advice}`);
  });
}

/** Identifies an address within its list. */
export function nameOf({ address, scopedName }: VirtualIp): string {
  return scopedName ?? address;
}

/** Such an IPv6 address has nothing to do with the same one on another interface. */
export function isLinkLocal({ address }: VirtualIp): boolean {
  return /^fe[89ab]\w:/i.test(address);
}

export function formatVirtualIp({ address, prefixLength, device }: VirtualIp): string {
  return `${address}/${prefixLength}${device ? ` on ${device}` : ""}`;
}

/** Other characters could have a meaning in the commands that check a host. */
export function isDeviceName(text: string): boolean {
  return /^\w[\w.-]{0,14}$/.test(text);
}

function parseVirtualIp(text: string): VirtualIp {
  const [, address = "", prefix, device] = /^([^\s/]+)\/(\d+)(?:\s+on\s+(\S+))?$/.exec(text) ?? [];
  const prefixLength = Number(prefix);
  const bits = isIPv4(address) ? 32 : isIPv6(address) ? 128 : 0;
  const isValid = prefixLength >= 1 && prefixLength <= bits &&
    (device === undefined || isDeviceName(device)) &&
    !NOT_UNICAST.test(normalHost(address));
  if (isValid) return { address, prefixLength, device };
  throw invalidText(
    text,
    "is not a unicast address with a prefix length and an optional network interface; " +
      "write for example 10.0.0.9/24, or fd00::9/64 on eth0",
  );
}
