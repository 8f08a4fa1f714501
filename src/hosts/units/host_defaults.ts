/**
 * Protects system units from what hosts do by default: logind deletes the shared memory of a user who logs out, and
 * needrestart restarts services after an upgrade of their libraries.
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { DaemonSettings } from "../daemons/settings.ts";
import { call, Systemd } from "./systemd.ts";
import { unitPrefix } from "./unit.ts";

type Settings = Omit<DaemonSettings, "kind">;

export const LINGER_DIRECTORY = "/var/lib/systemd/linger";
/** logind leaves the shared memory of root and of system users alone. */
const FIRST_ORDINARY_UID = 1000;
const NEEDRESTART_RULE =
  `# Automatic restarts after an upgrade could stop the masters of all hosts at once. Use \`masterd rolling-restart\`.
$nrconf{override_rc}{qr(^masterd-)} = 0;
`;

/** Each installation has its own, which is removed with its units. */
export function needrestartFile(settings: Settings): string {
  return `/etc/needrestart/conf.d/${unitPrefix("system", settings)}.conf`;
}

/** `users` run the daemons and their commands. A step that fails is only a warning, because the units work. */
export async function protectUnits(users: readonly string[], settings: Settings): Promise<void> {
  const { environment, output } = settings;
  const systemd = new Systemd("system", environment);
  for (const user of new Set(users)) {
    const entry = await call(["getent", "passwd", user]).catch(() => "");
    const [name = "", , uid = 0] = entry.split(":");
    if (Number(uid) < FIRST_ORDINARY_UID || existsSync(join(LINGER_DIRECTORY, name))) continue;
    await systemd.run(["loginctl", "--no-ask-password", "enable-linger", name]).catch((error) =>
      output.printError(
        `[WARN] Cannot enable lingering for ${name} (${error.message}). When that user logs out, ` +
          "logind may delete the shared memory of the command, which breaks programs such as " +
          `PostgreSQL. Run as root: loginctl enable-linger ${name}`,
      )
    );
  }
  const file = needrestartFile(settings);
  // The packages contain the same rule.
  if (existsSync("/etc/needrestart/conf.d/masterd.conf") || existsSync(file)) return;
  await systemd.write(file, NEEDRESTART_RULE).catch((error) =>
    output.printError(
      `[WARN] Cannot write ${file} (${error.message}), so needrestart may restart all masters at once.`,
    )
  );
}
