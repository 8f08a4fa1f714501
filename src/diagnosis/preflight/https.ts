import type { Problem } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import { TlsError } from "../../net/tls/errors.ts";
import { certificatesInUse, expiryWarning } from "../../net/tls/expiry.ts";
import { readCredentials, type TlsFiles } from "../../net/tls/files.ts";
import { checkServerSettings } from "../../net/listen.ts";
import type { LocalHostTest } from "./hosts.ts";
import type { Findings, Installation, Loaded } from "./installation.ts";
import { tlsSettings } from "./start_needs.ts";

/** Checks the certificates of the two ports, and the dates of all others. Only the hosts of masters need those of a server. */
export function checkHttps({ loaded, masters }: Installation, isLocal: LocalHostTest): Findings {
  const { configuration: { http, jobmanager }, places } = loaded;
  const hosts = masters.length > 0 ? masters.map(({ host }) => host) : [jobmanager.rpcAddress];
  const isMaster = hosts.some(isLocal);
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  for (const port of ["rest", "internal"] as const) {
    const tls = http[`${port}Tls`];
    const { name: key } = KEYS[`${port}Tls`];
    const at = (message: string): Problem => ({ ...places.get(key), key, message });
    if (tls === undefined) {
      if (!places.has(key) && isEnabledForBoth(loaded)) {
        warnings.push(
          at(`this port is not encrypted, because masterd.${port}.tls.cert-file is not set`),
        );
      }
      continue;
    }
    try {
      if (isMaster) checkServerSettings(tls.server);
      const files = isMaster ? tls.server : tls.client;
      warnings.push(...expiryWarnings(files).map(at));
    } catch (error) {
      if (!(error instanceof TlsError)) throw error;
      (isMaster ? problems : warnings).push(at(error.message));
    }
  }
  return { problems, warnings: [...warnings, ...checkClientDates(loaded)] };
}

/** Whether security.ssl.enabled has enabled TLS on a port, and was therefore meant for the other, too. */
function isEnabledForBoth({ configuration: { http }, places }: Loaded): boolean {
  return (["restTls", "internalTls"] as const)
    .some((port) => http[port] !== undefined && !places.has(KEYS[port].name));
}

function checkClientDates({ configuration, places }: Loaded): Problem[] {
  return tlsSettings(configuration).flatMap(({ key, files }) => {
    if (key === KEYS.restTls || key === KEYS.internalTls) return [];
    try {
      return expiryWarnings(files).map((message) => ({
        ...places.get(key.name),
        key: key.name,
        message,
      }));
    } catch (error) {
      // The checks of ZooKeeper, the storage and the command report unusable files.
      if (!(error instanceof TlsError)) throw error;
      return [];
    }
  });
}

/** @throws {TlsError} */
function expiryWarnings(files: TlsFiles): string[] {
  return certificatesInUse(readCredentials(files), files)
    .flatMap((one) => expiryWarning(one) ?? []).map(({ text }) => `${text}; replace it`);
}
