import type { Finding } from "../../diagnosis/rules/finding.ts";
import { MAX_LIFETIME_S } from "../../supervisor/virtual_ip/placement.ts";
import type { InspectedHost } from "./host_checks.ts";

/** A line of `ip -statistics neighbour`. The second number is the age of the last reply in seconds. */
const NEIGHBOR = /^(\S+) (?:dev \S+ )?lladdr (\S+) .*used \d+\/(\d+)\//gm;
/** A line of `ip -oneline address`, with the address and its lifetime. */
const ADDRESS = /^\d+: \S+ +inet6? ([^\s/]+).* valid_lft (\w+)/gm;
const MAC = /(?<= link\/\w+ )[\da-f:]+/g;
/** An older reply was not caused by this check. */
const FRESH_S = 2;

/**
 * Reports who already has a virtual IP address, except a leader of this cluster. These are warnings, because a
 * migration prepares masterd while the old system still runs. `all` must be all hosts of the cluster.
 */
export function* checkVirtualIps(
  { network }: Pick<InspectedHost, "network">,
  all: readonly Pick<InspectedHost, "network">[],
): Generator<Finding> {
  const warning = (sentence: string): Finding => ({
    name: "virtual-ip-conflict",
    severity: "warning",
    sentence,
    advice: "before the start, remove it there and stop what adds it, such as keepalived; " +
      "or choose an unused address",
  });
  for (const [, address, lifetime] of network.matchAll(ADDRESS)) {
    const isVirtual = parseInt(lifetime!) <= MAX_LIFETIME_S;
    if (!isVirtual) yield warning(`this host already has the virtual IP address ${address}`);
  }
  const known = new Set<string>(all.flatMap(({ network }) => network.match(MAC) ?? []));
  for (const [, address, mac, age] of network.matchAll(NEIGHBOR)) {
    if (known.has(mac!)) continue;
    const verb = Number(age) <= FRESH_S ? "answers" : `answered ${age} s ago`;
    yield warning(`another machine (${mac}) ${verb} for the virtual IP address ${address}`);
  }
}
