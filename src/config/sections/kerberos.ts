import { posix } from "node:path";
import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import { defaulted, type Key, optional, type ParseContext } from "../key.ts";
import { referenceProblem } from "../values/path_value.ts";
import { parseBoolean, parseText, splitList } from "../values/plain_values.ts";

export interface KerberosConfiguration {
  /** Absent if there is no keytab, and the ticket cache must not be used. */
  readonly login?: KerberosLogin;
  /** Flink's login contexts that use the login. ZooKeeper's is `Client` by default. */
  readonly contexts: readonly string[];
}

/** Flink's settings for Kerberos. */
export const KERBEROS_KEYS = {
  kerberosKeytab: optional({
    name: "security.kerberos.login.keytab",
    oldNames: ["security.keytab"],
    description:
      "Kerberos keytab for ZooKeeper and HDFS. It takes precedence over the ticket cache.",
    isSecretFile: true,
    parse: parseSharedPath,
  }),
  kerberosPrincipal: optional({
    name: "security.kerberos.login.principal",
    oldNames: ["security.principal"],
    description: "Kerberos principal in the keytab. Default: its first principal.",
    parse: parseText,
  }),
  kerberosUseTicketCache: defaulted({
    name: "security.kerberos.login.use-ticket-cache",
    default: "true",
    description: "Whether the tickets from kinit are used if there is no keytab.",
    parse: parseBoolean,
  }),
  kerberosContexts: optional({
    name: "security.kerberos.login.contexts",
    description:
      "Login contexts that use Kerberos, separated by commas. Client stands for ZooKeeper.",
    parse: (text) => splitList(parseText(text)),
  }),
  krb5Conf: optional({
    name: "security.kerberos.krb5-conf.path",
    description: "Kerberos configuration file. Default: KRB5_CONFIG, or /etc/krb5.conf.",
    parse: parseSharedPath,
  }),
} as const;

export function resolveKerberos(
  resolver: { get<T>(key: Key<T>): T | undefined },
): KerberosConfiguration {
  const keytab = resolver.get(KERBEROS_KEYS.kerberosKeytab);
  const principal = resolver.get(KERBEROS_KEYS.kerberosPrincipal);
  const usesTicketCache = resolver.get(KERBEROS_KEYS.kerberosUseTicketCache);
  const contexts = resolver.get(KERBEROS_KEYS.kerberosContexts) ?? [];
  const krb5Conf = resolver.get(KERBEROS_KEYS.krb5Conf);
  if (keytab !== undefined) return { login: { keytab, principal, krb5Conf }, contexts };
  return usesTicketCache ? { login: { krb5Conf }, contexts } : { contexts };
}

/** The path may be set only for Flink, so a doubtful one causes a warning instead of an error. */
function parseSharedPath(text: string, context: ParseContext): string {
  const problem = referenceProblem(text);
  if (problem !== undefined) context.warn?.(`${problem}; write an absolute path`);
  return posix.resolve(context.homeDir, parseText(text));
}
