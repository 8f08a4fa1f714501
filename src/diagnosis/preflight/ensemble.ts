import type { Problem } from "../../base/config_error.ts";
import { hostKey, isLoopback, isWildcard } from "../../net/locality.ts";
import type { VirtualIp } from "../../net/virtual_ip.ts";
import { etcHostsResolver } from "../../config/zoo_cfg/etc_hosts.ts";
import { findProperty, isEnabled } from "../../config/zoo_cfg/java_properties.ts";
import { findPortConflicts } from "../../config/zoo_cfg/ports.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { isInIpRange } from "../../net/ip_ranges.ts";
import type { Findings } from "./installation.ts";

const UNREACHABLE_RANGES = [
  ["224.0.0.0/4", "a multicast address"],
  ["ff00::/8", "a multicast address"],
  ["255.255.255.255", "the broadcast address"],
  ["fe80::/10", "a link-local address"],
] as const;
const ADVICE = "write the name that the other servers use for its host";

/**
 * Finds addresses with which several servers cannot form an ensemble; hosts.ts finds those of the loopback interface.
 * What can work if each host has its own files is only a warning.
 */
export function checkEnsemble(
  zooCfg: ZooCfg,
  { virtualIps = [], etcHosts }: { virtualIps?: readonly VirtualIp[]; etcHosts: string },
): Findings {
  const { file, servers } = zooCfg;
  const [problems, warnings]: [Problem[], Problem[]] = [[], []];
  if (servers.length < 2) return { problems, warnings };
  const resolve = etcHostsResolver(etcHosts);
  const ranges = [
    ...UNREACHABLE_RANGES,
    ...virtualIps.map(({ address }) => [address, "the virtual IP address"] as const),
  ];
  for (const { id, line, endpoints } of servers) {
    const at = (message: string) => ({ file, line, key: `server.${id}`, message });
    for (const { host } of endpoints) {
      const [, kind] = ranges.find(([range]) => isInIpRange(resolve(host), range)) ?? [];
      if (kind) {
        const fact = `${host} is ${kind}, at which the other servers cannot reach this one`;
        problems.push(at(`${fact}; ${ADVICE}`));
      }
      if (isWildcard(host) && servers.some(({ host }) => isSpecific(host))) {
        const fact = `other servers with this file cannot reach ${host}`;
        warnings.push(at(`${fact}; ${ADVICE}, and set quorumListenOnAllIPs=true`));
      }
    }
    if (endpoints.length > 1 && !isEnabled(zooCfg, "multiAddress.enabled")) {
      const fact = "ZooKeeper rejects several addresses by default";
      warnings.push(at(`${fact}; write one, or multiAddress.enabled=true`));
    }
  }
  const resolved = servers.map((server) => (
    { ...server, endpoints: server.endpoints.map((one) => ({ ...one, host: resolve(one.host) })) }
  ));
  for (const conflict of findPortConflicts({ ...zooCfg, servers: resolved })) {
    warnings.push({ ...conflict, message: `according to /etc/hosts, ${conflict.message}` });
  }
  return { problems, warnings: [...warnings, ...sharedListeners(zooCfg)] };
}

/** A server exits if it cannot listen for clients. */
function* sharedListeners(
  { file, text, servers, clientAddress, secureClient }: ZooCfg,
): Generator<Problem> {
  const listeners = [
    {
      key: "clientPortAddress",
      address: clientAddress,
      users: servers.filter(({ client }) => !client?.host),
    },
    { key: "secureClientPortAddress", address: secureClient?.host, users: servers },
  ];
  for (const { key, address, users } of listeners) {
    if (
      !address || !isSpecific(address) || new Set(users.map(({ host }) => hostKey(host))).size < 2
    ) continue;
    const line = findProperty({ text }, key)?.line;
    const message =
      `only one host can listen on ${address}, so the servers on the others exit; remove this line`;
    yield { file, line, key, message };
  }
}

function isSpecific(host: string): boolean {
  return !isWildcard(host) && !isLoopback(host);
}
