import type { Problem } from "../../base/config_error.ts";
import type { Key } from "../../config/key.ts";
import { KEYS } from "../../config/keys.ts";
import { describeError } from "../../base/log/logger.ts";
import { readCredentials } from "../../net/tls/files.ts";
import { readSaslCredentials } from "../../zookeeper/access/credentials.ts";
import { type SaslSettings, sharedKeyOf } from "../../zookeeper/access/settings.ts";
import { type Findings, type Loaded, problemAt } from "./installation.ts";

/** Checks the files with the certificates and credentials for ZooKeeper. */
export function checkZooKeeperAccess(
  loaded: Loaded,
  { needsLogin = true }: { needsLogin?: boolean } = {},
): Findings {
  const { tls, sasl } = loaded.configuration.zookeeper;
  const check = (key: Key<unknown>, read: () => unknown): Problem[] => {
    try {
      read();
      return [];
    } catch (error) {
      return [problemAt(loaded, key, { message: describeError(error) })];
    }
  };
  const tlsKey = sharedKeyOf(tls) ? KEYS.zookeeperSecure : KEYS.zookeeperTls;
  const problems = check(tlsKey, () => tls && readCredentials(tls));
  if (sasl === undefined) return { problems, warnings: [] };
  const key = sasl.jaasFile === undefined ? KEYS.kerberosKeytab : KEYS.jaasFile;
  const ofLogin = check(key, () => checkLogin(sasl));
  if (ofLogin.length === 0) return { problems, warnings: check(key, () => checkPrivacy(sasl)) };
  return sasl.isRequired && needsLogin
    ? { problems: [...problems, ...ofLogin], warnings: [] }
    : { problems, warnings: ofLogin };
}

function checkLogin(sasl: SaslSettings): void {
  const credentials = readSaslCredentials(sasl);
  if (credentials?.mechanism !== "GSSAPI" || credentials.login.keytab === undefined) return;
  try {
    Deno.openSync(credentials.login.keytab).close();
  } catch (cause) {
    throw new Error("cannot read the keytab for ZooKeeper", { cause });
  }
}

function checkPrivacy(sasl: SaslSettings): void {
  if (readSaslCredentials(sasl)?.mechanism !== "DIGEST-MD5") return;
  if ((Deno.statSync(sasl.jaasFile!).mode! & 0o004) === 0) return;
  throw new Error(`all users can read the password; run chmod o-r ${sasl.jaasFile}`);
}
