import { listedInFull } from "../../base/text/phrases.ts";
import { findMaintenance } from "../../election/maintenance.ts";
import { isLoopback } from "../../net/locality.ts";
import { parsePlace } from "../collect/master_snapshot.ts";
import type { ServerState } from "../ensemble/server_state.ts";
import type { ClusterSnapshot, MasterAnswer } from "../snapshot.ts";
import { isSameName } from "../text.ts";
import { type Rule, rule, some } from "./finding.ts";
import { isUnreachable } from "./unreachable_masters.ts";

/** Starting a daemon does not help where nothing replies: a running host refuses connections to a closed port. */
export const CHECK_HOST =
  "Check the power and the network of each host that does not answer. If it is up, check that no firewall blocks the " +
  "ports in conf/masters and conf/zoo.cfg, and that its daemons are not frozen";

/** One finding instead of one for each daemon of the host. */
export const HOST_DOWN: Rule = rule({
  name: "host-down",
  traits: ["unplanned"],
  severity: "warning",
  when: (snapshot) => some(silentHosts(snapshot)),
  sentence: (hosts) =>
    `${
      hosts.length === 1 ? `Host ${hosts[0]} is` : `Hosts ${listedInFull(hosts)} are`
    } down or cut off`,
  advice: (_, { election }) =>
    `${CHECK_HOST}. If a host is lost for good, ` +
    (election.kind === "unreachable"
      ? "ZooKeeper needs a quorum before you can replace it: see docs/troubleshooting.md#replace-two-lost-hosts"
      : "run `masterd add-host NEW --replace HOST`"),
});

/** For `causedBy`: the finding `host-down`, if it covers all of these nodes, given as `host:port` or `host`. */
export function hostDownOf(
  nodes: readonly { name: string }[],
  snapshot: ClusterSnapshot,
): string | undefined {
  const hosts = silentHosts(snapshot);
  const isCovered = nodes.every(({ name }) => hosts.some((host) => isOn(name, host)));
  return nodes.length > 0 && isCovered ? HOST_DOWN.name : undefined;
}

/** Whether a request got no reply at all, not even a refusal. */
export function isSilent(result: MasterAnswer | ServerState): boolean {
  return result.kind === "unreachable" && result.isSilent === true;
}

function silentHosts(snapshot: ClusterSnapshot): string[] {
  // Then this host is more likely to be cut off than all others.
  if (isUnreachable(snapshot)) return [];
  const { masters, servers = [], election } = snapshot;
  const suspects = [
    // A silent master with a session is no evidence against its host.
    ...masters.filter(({ isListed, isRegistered }) => isListed && !isRegistered),
    ...servers.filter(({ name }) => !findMaintenance(election.maintenance, name)),
  ].map(({ name }) => parsePlace(name).host.toLowerCase());
  return [...new Set(suspects)].sort().filter((host) =>
    !isLoopback(host) &&
    masters.every(({ name, answer }) => !isOn(name, host) || isSilent(answer)) &&
    servers.every(({ name, state }) => !isOn(name, host) || isSilent(state))
  );
}

function isOn(name: string, host: string): boolean {
  return isSameName(parsePlace(name).host, host);
}
