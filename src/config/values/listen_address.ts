import type { ParseContext } from "../key.ts";
import { formatAddress, parseHost } from "./host_port.ts";
import { isWildcard } from "../../net/locality.ts";

/** Warns of the hosts `0.0.0.0` and `::`. They work only for clients on the same machine. */
export function warnOfListenAddress(
  addresses: readonly { host: string; port?: number }[],
  { warn }: { warn?: (message: string) => void },
): void {
  for (const address of addresses.filter(({ host }) => isWildcard(host))) {
    const local = formatAddress({ ...address, host: "localhost" });
    warn?.(
      `${
        formatAddress(address)
      } is an address to listen on, not the name of a host; write the name ` +
        `under which other hosts reach it, or on a single machine ${local}`,
    );
  }
}

/** Parses a host to which other hosts connect. */
export function parseReachableHost(text: string, context: ParseContext): string {
  const host = parseHost(text.trim());
  warnOfListenAddress([{ host }], context);
  return host;
}
