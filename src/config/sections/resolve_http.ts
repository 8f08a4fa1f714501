import { HTTP_KEYS, type HttpConfiguration, type PortTls } from "./http.ts";
import type { Key } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";

export function resolveHttp(resolver: SettingResolver): HttpConfiguration {
  const { publicUrl, proxyCaFile, proxyPasswordFile } = HTTP_KEYS;
  if (!resolver.isSet(publicUrl)) {
    resolver.warnOfUnused([proxyCaFile, proxyPasswordFile], publicUrl.name);
  }
  // The resolver lists a setting each time that it is read.
  const shared = new Map<Key<boolean>, boolean | undefined>();
  const once = (key: Key<boolean>) =>
    shared.get(key) ?? shared.set(key, resolver.get(key)).get(key);
  return {
    restTls: resolveTls(resolver, "rest", once),
    internalTls: resolveTls(resolver, "internal", once),
    maxConnections: resolver.get(HTTP_KEYS.maxConnections),
    maxConnectionsPerAddress: resolver.get(HTTP_KEYS.maxConnectionsPerAddress),
    publicUrl: resolver.get(publicUrl),
    proxyCaFile: resolver.get(proxyCaFile),
    proxyPasswordFile: resolver.get(proxyPasswordFile),
  };
}

function resolveTls(
  resolver: SettingResolver,
  port: "rest" | "internal",
  getShared: (key: Key<boolean>) => boolean | undefined,
): PortTls | undefined {
  const enabled = HTTP_KEYS[`${port}Tls`];
  const files = [
    HTTP_KEYS[`${port}CertFile`],
    HTTP_KEYS[`${port}KeyFile`],
    HTTP_KEYS[`${port}CaFile`],
  ] as const;
  // A file that is shared with Flink enables TLS with keystores only. It stays valid, with a warning.
  if (!files.some((key) => resolver.isSet(key))) return undefined;
  if (!(resolver.isSet(enabled) ? resolver.get(enabled) : getShared(HTTP_KEYS.sslEnabled))) {
    resolver.warnOfUnused(files, `${enabled.name}: true`);
    return undefined;
  }
  const [certFile, keyFile, caFile] = files.map((key) => resolver.get(key));
  const clientAuth = HTTP_KEYS[`${port}ClientAuth`];
  const requiresClientCertificate = resolver.get(clientAuth);
  const needed = requiresClientCertificate ? files : (certFile ?? keyFile) ? files.slice(0, 2) : [];
  const reason = requiresClientCertificate
    ? `${clientAuth.name} is true`
    : "a certificate and its key belong together";
  for (const key of needed) {
    if (!resolver.isSet(key)) {
      resolver.addProblem(key, `is missing, but ${reason}; write the path of a PEM file`);
    }
  }
  const trust = { caFile, fingerprint: resolver.get(HTTP_KEYS[`${port}Fingerprint`]) };
  return {
    server: { ...trust, certFile, keyFile, requiresClientCertificate },
    client: {
      ...trust,
      // Otherwise, users of the command line need no access to the key.
      ...(requiresClientCertificate ? { certFile, keyFile } : {}),
      verifiesHostName: getShared(HTTP_KEYS.verifyHostName),
    },
  };
}
