import type { Problem } from "../../base/config_error.ts";
import { isIPv6 } from "../values/host_port.ts";
import type { ZooCfg } from "./zoo_cfg.ts";
import { isLoopback } from "../../net/locality.ts";
import { isEnabled } from "./java_properties.ts";

const FILE = "/etc/hosts";

/** The machine whose /etc/hosts is checked. */
export interface HostIdentity {
  readonly hostname: string;
  /** The addresses of its network interfaces. */
  readonly addresses: readonly string[];
}

interface HostsLine {
  readonly line: number;
  readonly address: string;
  readonly names: readonly string[];
}

/**
 * Finds a line that maps the name of this host to a loopback address. Debian and Ubuntu create it:
 * `127.0.1.1 host.example.com host`. A ZooKeeper server accepts connections from other servers only at the
 * address of its name, so with such a line servers on several hosts cannot form a quorum.
 */
export function checkEtcHosts(
  text: string,
  { zooCfg, ...host }: HostIdentity & { zooCfg: ZooCfg },
): Problem[] {
  const { servers } = zooCfg;
  if (isEnabled(zooCfg, "quorumListenOnAllIPs")) return [];
  const lines = parseLines(text);
  const local = servers.filter((server) => isLoopback(addressOf(server.host, lines)));
  // If all servers have loopback addresses, they are all on this host and can reach each other.
  if (local.length === servers.length) return [];
  const found = new Set(local.map((server) => lineOf(server.host, lines)));
  return [...found].flatMap((line) => {
    if (line === undefined || !isOwn(line, host.hostname)) return [];
    const server = local.find((one) => lineOf(one.host, lines) === line)!;
    const message = `${server.host} (server ${server.id} in ${zooCfg.file}) has the loopback ` +
      `address ${line.address}, at which other hosts cannot reach this ZooKeeper server, so no ` +
      `quorum forms; ${correction(line, host.addresses)}`;
    return [{ file: FILE, line: line.line, message }];
  });
}

/**
 * Replaces the name of a server, for its own use, if `quorumListenOnAllIPs` is meant to make up for a loopback line.
 * That setting is not enough: a server tells those with a higher ID the address of its name, at which they connect
 * back, so it cannot join after them. For 0.0.0.0, they use the name with which they were started, which is wrong
 * after its host was replaced. So that is only the fallback if `findAddress` finds no address for these other hosts.
 */
export async function withoutOwnLoopback(
  zooCfg: ZooCfg,
  { peerId, etcHosts, findAddress }: {
    peerId: number;
    etcHosts: string;
    findAddress: (others: readonly string[]) => Promise<string | undefined>;
  },
): Promise<ZooCfg> {
  // With reconfiguration, the servers adopt the addresses in the file of their leader.
  if (!isEnabled(zooCfg, "quorumListenOnAllIPs") || isEnabled(zooCfg, "reconfigEnabled")) {
    return zooCfg;
  }
  const lines = parseLines(etcHosts);
  const isLocal = ({ host }: { host: string }) => isLoopback(addressOf(host, lines));
  const own = zooCfg.servers.find(({ id }) => id === peerId);
  const others = zooCfg.servers.filter((server) => server !== own && !isLocal(server));
  if (!own?.endpoints.some(isLocal) || others.length === 0) return zooCfg;
  const host = await findAddress(others.map(({ host }) => host)) ?? "0.0.0.0";
  const endpoints = own.endpoints.map((one) => isLocal(one) ? { ...one, host } : one);
  const servers = zooCfg.servers.map((server) => server === own ? { ...own, endpoints } : server);
  return { ...zooCfg, servers };
}

/** Returns a function that gives the address of a name in /etc/hosts, or else the name itself. */
export function etcHostsResolver(text: string): (name: string) => string {
  const lines = parseLines(text);
  return (name) => addressOf(name, lines);
}

/** The name of a host with its domain, if /etc/hosts lists it next to the short one. */
export function fullHostname(text: string, hostname: string): string {
  const names = lineOf(hostname, parseLines(text))?.names ?? [];
  return names.find((name) => isSame(name.slice(0, hostname.length + 1), `${hostname}.`)) ??
    hostname;
}

function parseLines(text: string): HostsLine[] {
  return text.split(/\r?\n/).flatMap((content, index) => {
    const [address, ...names] = content.split("#", 1)[0]!.trim().split(/\s+/);
    return address && names.length > 0 ? [{ line: index + 1, address, names }] : [];
  });
}

/** The line that resolves a name: the first one with an IPv4 address, which Java prefers, or else the first one. */
function lineOf(name: string, lines: readonly HostsLine[]): HostsLine | undefined {
  const matches = lines.filter(({ names }) => names.some((one) => isSame(one, name)));
  return matches.find(({ address }) => !isIPv6(address)) ?? matches[0];
}

function addressOf(name: string, lines: readonly HostsLine[]): string {
  return lineOf(name, lines)?.address ?? name;
}

function isOwn({ names }: HostsLine, hostname: string): boolean {
  const [short] = hostname.split(".", 1);
  return names.some((name) => isSame(name, hostname) || isSame(name.split(".", 1)[0]!, short!));
}

function isSame(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

function correction({ address, names }: HostsLine, addresses: readonly string[]): string {
  const usable = addresses.filter((one) => !isLoopback(one) && !/^(?:fe80:|169\.254\.)/i.test(one));
  const [own = "192.0.2.1", ...others] = usable.toSorted((one, other) =>
    Number(isIPv6(one)) - Number(isIPv6(other))
  );
  const isLocalName = (name: string) => /^(?:localhost|ip6-)/i.test(name);
  const localNames = names.filter(isLocalName);
  const ownNames = names.filter((name) => !isLocalName(name)).join(" ");
  const kept = localNames.length > 0 ? `"${[address, ...localNames].join(" ")}" and ` : "";
  const isCertain = usable.length > 0 && !others.some((one) => !isIPv6(one));
  const choice = isCertain ? "" : ", with the address at which the other hosts reach this one";
  return `write ${kept}"${own} ${ownNames}"${choice}`;
}
