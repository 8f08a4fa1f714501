import type { Configuration } from "../config/configuration.ts";
import type { MastersEntry } from "../config/syntax/masters.ts";

/** The address requested on the command line. */
export interface AddressRequest {
  host?: string;
  webuiPort?: number;
}

/** The host name and the web UI port, which identify a master. */
export interface NodeAddress {
  host: string;
  webuiPort: number;
}

export interface AddressSources {
  configuration: Pick<Configuration, "highAvailability" | "jobmanager" | "rest">;
  masters: readonly MastersEntry[];
  isLocal: (host: string) => boolean;
}

/**
 * The addresses that this master may use, in order of preference: with high availability, the lines of the
 * masters file that name this host, otherwise the configured address. The command line can restrict both.
 * `-D rest.port` replaces the ports of the lines.
 */
export function possibleAddresses(request: AddressRequest, sources: AddressSources): NodeAddress[] {
  const { configuration: { highAvailability, jobmanager, rest }, masters, isLocal } = sources;
  const anyPort = [...rest.portRange?.ports() ?? [rest.port]];
  const at = (host: string, port?: number) =>
    (port === undefined ? anyPort : [port]).map((webuiPort) => ({ host, webuiPort }));
  if (highAvailability.mode.kind === "none") {
    return at(request.host ?? jobmanager.rpcAddress, request.webuiPort);
  }
  const ofHost = masters.filter(({ host }) =>
    request.host === undefined ? isLocal(host) : host === request.host
  );
  if (rest.isPortGiven && request.webuiPort === undefined) {
    const host = request.host ?? ofHost[0]?.host;
    return host === undefined ? [] : at(host);
  }
  const entries = ofHost.filter(({ webuiPort = rest.port }) =>
    request.webuiPort === undefined || webuiPort === request.webuiPort
  );
  if (entries.length > 0) return entries.flatMap(({ host, webuiPort }) => at(host, webuiPort));
  return request.host === undefined ? [] : at(request.host, request.webuiPort);
}
