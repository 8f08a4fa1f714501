import { join } from "node:path";
import { readSecretFile, type SecretFileError } from "../auth/secret_file.ts";
import type { Problem, ProblemList } from "../base/config_error.ts";
import type { Key } from "./key.ts";
import { ALL_KEYS, KEYS } from "./keys.ts";
import type { GivenSetting } from "./setting_resolver.ts";

/** The keys whose value is a secret, or the path of one. */
export const SECRET_KEYS: ReadonlyMap<string, Key<unknown>> = new Map(
  ALL_KEYS.filter((key) => key.isSensitive || key.isSecretFile).map((key) => [key.name, key]),
);

interface Report {
  problems: ProblemList;
  warn: (problem: Problem) => void;
}

/** The settings from files that are named like their keys. systemd's credentials override masterd.secrets-dir. */
export async function fromSecretFiles(
  { secretsDir, credentialsDir }: { secretsDir?: string; credentialsDir?: string },
  { problems, warn }: Report,
): Promise<GivenSetting[]> {
  // The variable may be inherited from another service, and other credentials may be for the command.
  const credentials = credentialsDir ? await namesIn(credentialsDir).catch(() => []) : [];
  const files = new Map(
    credentials.filter((name) => SECRET_KEYS.has(name)).map((
      name,
    ) => [name, join(credentialsDir!, name)]),
  );
  try {
    for (const name of secretsDir ? await namesIn(secretsDir) : []) {
      const file = join(secretsDir!, name);
      if (!SECRET_KEYS.has(name)) {
        warn({
          file,
          message: "is ignored; name it like a key for a secret, for example s3.secret-key",
        });
      } else if (!files.has(name)) files.set(name, file);
    }
  } catch (error) {
    // A unit gets as credentials what only root may read.
    if (files.size === 0 || !(error instanceof Deno.errors.PermissionDenied)) {
      problems.add({
        file: secretsDir,
        key: KEYS.secretsDir.name,
        message: `cannot be read: ${(error as Error).message}`,
        mayPass: true,
      });
    }
  }
  return (await Promise.all([...files].map(([key, file]) => settingOf(key, file, problems))))
    .flat();
}

async function settingOf(
  key: string,
  file: string,
  problems: ProblemList,
): Promise<GivenSetting[]> {
  let message = "the file is empty; write the secret into it";
  try {
    const value = SECRET_KEYS.get(key)!.isSecretFile ? file : await readSecretFile(file);
    if (value.trim() !== "") return [{ key, value, place: { file } }];
  } catch (error) {
    message = (error as SecretFileError).reason;
  }
  problems.add({ file, key, message });
  return [];
}

/** Without the hidden entries of editors and Kubernetes. */
async function namesIn(directory: string): Promise<string[]> {
  const names = await Array.fromAsync(Deno.readDir(directory), ({ name }) => name);
  return names.filter((name) => !name.startsWith("."));
}
