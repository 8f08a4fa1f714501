import type { Problem } from "../../base/config_error.ts";
import { formatHost } from "../values/host_port.ts";
import { hostKey, isWildcard, normalHost } from "../../net/locality.ts";
import type { ClientListener, ZooServer } from "./server_address.ts";
import { isEnabled } from "./java_properties.ts";

interface Listener {
  /** Normalized; `*` for all addresses. */
  readonly address: string;
  readonly port: number;
}

/** The part of zoo.cfg that contains the ports. */
interface Ports {
  readonly servers: readonly ZooServer[];
  readonly settings: ReadonlyMap<string, string>;
  readonly clientPort?: number;
  readonly clientAddress?: string;
  readonly secureClient?: ClientListener;
}

const ALL_ADDRESSES = "*";
// `localhost` can be resolved to each of these addresses.
const LOCALHOST: readonly string[] = ["localhost", "127.0.0.1", "[::1]"];

/** Reports ports that a server uses twice, or that several servers on the same host use. */
export function findPortConflicts(zooCfg: Ports & { file: string }): Problem[] {
  const { file, servers } = zooCfg;
  return servers.flatMap((server, index) => {
    const where = { file, line: server.line, key: `server.${server.id}` };
    const own = listeners(server, zooCfg);
    const twice = own.filter((one, at) => own.slice(0, at).some((other) => isConflict(one, other)));
    if (twice.length > 0) {
      return [{ ...where, message: `${portList(twice)} needed twice; write different ports` }];
    }
    const onSameHost = servers.slice(0, index).filter((other) => shareHost(server, other));
    const advice = `give each server of a host its own, for example ${example(server, onSameHost)}`;
    return onSameHost.flatMap((other) => {
      const others = listeners(other, zooCfg);
      const taken = own.filter((one) => others.some((listener) => isConflict(one, listener)));
      if (taken.length === 0) return [];
      if (isWildcard(server.host) && isWildcard(other.host)) {
        return [{ ...where, message: sameWildcard(server, other) }];
      }
      const owner = `server ${other.id} (line ${other.line}) on the same host`;
      return [{ ...where, message: `${portList(taken)} taken by ${owner}; ${advice}` }];
    });
  });
}

/** Guides for containers write this address for a server's own line, in a file that differs on each host. */
function sameWildcard({ host }: ZooServer, { id, line }: ZooServer): string {
  return `${formatHost(host)} names no host, and server.${id} (line ${line}) has it, too; write ` +
    "the name of each server's host, and set quorumListenOnAllIPs=true to listen on all addresses";
}

/** Whether two servers are on the same host, according to their addresses in the file. */
export function shareHost(one: ZooServer, other: ZooServer): boolean {
  const hosts = other.endpoints.map(({ host }) => hostKey(host));
  return one.endpoints.some(({ host }) => hosts.includes(hostKey(host)));
}

function listeners(server: ZooServer, zooCfg: Ports): Listener[] {
  const { secureClient } = zooCfg;
  const port = server.client?.port ?? zooCfg.clientPort;
  const host = server.client?.host ?? zooCfg.clientAddress;
  const forClients = [
    ...(port === undefined ? [] : [{ address: listenAddress(host), port }]),
    ...(secureClient
      ? [{ address: listenAddress(secureClient.host), port: secureClient.port }]
      : []),
  ];
  return [...listenersForServers(server, zooCfg), ...forClients];
}

function listenersForServers({ endpoints }: ZooServer, zooCfg: Ports): Listener[] {
  if (!isEnabled(zooCfg, "quorumListenOnAllIPs")) {
    return endpoints.flatMap(({ host, peerPort, electionPort }) =>
      [peerPort, electionPort].map((port) => ({ address: listenAddress(host), port }))
    );
  }
  // With this setting, endpoints with the same port share one listener.
  const peerPorts = new Set(endpoints.map(({ peerPort }) => peerPort));
  const electionPorts = new Set(endpoints.map(({ electionPort }) => electionPort));
  return [...peerPorts, ...electionPorts].map((port) => ({ address: ALL_ADDRESSES, port }));
}

function listenAddress(host: string | undefined): string {
  return host === undefined || isWildcard(host) ? ALL_ADDRESSES : normalHost(host);
}

function isConflict(one: Listener, other: Listener): boolean {
  if (one.port !== other.port) return false;
  const addresses = [one.address, other.address];
  if (one.address === other.address || addresses.includes(ALL_ADDRESSES)) return true;
  return addresses.includes("localhost") && addresses.every((each) => LOCALHOST.includes(each));
}

function portList(listeners: readonly Listener[]): string {
  const ports = [...new Set(listeners.map(({ port }) => port))];
  if (ports.length === 1) return `port ${ports[0]} is`;
  return `ports ${ports.slice(0, -1).join(", ")} and ${ports.at(-1)} are`;
}

function example({ host }: ZooServer, { length }: readonly ZooServer[]): string {
  return `${formatHost(host)}:${2888 + length}:${3888 + length};${2181 + length}`;
}
