import { posix } from "node:path";
import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import { defineKey, type ParseContext } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { referenceProblem } from "../values/path_value.ts";
import { parseBoolean, parseText, splitList } from "../values/plain_values.ts";

/** Flink's settings for Kerberos. */
export const KEYS = {
  kerberosKeytab: defineKey("security.kerberos.login.keytab", parseSharedPath, {
    oldNames: ["security.keytab"],
    description:
      "Kerberos keytab for ZooKeeper and HDFS. It takes precedence over the ticket cache.",
    isSecretFile: true,
  }),
  kerberosPrincipal: defineKey("security.kerberos.login.principal", parseText, {
    oldNames: ["security.principal"],
    description: "Kerberos principal in the keytab. Default: its first principal.",
  }),
  kerberosUseTicketCache: defineKey("security.kerberos.login.use-ticket-cache", parseBoolean, {
    default: "true",
    description: "Whether the tickets from kinit are used if there is no keytab.",
  }),
  kerberosContexts: defineKey(
    "security.kerberos.login.contexts",
    (text) => splitList(parseText(text)),
    {
      description:
        "Login contexts that use Kerberos, separated by commas. Client stands for ZooKeeper.",
    },
  ),
  krb5Conf: defineKey("security.kerberos.krb5-conf.path", parseSharedPath, {
    description: "Kerberos configuration file. Default: KRB5_CONFIG, or /etc/krb5.conf.",
  }),
};

export interface KerberosConfiguration {
  /** Absent if there is no keytab, and the ticket cache must not be used. */
  readonly login?: KerberosLogin;
  /** Flink's login contexts that use the login. ZooKeeper's is `Client` by default. */
  readonly contexts: readonly string[];
}

export function resolveKerberos(resolver: SettingResolver): KerberosConfiguration {
  const keytab = resolver.get(KEYS.kerberosKeytab);
  const principal = resolver.get(KEYS.kerberosPrincipal);
  const usesTicketCache = resolver.get(KEYS.kerberosUseTicketCache);
  const contexts = resolver.get(KEYS.kerberosContexts) ?? [];
  const krb5Conf = resolver.get(KEYS.krb5Conf);
  if (keytab !== undefined) return { login: { keytab, principal, krb5Conf }, contexts };
  return usesTicketCache ? { login: { krb5Conf }, contexts } : { contexts };
}

/** The path may be set only for Flink, so a doubtful one causes a warning instead of an error. */
function parseSharedPath(text: string, context: ParseContext): string {
  const problem = referenceProblem(text);
  if (problem !== undefined) context.warn?.(`${problem}; write an absolute path`);
  return posix.resolve(context.homeDir, parseText(text));
}
