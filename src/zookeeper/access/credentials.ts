import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import { type LoginModule, readJaasFile } from "../../auth/sasl/jaas.ts";
import { SaslError } from "../../auth/sasl/mechanism.ts";
import type { SaslSettings } from "./settings.ts";

export type SaslCredentials =
  | { mechanism: "DIGEST-MD5"; user: string; password: string }
  | { mechanism: "GSSAPI"; login: KerberosLogin };

/**
 * The current credentials; undefined if an optional JAAS file is only for other services.
 * @throws {SaslError}
 */
export function readSaslCredentials(settings: SaslSettings): SaslCredentials | undefined {
  const { jaasFile, context, kerberos, krb5Conf, isRequired } = settings;
  const module = jaasFile === undefined ? undefined : readJaasFile(jaasFile).get(context);
  if (module === undefined) {
    if (kerberos !== undefined) return { mechanism: "GSSAPI", login: kerberos };
    if (!isRequired) return undefined;
    throw new SaslError(
      `${jaasFile} has no section ${context}: add it, or set zookeeper.sasl.login-context-name`,
    );
  }
  const place = `the section ${context} of ${jaasFile}`;
  if (module.isKerberos) {
    return { mechanism: "GSSAPI", login: { ...kerberosLogin(module, place), krb5Conf } };
  }
  const [user, password] = [module.options.get("username"), module.options.get("password")];
  if (user && password !== undefined) return { mechanism: "DIGEST-MD5", user, password };
  throw new SaslError(`${place} needs username="…" and password="…"`);
}

function kerberosLogin({ options }: LoginModule, place: string): KerberosLogin {
  const isOn = (name: string) => options.get(name)?.toLowerCase() === "true";
  const [keytab, principal] = [options.get("keyTab"), options.get("principal")];
  if (isOn("useKeyTab") && keytab !== undefined) return { keytab, principal };
  if (!isOn("useTicketCache")) {
    throw new SaslError(`${place} needs useKeyTab=true with keyTab="…", or useTicketCache=true`);
  }
  if (options.has("ticketCache")) {
    throw new SaslError(`ticketCache in ${place} is not supported: remove it, and set KRB5CCNAME`);
  }
  return { principal };
}
