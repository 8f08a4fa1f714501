import type { Configuration } from "./configuration.ts";
import { KEYS } from "./keys.ts";
import { SECRET_KEYS } from "./secret_sources.ts";
import { isSecretVariable } from "./secrets.ts";
import { findUser, requirePrivileges } from "../supervisor/launch/command_user.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import { StartError } from "../base/start_error.ts";

/** @throws {StartError} if this master could not start or kill a command of the configured user */
export async function leaderConfinement(
  { jobmanager: { command }, service }: Configuration,
): Promise<Confinement> {
  if (command === undefined) return {};
  const withheld = await withheldVariables(command.secrets);
  try {
    const user = command.user === undefined ? undefined : await findUser(command.user);
    if (user !== undefined) await requirePrivileges(user);
    return { user, withheld, dropsNetAdmin: service.virtualIps !== undefined };
  } catch (cause) {
    throw new StartError(`Cannot use ${KEYS.jobmanagerUser.name}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/**
 * The variables with secrets that a command does not inherit. Without a list of the intended ones, that is only what
 * is certainly not for the command: it may well share the credentials for S3 or Kerberos.
 */
export async function withheldVariables(
  intended: readonly string[] | undefined,
): Promise<string[]> {
  if (intended !== undefined) {
    return Object.keys(Deno.env.toObject()).filter((name) =>
      isSecretVariable(name) && !intended.includes(name)
    );
  }
  const directory = Deno.env.get("CREDENTIALS_DIRECTORY");
  const files = directory ? await Array.fromAsync(Deno.readDir(directory)).catch(() => []) : [];
  const areOwn = files.length > 0 && files.every(({ name }) => SECRET_KEYS.has(name));
  return areOwn ? ["CREDENTIALS_DIRECTORY"] : [];
}
