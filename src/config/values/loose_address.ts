import { isIPv6 } from "../../net/ip_address.ts";

/** An address that may be incomplete or invalid. */
export interface LooseAddress {
  readonly user?: string;
  /** IPv6 without brackets. */
  readonly host: string;
  readonly port?: number;
  /** The text from the first slash, without trailing slashes, such as the chroot in a ZooKeeper URL. */
  readonly path: string;
}

const SCHEME = /[a-z][a-z0-9+.-]*:\/\//gi;

// Chinese input methods insert the full-width characters.
const COLON = /\s*[:：]\s*/g;
// A slash separates addresses if it does not start a path, and a dash if it starts a list item.
const SEPARATOR = /(?:[\s,;|&()，；、"']|(?<!\S)(?:-|and)(?!\S)|\/(?=[\w.-]+:\d))+/;

/**
 * Finds addresses in text with a wrong syntax, such as `zk1 2181; zk2/2181`, `http://h:8081/` or `::1:8081`.
 * Use it only to suggest corrections, because the result may be invalid.
 */
export function findAddresses(
  text: string,
  { defaultPort }: { defaultPort?: number } = {},
): LooseAddress[] {
  const addresses: LooseAddress[] = [];
  for (const word of text.replace(SCHEME, " ").replace(COLON, ":").split(SEPARATOR)) {
    const last = addresses.at(-1);
    if (last !== undefined && last.port === undefined && /^\d{1,5}$/.test(word)) {
      addresses[addresses.length - 1] = { ...last, port: Number(word) };
    } else if (word !== "") {
      addresses.push(readWord(word));
    }
  }
  return addresses.map((address) => ({ ...address, port: address.port ?? defaultPort }));
}

function readWord(word: string): LooseAddress {
  const [, user, address = "", slashes = ""] = /^(?:([^@]*)@)?([^/]*)(.*)$/.exec(word) ?? [];
  const path = slashes.replace(/\/+$/, "");
  const { host, port } = cutPort(address);
  if (port !== undefined || !/^\/\d{1,5}$/.test(path)) return { user, host, port, path };
  return { user, host, port: Number(path.slice(1)), path: "" };
}

function cutPort(address: string): { host: string; port?: number } {
  const [, host = address, port] = /^\[(.*)\]:?(\d*)$/.exec(address) ?? cutIPv6(address) ??
    // In zoo.cfg, more ports follow: `host:2888:3888`.
    /^([^:]*?)\.?(?::(\d*)(?::\d*)*)?$/.exec(address) ?? [];
  return port ? { host: host || "localhost", port: Number(port) } : { host };
}

// `::1:8081` is a valid IPv6 address, too. A last group of 4 or 5 digits is interpreted as a port.
function cutIPv6(address: string): readonly (string | undefined)[] | undefined {
  const match = /^(.*):(\d{4,5})$/.exec(address);
  if (match !== null && isIPv6(match[1]!)) return match;
  return isIPv6(address) ? [address, address] : undefined;
}
