import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import type { TlsClientSettings } from "../../net/tls/connect.ts";

/** What a client needs for secured servers. Plain data, so that a session file can pass it on. */
export interface AccessSettings {
  readonly tls?: TlsClientSettings;
  readonly sasl?: SaslSettings;
  readonly authorization?: readonly { readonly scheme: string; readonly credential: string }[];
}

/** Where the credentials of a SASL login are; never the password itself. */
export interface SaslSettings {
  readonly jaasFile?: string;
  /** The section of the JAAS file. */
  readonly context: string;
  /** Used if the JAAS file has no such section. */
  readonly kerberos?: KerberosLogin;
  readonly krb5Conf?: string;
  /** The first part of the servers' principals, or the whole principal of all servers. */
  readonly serviceName: string;
  readonly isRequired: boolean;
}

/** Only the access settings of a larger object; undefined if there are none. */
export function accessOf({ tls, sasl, authorization }: AccessSettings): AccessSettings | undefined {
  return tls || sasl || authorization?.length ? { tls, sasl, authorization } : undefined;
}

/** TLS with the key that all servers and clients of a secure ensemble share. Its certificate names no host. */
export function sharedKeyTls(path: string): TlsClientSettings {
  return { caFile: path, certFile: path, keyFile: path, verifiesHostName: false };
}

/** The file of that key; undefined for any other settings. */
export function sharedKeyOf(tls: TlsClientSettings | undefined): string | undefined {
  return tls?.verifiesHostName === false && tls.caFile === tls.keyFile ? tls.keyFile : undefined;
}
