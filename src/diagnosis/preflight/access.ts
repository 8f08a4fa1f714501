import { basename, isAbsolute, join } from "node:path";
import type { Problem } from "../../base/config_error.ts";
import { lookUpKey } from "../../config/key_lookup.ts";
import { KEYS } from "../../config/keys.ts";
import { hostKey } from "../../net/locality.ts";
import { loadSshHosts } from "../../config/logins.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import type { Setting } from "../../config/setting_resolver.ts";
import { DYNAMIC_PROPERTY } from "../../config/setting_resolver.ts";
import { findUser, mayEnter, requirePrivileges } from "../../supervisor/launch/command_user.ts";
import { secretFileWarning } from "../../auth/secret_file.ts";
import { ocfFilesOf, ocfLines } from "../../supervisor/units/ocf/files.ts";
import { readUserFile, regularFile } from "../../base/text/text_file.ts";
import { keytabWarning } from "./zookeeper_secrets.ts";
import { sharedKeyOf } from "../../zookeeper/access/settings.ts";
import { deviceFileWarning } from "./fencing.ts";

/**
 * Warns about secrets and ports that are open to others. It is separate from the preflight, whose warnings change the
 * exit code of `masterd doctor`.
 */
export async function checkAccess(
  loaded: LoadedConfiguration,
  { isWorker = false } = {},
): Promise<Problem[]> {
  const { sasl, tls } = loaded.configuration.zookeeper;
  const sharedKey = sharedKeyOf(tls);
  const checks = [
    ...loaded.settings.filter(({ hasEffect }) => hasEffect).map((setting) => ({
      key: setting.key,
      result: exposureOf(setting, loaded),
    })),
    {
      key: KEYS.jaasFile.name,
      result: sasl?.jaasFile && keytabWarning(sasl.jaasFile, sasl.context),
    },
    { key: KEYS.zookeeperSecure.name, result: sharedKey && secretFileWarning(sharedKey) },
    { key: KEYS.fenceAgent.name, result: deviceFileWarning(loaded.configuration) },
    ...ocfFilesOf(loaded.configuration.jobmanager.command?.units).map((file) => ({
      key: KEYS.jobmanagerUnits.name,
      result: ocfFileWarning(join(loaded.configuration.confDir, file)),
    })),
    { key: KEYS.tokenFile.name, result: checkWorkerAccess(loaded) },
    { key: KEYS.jobmanagerUser.name, result: isWorker ? undefined : checkCommandUser(loaded) },
  ];
  const messages = await Promise.all(checks.map(({ result }) => result));
  return checks.flatMap(({ key }, index) => {
    const message = messages[index];
    return message === undefined ? [] : [{ ...loaded.places.get(key), key, message }];
  });
}

async function ocfFileWarning(path: string): Promise<string | undefined> {
  // checkOcfResources() reports a file that cannot be read.
  const text = await readUserFile(path, { objection: regularFile(1) }).catch(() => "");
  return ocfLines(text).secret.length > 0 ? await secretFileWarning(path) : undefined;
}

async function exposureOf(
  { key, value, origin }: Setting,
  { places, configuration }: LoadedConfiguration,
): Promise<string | undefined> {
  const meaning = lookUpKey(key);
  // The preflight checks the JAAS file, which is secret only if it contains a password.
  if (meaning.kind !== "known" || meaning.key === KEYS.jaasFile) return undefined;
  if (meaning.key.isSecretFile) return await secretFileWarning(value);
  if (!meaning.key.isSensitive) return undefined;
  const { confDir, jobmanager, taskmanager } = configuration;
  const file = places.get(key)?.file;
  if (file !== undefined) {
    return await secretFileWarning(isAbsolute(file) ? file : join(confDir, basename(file)));
  }
  if (origin === DYNAMIC_PROPERTY.origin) {
    return `every user can see it in the process list; put it into a file in ${KEYS.secretsDir.name}`;
  }
  const inheritsAll = [jobmanager, taskmanager].some(({ command }) => command && !command.secrets);
  if (inheritsAll && origin.startsWith("environment")) {
    return `commands inherit this variable; list those that they need in ${KEYS.commandSecrets.name}, or write none there`;
  }
}

async function checkWorkerAccess(
  { configuration: { tokenFile, confDir, http } }: LoadedConfiguration,
): Promise<string | undefined> {
  if (tokenFile !== undefined || http.internalTls?.server.requiresClientCertificate) {
    return undefined;
  }
  // The preflight reports invalid files.
  const hosts = await loadSshHosts(confDir).catch(() => undefined);
  if (new Set(hosts?.values().map(({ host }) => hostKey(host))).size < 2) return undefined;
  return "is not set, so everybody who reaches the leader can register workers; see docs/security.md#tokens-and-roles";
}

/** Missing privileges are no error here, because the masters may have others than this process. */
async function checkCommandUser(
  { configuration: { jobmanager: { command }, state, env: { pidDir } } }: LoadedConfiguration,
): Promise<string | undefined> {
  const user = command?.user && await findUser(command.user).catch(() => undefined);
  if (!user) return undefined;
  try {
    await requirePrivileges(user);
  } catch (error) {
    return (error as Error).message;
  }
  if (await Deno.stat(pidDir).catch(() => undefined) && !await mayEnter(user, pidDir)) {
    return `${user.name} cannot read its token for the state in ${pidDir}; run chmod o+x on that directory and its parents`;
  }
  if (command.standby === "hot" && state.files !== undefined) {
    return "a hot standby runs while its master restores files with privileges, and could redirect those writes; use a cold standby";
  }
}
