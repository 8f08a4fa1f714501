import { invalidText } from "../../base/config_error.ts";
import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parsePositiveDuration } from "../values/duration.ts";
import { formatHostPort, type HostPort, parsePort, readHostPort } from "../values/host_port.ts";
import { isIPv4, isIPv6 } from "../../net/ip_address.ts";
import { isWildcard } from "../../net/locality.ts";
import { oneOf } from "../values/plain_values.ts";
import { parseVirtualIps } from "../../net/virtual_ip.ts";

export const OWN_HOST = "{host}";

/** Settings for the ways in which clients reach the leader's program. */
export const KEYS = {
  serviceAddress: defineKey("masterd.jobmanager.address", parseServiceAddress, {
    description:
      "Service address that the leader publishes for its program: a port, or host:port in which {host} is the name of the master.",
    show: formatHostPort,
  }),
  virtualIp: defineKey("masterd.jobmanager.virtual-ip", parseVirtualIps, {
    description:
      "IPv4 or IPv6 addresses that only the leader's host has, such as 10.0.0.9/24 or 10.0.0.9/24 on eth0; up to 256, separated by commas. The default interface is the one in that subnet.",
  }),
  virtualIpRemoval: defineKey("masterd.jobmanager.virtual-ip-removal", oneOf("kernel", "guard"), {
    description:
      "What removes the addresses before a lease ends. kernel needs no process, but takes the last 2.3 s of the lease; guard takes 0.1 s. Default: kernel if the lease is long enough for it.",
  }),
  taskmanagerForward: defineKey("masterd.taskmanager.forward", parseForwardAddress, {
    description:
      "Address on each worker that is forwarded to the leader's service address: a port on 127.0.0.1, or IP:port.",
    show: formatHostPort,
  }),
  forwardHoldTimeout: defineKey("masterd.forward.hold-timeout", parsePositiveDuration, {
    default: "30 s",
    description: "Time for which a new connection to a forwarded port waits for a leader.",
  }),
};

export function resolveService(resolver: SettingResolver) {
  return {
    /** Its host may contain `{host}`. */
    address: resolver.get(KEYS.serviceAddress),
    virtualIps: resolver.get(KEYS.virtualIp),
    virtualIpRemoval: resolver.get(KEYS.virtualIpRemoval),
    forward: resolver.get(KEYS.taskmanagerForward),
    holdTimeoutMs: resolver.get(KEYS.forwardHoldTimeout),
  };
}

/** The `serviceAddress` field for the master on this host; no field if none is configured. */
export function serviceAddressOn(
  host: string,
  configured: HostPort | undefined,
): { serviceAddress?: string } {
  if (configured === undefined) return {};
  const own = { ...configured, host: configured.host.replaceAll(OWN_HOST, host) };
  return { serviceAddress: formatHostPort(own) };
}

function parseServiceAddress(text: string): HostPort {
  if (/^\d+$/.test(text)) return { host: OWN_HOST, port: parsePort(text, { min: 1 }) };
  const address = addressOrNothing(text.replaceAll(OWN_HOST, "host"));
  if (address === undefined || isWildcard(address.host)) {
    throw invalidText(
      text,
      "is not an address to which clients can connect; " +
        "write for example 7000, {host}:7000 or 10.0.0.9:7000",
    );
  }
  return text.includes(OWN_HOST) ? { ...address, host: text.split(":")[0]! } : address;
}

/** Parses the address of a forwarded port. Host names are rejected, because they can have several addresses. */
export function parseForwardAddress(text: string): HostPort {
  const address = addressOrNothing(text.replace(/^(?:localhost:)?(?=\d+$)/, "127.0.0.1:"));
  if (address !== undefined && (isIPv4(address.host) || isIPv6(address.host))) return address;
  throw invalidText(
    text,
    "is not a port from 1 to 65535, or an IP address with such a port; " +
      "write for example 7001, 127.0.0.1:7001 or [::1]:7001",
  );
}

function addressOrNothing(text: string): HostPort | undefined {
  try {
    const address = readHostPort(text);
    return address.port === 0 ? undefined : address;
  } catch {
    return undefined;
  }
}
