import type { Problem } from "../../base/config_error.ts";
import type { Key } from "../../config/key.ts";
import { KEYS } from "../../config/keys.ts";
import { SECURE_SETTING } from "../../config/zoo_cfg/secure_settings.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { hostKey, isLoopback } from "../../net/locality.ts";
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

/** Finds a cluster in which only the servers, or only their clients, use the key. */
export function checkKeyUse(loaded: Loaded, zooCfg: ZooCfg): Problem[] {
  const { isManaged, zookeeper: { servers, tls } } = loaded.configuration;
  // A service on another ZooKeeper may still have the example file, with its server on localhost.
  const isUsed = zooCfg.servers.some(({ host }) =>
    (isManaged || zooCfg.secureClient || !isLoopback(host)) &&
    servers.some((server) => hostKey(server.host) === hostKey(host))
  );
  if (!isUsed) return [];
  const advice = "set it to true, or stop the cluster and run masterd secure";
  if (zooCfg.isSecure && tls === undefined) {
    const message = `is off, but the servers of ${zooCfg.file} require the key; ${advice}`;
    return [problemAt(loaded, KEYS.zookeeperSecure, { message })];
  }
  if (!sharedKeyOf(tls) || zooCfg.settings.has("ssl.keyStore.location")) return [];
  const message =
    `is off, so the servers would start without the key that ${KEYS.zookeeperSecure.name} requires; ${advice}`;
  return [{ file: zooCfg.file, key: SECURE_SETTING, message }];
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
