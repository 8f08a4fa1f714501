import type { Problem } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import { TlsError } from "../../net/tls/errors.ts";
import { parseCertificate, readCredentials } from "../../net/tls/files.ts";
import { checkServerSettings } from "../../net/listen.ts";
import type { LocalHostTest } from "./hosts.ts";
import type { Findings, Installation, Loaded } from "./installation.ts";

const WARNING_DAYS = 14;

/** Checks the certificates of the two ports. Only the hosts of masters need those of a server. */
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
      const { cert } = readCredentials(isMaster ? tls.server : tls.client);
      const expiry = cert && expiryWarning(cert);
      if (expiry) warnings.push(at(`${tls.server.certFile} ${expiry}; replace it`));
    } catch (error) {
      if (!(error instanceof TlsError)) throw error;
      (isMaster ? problems : warnings).push(at(error.message));
    }
  }
  return { problems, warnings };
}

/** Whether security.ssl.enabled has enabled TLS on a port, and was therefore meant for the other, too. */
function isEnabledForBoth({ configuration: { http }, places }: Loaded): boolean {
  return (["restTls", "internalTls"] as const)
    .some((port) => http[port] !== undefined && !places.has(KEYS[port].name));
}

/** Certificates that last only days are renewed automatically, so only their last tenth counts. */
function expiryWarning(cert: string): string | undefined {
  const { validFrom, validTo } = parseCertificate(cert);
  const end = new Date(validTo);
  const leftMs = end.getTime() - Date.now();
  if (leftMs <= 0) return `expired at ${end.toISOString()}`;
  const soonMs = Math.min(WARNING_DAYS * 86_400_000, (end.getTime() - Date.parse(validFrom)) / 10);
  return leftMs < soonMs ? `expires at ${end.toISOString()}` : undefined;
}
