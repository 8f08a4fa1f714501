import { invalidText } from "../../base/config_error.ts";
import { parseOrSuggest } from "../correction.ts";
import { formatAddress, formatHostPort, type HostPort, readHostPort } from "./host_port.ts";
import { findAddresses } from "./loose_address.ts";
import { parseZnodePath } from "./znode_path.ts";

export interface Quorum {
  /** The connect string in its full form, `host:port,host:port/chroot`, without blanks. */
  readonly connectString: string;
  readonly servers: readonly HostPort[];
}

const CLIENT_PORT = 2181;

/** Parses a ZooKeeper connect string. Ports are optional. The chroot follows the last server. */
export function parseQuorum(text: string): Quorum {
  return parseOrSuggest(text, readQuorum, {
    form: "a list of host:port separated by commas",
    correct: (text) => {
      const addresses = findAddresses(text, { defaultPort: CLIENT_PORT });
      const chroot = addresses.findLast(({ path }) => path !== "")?.path ?? "";
      return [addresses.map(formatAddress).join(",") + chroot];
    },
  });
}

function readQuorum(text: string): Quorum {
  const { addresses, chroot } = cutChroot(text.trim().replace(/\s*([,:/])\s*/g, "$1"));
  const servers = addresses.split(",").filter((address) => address !== "").map(readServer);
  if (servers.length === 0) {
    throw invalidText(text, "contains no ZooKeeper server; write host:port,host:port");
  }
  return { connectString: servers.map(formatHostPort).join(",") + chroot, servers };
}

function cutChroot(text: string): { addresses: string; chroot: string } {
  const slash = text.indexOf("/");
  if (slash === -1) return { addresses: text, chroot: "" };
  const [addresses, chroot] = [text.slice(0, slash), text.slice(slash)];
  // In `zk1/2181`, 2181 is a port and not a chroot.
  const isPort = !/:\d+$/.test(addresses) && /^\/\d{4,5}$/.test(chroot);
  if (isPort || /^\/\/|[\s,;|]|:\d+$/.test(chroot)) {
    throw invalidText(text, `has a "/" without a valid chroot; write host:port,host:port/chroot`);
  }
  const path = parseZnodePath(chroot);
  return { addresses, chroot: path === "/" ? "" : path };
}

function readServer(address: string): HostPort {
  const server = readHostPort(address, { defaultPort: CLIENT_PORT });
  if (server.port > 0) return server;
  throw invalidText(address, "has port 0; write the server's client port");
}
