import { basename, join } from "node:path";
import type { Problem } from "../../base/config_error.ts";
import { JAAS_FILE_KEY } from "../../config/zoo_cfg/known_settings.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { type LoginModule, readJaasFile } from "../../auth/sasl/jaas.ts";
import { secretFileWarning } from "../../auth/secret_file.ts";

/** Warns about keys, passwords and keytabs of the ZooKeeper server that other users can read. */
export async function checkServerSecrets(
  { file, settings }: ZooCfg,
  confDir: string,
): Promise<Problem[]> {
  const warnings: Problem[] = [];
  for (const [key, value] of settings) {
    for (const path of secretFilesOf(key, value, join(confDir, basename(file)))) {
      const message = await secretFileWarning(path);
      if (message !== undefined) warnings.push({ file, key, message });
    }
  }
  return warnings;
}

/** Warns about the keytab in a section of a JAAS file. */
export async function keytabWarning(
  jaasFile: string,
  section: string,
): Promise<string | undefined> {
  const keytab = sectionsOf(jaasFile).get(section)?.options.get("keyTab");
  return keytab ? await secretFileWarning(keytab) : undefined;
}

function secretFilesOf(key: string, value: string, zooCfgPath: string): string[] {
  if (/keyStore\.(location|passwordPath)$/.test(key)) return [value];
  if (key.endsWith("keyStore.password")) return [zooCfgPath];
  if (key !== JAAS_FILE_KEY) return [];
  const files = sectionsOf(value).values().map(({ isKerberos, options }) =>
    isKerberos ? options.get("keyTab") : value
  );
  return [...new Set(files)].filter((path) => path !== undefined);
}

function sectionsOf(jaasFile: string): ReadonlyMap<string, LoginModule> {
  try {
    return readJaasFile(jaasFile);
  } catch {
    return new Map(); // The code that reads the file reports the error.
  }
}
