import type { TlsServerSettings } from "../../net/listen.ts";
import { invalidText } from "../../base/config_error.ts";
import { parseBoolean, parseChoice, splitList } from "../values/plain_values.ts";
import type { ReadProperty } from "./java_properties.ts";
import { JAAS_FILE_KEY } from "./known_settings.ts";
import type { ClientListener } from "./server_address.ts";
import type { ZooCfg } from "./zoo_cfg.ts";

/** TLS, SASL and required authentication in the embedded server. */
export interface EmbeddedSecurity {
  readonly secureListen?: ClientListener & { readonly tls: TlsServerSettings };
  readonly sasl?: {
    readonly jaasFile: string;
    readonly context: string;
    readonly removesHost: boolean;
    readonly removesRealm: boolean;
  };
  readonly requiredSchemes?: readonly string[];
}

interface Reader {
  read: ReadProperty;
  reject: (key: string, message: string) => void;
  warn: (key: string, message: string) => void;
}

const KEYS_OF_TLS_PORT = [
  "ssl.keyStore.location",
  "ssl.trustStore.location",
  "ssl.clientAuth",
  "ssl.keyStore.type",
  "ssl.trustStore.type",
];

/** Reads the same keys as Apache ZooKeeper. */
export function readSecurity(zooCfg: ZooCfg, reader: Reader): EmbeddedSecurity {
  const { secureClient, settings } = zooCfg;
  const tlsKey = KEYS_OF_TLS_PORT.find((key) => settings.has(key));
  if (secureClient === undefined && tlsKey !== undefined) {
    reader.reject(tlsKey, "needs a port for TLS; write secureClientPort=2281");
  }
  const secureListen = secureClient && { ...secureClient, tls: readTls(zooCfg, reader) };
  const sasl = readSasl(zooCfg, reader);
  const requiredSchemes = readRequiredSchemes(reader, [
    ...sasl ? ["sasl"] : [],
    ...secureListen?.tls.requiresClientCertificate ? ["x509"] : [],
  ]);
  return {
    ...secureListen && { secureListen },
    ...sasl && { sasl },
    ...requiredSchemes && { requiredSchemes },
  };
}

function readTls({ settings }: ZooCfg, { read, reject }: Reader): TlsServerSettings {
  const [keyFile, caFile] = ["ssl.keyStore", "ssl.trustStore"].map((store) => {
    read(`${store}.type`, (value) => parseChoice(value, { pem: true }));
    return read(`${store}.location`, parseAbsolutePath);
  });
  const requiresClientCertificate =
    read("ssl.clientAuth", (value) => parseChoice(value, { need: true, none: false })) ?? true;
  if (!settings.has("ssl.keyStore.location")) {
    reject(
      "secureClientPort",
      "needs a certificate; set ssl.keyStore.location to a PEM file with the key and the certificate",
    );
  } else if (requiresClientCertificate && !settings.has("ssl.trustStore.location")) {
    reject(
      "secureClientPort",
      "needs the CAs of the clients; set ssl.trustStore.location, or ssl.clientAuth=none",
    );
  }
  return { certFile: keyFile, keyFile, caFile, requiresClientCertificate };
}

function readSasl({ settings }: ZooCfg, { read, reject }: Reader): EmbeddedSecurity["sasl"] {
  for (const [key, value] of settings) {
    if (!value.endsWith(".SASLAuthenticationProvider") || settings.has(JAAS_FILE_KEY)) continue;
    reject(key, `needs a JAAS file; write ${JAAS_FILE_KEY}=/etc/masterd/jaas.conf`);
  }
  const jaasFile = read(JAAS_FILE_KEY, parseAbsolutePath);
  if (jaasFile === undefined) return undefined;
  return {
    jaasFile,
    context: settings.get("sasl.serverconfig") ?? "Server",
    removesHost: read("kerberos.removeHostFromPrincipal", parseBoolean) ?? false,
    removesRealm: read("kerberos.removeRealmFromPrincipal", parseBoolean) ?? false,
  };
}

function readRequiredSchemes(
  { read, reject, warn }: Reader,
  available: readonly string[],
): string[] | undefined {
  if (read("sessionRequireClientSASLAuth", parseBoolean)) {
    if (!available.includes("sasl")) {
      reject("sessionRequireClientSASLAuth", `needs a JAAS file; set ${JAAS_FILE_KEY}`);
    }
    return ["sasl"];
  }
  const isEnabled = read("enforce.auth.enabled", parseBoolean);
  const schemes = read("enforce.auth.schemes", splitList) ?? [];
  if (isEnabled === undefined && schemes.length > 0) {
    reject("enforce.auth.schemes", "has no effect alone; write enforce.auth.enabled=true");
  }
  if (!isEnabled) return undefined;
  const advice = available.length > 0
    ? `write enforce.auth.schemes=${available}`
    : `set ${JAAS_FILE_KEY}, and write enforce.auth.schemes=sasl`;
  if (schemes.length === 0 || !schemes.every((it) => it === "digest" || available.includes(it))) {
    reject("enforce.auth.enabled", `needs schemes that are configured; ${advice}`);
  }
  if (schemes.includes("digest")) {
    warn("enforce.auth.schemes", `admits everyone, because digest accepts any password; ${advice}`);
  }
  return schemes;
}

function parseAbsolutePath(value: string): string {
  if (value.startsWith("/")) return value;
  throw invalidText(value, "is not an absolute path; write the whole path");
}
