import { join } from "node:path";

type Environment = Readonly<Record<string, string | undefined>>;

/** Which service manager runs a unit: that of the host, or that of a user. */
export type Scope = "system" | "user";

export const BOOT_TARGETS = { system: "multi-user.target", user: "default.target" };

/** The directory of the units that an administrator installs. */
export function unitDirectory(scope: Scope, { HOME = "/" }: Environment): string {
  return scope === "system" ? "/etc/systemd/system" : join(HOME, ".config/systemd/user");
}

/** The directory with a link for each enabled unit. */
export function enabledDirectory(scope: Scope, environment: Environment): string {
  return join(unitDirectory(scope, environment), `${BOOT_TARGETS[scope]}.wants`);
}

/** Whether this daemon starts at the next boot; undefined if neither a unit nor the scripts have started it. */
export async function startsAtBoot(environment: Environment): Promise<boolean | undefined> {
  const { MASTERD_UNIT: unit, MASTERD_READY_FILE: isFromScript } = environment;
  if (isFromScript) return false;
  if (!unit) return undefined;
  return await exists(enabledDirectory("system", environment), unit) ||
    await exists(enabledDirectory("user", environment), unit) &&
      await exists("/var/lib/systemd/linger", `${environment.USER}`);
}

/** Whether the file of a unit is installed, but the unit is not enabled. */
export async function isDisabled(unit: string, environment: Environment): Promise<boolean> {
  for (const scope of ["system", "user"] as const) {
    if (!await exists(unitDirectory(scope, environment), unit)) continue;
    return !await exists(enabledDirectory(scope, environment), unit);
  }
  return false;
}

function exists(...parts: string[]): Promise<boolean> {
  return Deno.lstat(join(...parts)).then(() => true, () => false);
}
