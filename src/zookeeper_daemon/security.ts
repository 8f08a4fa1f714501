import { ConfigError } from "../base/config_error.ts";
import type { EmbeddedSecurity } from "../config/zoo_cfg/embedded_security.ts";
import { JAAS_FILE_KEY } from "../config/zoo_cfg/known_settings.ts";
import { describeError } from "../base/log/logger.ts";
import { readJaasFile } from "../auth/sasl/jaas.ts";
import { type AcceptLogin, SaslError } from "../auth/sasl/mechanism.ts";
import { readCredentials } from "../net/tls/files.ts";
import { checkServerSettings } from "../net/listen.ts";

type Sasl = NonNullable<EmbeddedSecurity["sasl"]>;

/** @throws {ConfigError} if the embedded server cannot use the files that zoo.cfg names */
export function checkSecurityFiles({ secureListen, sasl }: EmbeddedSecurity, file: string): void {
  const check = (key: string, read: () => unknown) => {
    try {
      read();
    } catch (error) {
      const message = describeError(error);
      throw new ConfigError([{
        file,
        key,
        message,
        mayPass: /No such file/.test(message),
      }]);
    }
  };
  if (sasl !== undefined) check(JAAS_FILE_KEY, () => readServerLogin(sasl));
  if (secureListen === undefined) return;
  check("ssl.clientAuth", () => checkServerSettings(secureListen.tls));
  check("secureClientPort", () => readCredentials(secureListen.tls));
}

/** Checks logins with the current content of the JAAS file, so that users can be changed without a restart. */
export function loginAcceptor(
  sasl: Sasl,
  { krb5Conf, signal }: { krb5Conf?: string; signal: AbortSignal },
): AcceptLogin {
  return async function* (firstToken) {
    const login = readServerLogin(sasl);
    if (login instanceof Map) {
      const { digestServer } = await import("../auth/sasl/digest_md5.ts");
      return yield* digestServer(login);
    }
    const { gssapiServer } = await import("../auth/sasl/gssapi.ts");
    const { user } = yield* gssapiServer({ ...login, krb5Conf }, firstToken, { signal });
    return { user: shortName(user, { ...sasl, ownRealm: login.principal.split("@")[1] }) };
  };
}

/** The name in ACLs. Other realms are kept, or their users would get the permissions of ours. */
export function shortName(
  principal: string,
  rules: Pick<Sasl, "removesHost" | "removesRealm"> & { ownRealm?: string },
): string {
  const [, name, host = "", realm] = /^([^/@\\]+)(\/[^@\\]+)?@([^@]+)$/.exec(principal) ?? [];
  if (name === undefined) return principal;
  const isRealmRemoved = rules.removesRealm && realm === rules.ownRealm;
  return name + (rules.removesHost ? "" : host) + (isRealmRemoved ? "" : `@${realm}`);
}

/** The passwords by user, or the Kerberos key of the server. */
function readServerLogin(
  { jaasFile, context, removesRealm }: Sasl,
): Map<string, string> | { keytab: string; principal: string } {
  const module = readJaasFile(jaasFile).get(context);
  if (module === undefined) throw new SaslError(`${jaasFile} has no section ${context}`);
  const place = `the section ${context} of ${jaasFile}`;
  if (module.isKerberos) {
    const [keytab, principal] = [module.options.get("keyTab"), module.options.get("principal")];
    if (!keytab || !principal || removesRealm && !principal.includes("@")) {
      throw new SaslError(`${place} needs keyTab="…" and principal="zookeeper/HOST@REALM"`);
    }
    Deno.openSync(keytab).close();
    return { keytab, principal };
  }
  const users = [...module.options].filter(([name]) => name.startsWith("user_"));
  if (users.length === 0) throw new SaslError(`${place} needs user_NAME="PASSWORD"`);
  return new Map(users.map(([name, password]) => [name.slice("user_".length), password]));
}
