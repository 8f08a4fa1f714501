import { listed } from "../../base/text/phrases.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { isOlder } from "../../base/version.ts";
import { versionNotes } from "../../diagnosis/ensemble/versions.ts";
import type { Finding } from "../../diagnosis/rules/finding.ts";
import { firewallAdvice } from "../../diagnosis/rules/network_rules.ts";
import { isIPv4 } from "../../net/ip_address.ts";
import type { Host } from "../host.ts";
import type { Connection, Route } from "./connections.ts";
import {
  addressesOf,
  checkNames,
  error,
  type InspectedHost,
  MIN_ZOOKEEPER,
  warning,
} from "./host_checks.ts";

/** The connections to test. A wrong name or a used port has its own finding, and would look like a firewall. */
export function routesOf(all: readonly InspectedHost[]): Route[] {
  return all.filter((from) =>
    !checkNames(from, all).some(({ severity }) => severity === "critical")
  )
    .flatMap((from) => {
      const own = all.filter(({ identity }) => identity !== from.identity)
        .flatMap(({ host: to, ports, usedPorts }) =>
          ports.filter(({ port, clients, isOwn }) =>
            clients.some(({ key }) => key === from.host.key) &&
            // Only ZooKeeper's leader opens its peer port. A listener for the test could keep another server from leading.
            (isOwn && port !== 0
              ? usedPorts.includes(port) && !from.isUnchanged
              : !usedPorts.includes(port))
          )
            .map(({ port, isForServers, isOwn }) => (
              {
                to,
                name: to.name,
                port,
                isForServers,
                ...isOwn && port !== 0 && { isPassive: true },
              }
            ))
        );
      const existing = from.existingServers?.map(({ host: name, port }) => ({ name, port })) ?? [];
      return [...own, ...serviceRoutes(from, all), ...existing]
        .map((route) => ({ ...route, from: from.host, addresses: usedAddresses(route, from) }));
    });
}

/** The other hosts stand in for the clients. */
function serviceRoutes(
  from: InspectedHost,
  all: readonly InspectedHost[],
): Omit<Route, "from" | "addresses">[] {
  return all.flatMap(({ host: to, identity, servicePort: port, isPortGuessed }) => {
    if (port === undefined || identity === from.identity) return [];
    // While the program runs somewhere, a listener could attract its clients, or block its failover.
    const isPassive = all.some(({ usedPorts }) => usedPorts.includes(port));
    return [{ to, name: to.name, port, isService: true, isPortGuessed, isPassive }];
  });
}

/**
 * masterd tries all addresses of a name, but Java does not try IPv6 if there is an IPv4 address. The clients of the
 * program may not either, and a firewall can cover only IPv4.
 */
function usedAddresses(
  { name, isService, isForServers }: Pick<Route, "name" | "isService"> & { isForServers?: boolean },
  from: InspectedHost,
): readonly string[] {
  const all = addressesOf(name, from);
  const prefersIPv4 = isService || isForServers;
  return prefersIPv4 && all.some(isIPv4) ? all.filter(isIPv4) : all;
}

/** Reports the ports of a host that others cannot reach, and the existing servers that it cannot use. */
export function checkConnections(host: Host, all: readonly Connection[]): Finding[] {
  return [
    ...checkIncoming(all.filter(({ to, isService }) => to === host && !isService)),
    ...checkService(all.filter(({ to, isService }) => to === host && isService)),
    ...checkExisting(all.filter(({ from, to }) => from === host && to === undefined)),
  ];
}

function* checkIncoming(connections: readonly Connection[]): Generator<Finding> {
  const blocked = connections.filter(({ result }) => result === "blocked");
  const { fixed, free } = Object.groupBy(blocked, ({ port }) => port ? "fixed" : "free");
  if (fixed) {
    yield error(
      "firewall",
      `${sources(fixed)} cannot connect to TCP port ${portsOf(fixed).join(", ")}`,
      firewallAdvice(portsOf(fixed)),
    );
  }
  if (free) {
    yield error(
      "firewall",
      `workers on ${sources(free)} cannot connect to a port that the master chooses at its start`,
      `add --no-workers, or add -D high-availability.jobmanager.port=6123 and ${
        firewallAdvice([6123])
      }`,
    );
  }
  const untested = portsOf(
    connections.filter(({ port, result }) =>
      port && (result === "refused" || result === "unknown")
    ),
  );
  if (untested.length > 0) {
    yield warning(
      "firewall",
      `cannot test TCP port ${untested.join(", ")}`,
      "make sure that the firewall lets the other hosts in",
    );
  }
}

/** Only a warning, because the firewall may admit the real clients. */
function* checkService(connections: readonly Connection[]): Generator<Finding> {
  const blocked = connections.filter(({ result }) => result === "blocked");
  if (blocked.length === 0) return;
  yield warning(
    "firewall",
    `${sources(blocked)} cannot connect to TCP port ${portsOf(blocked)} of your program, ` +
      "so clients may get no service while this host leads",
    firewallAdvice(portsOf(blocked)) +
      (blocked[0]!.isPortGuessed
        ? "; ignore this if clients use another port than the health check"
        : ""),
  );
}

function* checkExisting(servers: readonly Connection[]): Generator<Finding> {
  const names = (found: readonly Connection[]): string =>
    listed(found.map(({ name: host, port }) => formatHostPort({ host, port })));
  const absent = servers.filter(({ result }) => result === "blocked" || result === "refused");
  if (absent.length > 0) {
    yield (absent.length === servers.length ? error : warning)(
      "zookeeper-unreachable",
      `cannot connect to ZooKeeper at ${names(absent)}`,
      "start it, and open that port in its firewall",
    );
  }
  const old = servers.filter(({ version }) => version && isOlder(version, MIN_ZOOKEEPER));
  if (old.length > 0) {
    yield error(
      "zookeeper-old",
      `ZooKeeper at ${names(old)} is older than ${MIN_ZOOKEEPER}`,
      "upgrade it",
    );
  }
  if (servers.length > 1) {
    yield* versionNotes(servers.map((server) => ({ ...server, name: names([server]) })));
  }
}

function sources(connections: readonly Connection[]): string {
  return listed([...new Set(connections.map(({ from }) => from.name))]);
}

function portsOf(connections: readonly Connection[]): number[] {
  return [...new Set(connections.map(({ port }) => port))];
}
