import type { TlsClientSettings } from "../../net/tls/connect.ts";
import type { TlsServerSettings } from "../../net/listen.ts";
import { invalidValue } from "../config_error.ts";
import { formatHost, type HostPort } from "../values/host_port.ts";
import { defaulted, type Key, optional } from "../key.ts";
import { parseBoolean, parseInteger, parsePath } from "../values/plain_values.ts";

/** TLS of one port of the masters, for both sides. */
export interface PortTls {
  readonly server: TlsServerSettings;
  readonly client: TlsClientSettings;
}

/** The two HTTP ports of a master. */
export interface HttpConfiguration {
  /** Of the web port. */
  readonly restTls?: PortTls;
  /** Of the RPC port. */
  readonly internalTls?: PortTls;
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
  /** With `{host}` and `{port}`, and without a slash at its end. */
  readonly publicUrl?: string;
  readonly proxyCaFile?: string;
  readonly proxyPasswordFile?: string;
}

const file = (name: string, description: string, isSecretFile = false): Key<string> =>
  optional({ name, description, parse: parsePath, ...(isSecretFile ? { isSecretFile } : {}) });
const flag = (name: string, isOn: boolean, description: string) =>
  defaulted({ name, default: String(isOn), description, parse: parseBoolean });
const parseCount = (text: string): number => parseInteger(text, { min: 32, max: 1_000_000 });

/** Settings for TLS, reverse proxies and connection limits. */
export const HTTP_KEYS = {
  sslEnabled: flag(
    "security.ssl.enabled",
    false,
    "Enables TLS on both ports, unless their own keys say otherwise.",
  ),
  verifyHostName: flag(
    "security.ssl.verify-hostname",
    true,
    "Whether the certificate of a master must contain its host name.",
  ),
  restTls: flag(
    "security.ssl.rest.enabled",
    false,
    "Whether the web port uses HTTPS; needs masterd.rest.tls.*.",
  ),
  restClientAuth: flag(
    "security.ssl.rest.authentication-enabled",
    false,
    "Whether the web port requires a client certificate.",
  ),
  restFingerprint: optional({
    name: "security.ssl.rest.cert.fingerprint",
    description:
      "SHA-1 or SHA-256 fingerprint of the only certificate that is accepted for the web port.",
    parse: parseFingerprint,
  }),
  restCertFile: file(
    "masterd.rest.tls.cert-file",
    "PEM certificate of this host for the web port, followed by intermediate CAs.",
  ),
  restKeyFile: file("masterd.rest.tls.key-file", "PEM key of masterd.rest.tls.cert-file.", true),
  restCaFile: file(
    "masterd.rest.tls.ca-file",
    "PEM certificates that are trusted for the web port. Default: the CAs of the host.",
  ),
  internalTls: flag(
    "security.ssl.internal.enabled",
    false,
    "Whether the RPC port uses HTTPS; needs masterd.internal.tls.*.",
  ),
  internalClientAuth: flag(
    "masterd.internal.tls.authentication-enabled",
    true,
    "Whether the RPC port with TLS requires a client certificate.",
  ),
  internalFingerprint: optional({
    name: "security.ssl.internal.cert.fingerprint",
    description:
      "SHA-1 or SHA-256 fingerprint of the only certificate that is accepted for the RPC port.",
    parse: parseFingerprint,
  }),
  internalCertFile: file(
    "masterd.internal.tls.cert-file",
    "PEM certificate of this host for the RPC port, followed by intermediate CAs.",
  ),
  internalKeyFile: file(
    "masterd.internal.tls.key-file",
    "PEM key of masterd.internal.tls.cert-file.",
    true,
  ),
  internalCaFile: file(
    "masterd.internal.tls.ca-file",
    "PEM certificates that are trusted for the RPC port.",
  ),
  publicUrl: optional({
    name: "masterd.rest.public-url",
    description:
      "URL of each master's web port behind a reverse proxy, with {host} and {port} for the master.",
    parse: parsePublicUrl,
  }),
  proxyCaFile: file(
    "masterd.rest.proxy.ca-file",
    "PEM certificates that are trusted for the reverse proxy. Default: the CAs of the host.",
  ),
  proxyPasswordFile: file(
    "masterd.rest.proxy.password-file",
    "File with user:password for a reverse proxy that uses basic authentication.",
    true,
  ),
  maxConnections: defaulted({
    name: "masterd.http.max-connections",
    default: "4096",
    description: "Connections to each port of a master; at most 40 % of the limit of open files.",
    parse: parseCount,
  }),
  maxConnectionsPerAddress: defaulted({
    name: "masterd.http.max-connections-per-address",
    default: "2048",
    description: "Connections from one IP address to each port of a master.",
    parse: parseCount,
  }),
} as const;

/** Fills in `{host}` and `{port}`. */
export function expandPublicUrl(template: string, { host, port }: HostPort): string {
  return template.replaceAll("{host}", () => formatHost(host)).replaceAll("{port}", String(port));
}

function parsePublicUrl(text: string): string {
  const example = expandPublicUrl(text.trim(), { host: "host", port: 1 });
  if (/^https?:\/\/[^\s@?#{}]+$/i.test(example) && URL.canParse(example)) {
    return text.trim().replace(/\/$/, "");
  }
  // The value is not shown, because it may contain a password.
  throw invalidValue(
    "",
    "is not an http or https URL without user, password and query; " +
      "write for example https://ops.example/masterd/{host}",
  );
}

function parseFingerprint(text: string): string {
  const digits = text.replace(/^.*=|[:\s]/g, "").toUpperCase();
  if (/^(?:[\dA-F]{40}|[\dA-F]{64})$/.test(digits)) return digits;
  throw invalidValue(
    text,
    `${
      JSON.stringify(text)
    } is not a fingerprint; write what openssl x509 -noout -fingerprint -sha256 prints`,
  );
}
