import { invalidText } from "../../base/config_error.ts";
import { formatHost, isIPv6, parseHost, parsePort } from "../values/host_port.ts";
import { withoutComment } from "./java_properties.ts";

/** An address at which a server accepts connections from other servers. */
export interface ZooServerEndpoint {
  readonly host: string;
  readonly peerPort: number;
  readonly electionPort: number;
}

/** The address at which a server accepts clients. Default host: all addresses. */
export interface ClientListener {
  readonly host?: string;
  readonly port: number;
}

/** The value of a `server.N` line in zoo.cfg. `host` and the ports are those of the first endpoint. */
export interface ZooServerAddress extends ZooServerEndpoint {
  readonly endpoints: readonly ZooServerEndpoint[];
  /** As written in the file. */
  readonly role?: string;
  /** An observer has no vote. */
  readonly isObserver: boolean;
  /** Set if the line ends in `;2181`, the syntax of ZooKeeper 3.5 and later. */
  readonly client?: ClientListener;
}

/** A server of the ensemble, from a `server.N` line. */
export interface ZooServer extends ZooServerAddress {
  readonly id: number;
  readonly line: number;
}

const PEER_PORT = 2888;
const ELECTION_PORT = 3888;

/** Parses `host[:peerPort[:electionPort[:role]]][|host…][;[address:]clientPort]`. */
export function parseZooServer(value: string): ZooServerAddress {
  try {
    return parseAddress(value);
  } catch (error) {
    const advice = correctionOf(value);
    if (advice === undefined) throw error;
    throw invalidText(value, `${advice}`);
  }
}

function parseAddress(value: string): ZooServerAddress {
  const [addresses = "", client, ...rest] = value.split(";").map((part) => part.trim());
  if (rest.length > 0) throw invalidServer(value, 'has more than one ";"');
  // A server can have several addresses. masterd connects to the first one.
  const parsed = addresses.split("|").map((address) => parseEndpoint(address.trim(), value));
  const role = parsed.find((one) => one.role !== undefined)?.role;
  const address = {
    ...parsed[0]!.endpoint,
    endpoints: parsed.map(({ endpoint }) => endpoint),
    isObserver: role?.toLowerCase() === "observer",
    ...(role === undefined ? {} : { role }),
  };
  return client === undefined ? address : { ...address, client: parseClient(client) };
}

/** Formats a server with all ports, which ZooKeeper requires. `clientAddress` is the default for the client port. */
export function formatZooServer(
  { endpoints, role, client }: ZooServerAddress,
  { clientAddress }: { clientAddress?: string } = {},
): string {
  const end = role === undefined ? "" : `:${role}`;
  const text = endpoints.map(({ host, peerPort, electionPort }) =>
    `${formatHost(host)}:${peerPort}:${electionPort}${end}`
  ).join("|");
  if (client === undefined) return text;
  const address = client.host ?? clientAddress;
  return `${text};${address === undefined ? "" : `${formatHost(address)}:`}${client.port}`;
}

function parseEndpoint(
  address: string,
  value: string,
): { endpoint: ZooServerEndpoint; role?: string } {
  const match = /^(\[[^\]]*\]|[^:]*)(?::(.*))?$/.exec(address);
  if (!match || match[1] === "") throw invalidServer(value, "has no host");
  const host = parseHost(match[1]!);
  const [peer, election, role, ...rest] = match[2] === undefined ? [] : match[2].split(":");
  if (rest.length > 0) throw invalidServer(value, "has more than two ports and a role");
  if (role !== undefined && !/^(?:participant|observer)$/i.test(role.trim())) {
    throw invalidServer(value, `has the unknown role ${JSON.stringify(role)}`);
  }
  const peerPort = peer === undefined ? PEER_PORT : serverPort(peer);
  const electionPort = election === undefined ? ELECTION_PORT : serverPort(election);
  return { endpoint: { host, peerPort, electionPort }, role: role?.trim() };
}

function parseClient(client: string): ClientListener {
  const colon = client.lastIndexOf(":");
  const port = serverPort(client.slice(colon + 1));
  if (colon < 0) return { port };
  const address = client.slice(0, colon).trim();
  if (address.includes(":") && !address.startsWith("[")) {
    throw invalidText(client, `is an IPv6 address without brackets; write [address]:${port}`);
  }
  return { host: parseHost(address), port };
}

function serverPort(text: string): number {
  return parsePort(text.trim(), { min: 1 });
}

function invalidServer(value: string, fact: string) {
  return invalidText(value, `${fact}; write host:${PEER_PORT}:${ELECTION_PORT}`);
}

const SEPARATOR = "[\\s:;,|/：；，]+";
const SERVER = new RegExp(
  `^(.+?)((?:${SEPARATOR}\\d{1,5}){0,3})(?:${SEPARATOR}(participant|observer))?${SEPARATOR}$`,
  "i",
);

/** Suggests a correction for a value with a comment, a URL or wrong separators; undefined if there is none. */
function correctionOf(value: string): string | undefined {
  const text = withoutComment(value.replace("#", " #")).replace(/["'“”‘’]/g, "")
    .replace(/^\w+:\/\//, "").replace(/:(\d{4,5})-(?=\d{4,5}$)/, ":$1:");
  const several = text.split(/[,\s]+/).map(correctServer);
  if (several.length > 1 && several.every((server) => server !== undefined)) {
    return "is more than one server; write each on its own line, for example " +
      `server.1=${several[0]}`;
  }
  const server = correctServer(text);
  if (server === undefined) return undefined;
  const isComment = withoutComment(value.replace("#", " #")) !== value;
  return isComment
    ? `includes a comment, which needs its own line; write ${server}`
    : `is not a server address; write ${server}`;
}

function correctServer(text: string): string | undefined {
  const [, host = "", numbers = "", role] = SERVER.exec(`${bracketed(text)} `) ?? [];
  const [peer, election, client] = numbers.match(/\d+/g) ?? [];
  const address = [host, peer, election, role].filter((part) => part !== undefined).join(":");
  try {
    return formatZooServer(parseAddress(client === undefined ? address : `${address};${client}`));
  } catch {
    return undefined;
  }
}

/** Puts an IPv6 address in brackets. Groups of 4 or 5 digits at its end are interpreted as ports. */
function bracketed(text: string): string {
  const [, address, ports = ""] = /^([\da-f:.]+?)((?::\d{4,5}){0,2})$/i.exec(text) ?? [];
  return address !== undefined && isIPv6(address) ? `[${address}]${ports}` : text;
}
