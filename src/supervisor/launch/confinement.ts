import type { Argv } from "../command_options.ts";
import { asUser, type CommandUser } from "./command_user.ts";

/** What a command and its health checks must not inherit from the daemon. */
export interface Confinement {
  /** Whether the daemon has capabilities for a virtual IP address. */
  readonly dropsNetAdmin?: boolean;
  readonly user?: CommandUser;
  /** Names of environment variables. */
  readonly withheld?: readonly string[];
}

/** The options of `masterd guard`. The guard itself keeps everything, because it kills and releases. */
export function guardOptions({ dropsNetAdmin, user, withheld = [] }: Confinement): string[] {
  return [
    ...(dropsNetAdmin ? ["--drop-net-admin"] : []),
    ...(user ? ["--user", JSON.stringify(user)] : []),
    ...withheld.map((name) => `--unset=${name}`),
  ];
}

/** Puts programs before a command that confine it. Each replaces itself with the next, so there is one process. */
export function confined(argv: Argv, { dropsNetAdmin, user, withheld = [] }: Confinement): Argv {
  if (user) argv = [...asUser(user), ...argv];
  if (dropsNetAdmin) argv = [...withoutNetAdmin(), ...argv];
  if (withheld.length === 0) return argv;
  // env would take such a program for a variable.
  if (argv[0].includes("=")) argv = ["sh", "-c", 'exec "$0" "$@"', ...argv];
  return ["env", ...withheld.flatMap((name) => ["-u", name]), "--", ...argv];
}

function withoutNetAdmin(): Argv {
  // Ambient capabilities end with the inheritable ones. Root regains all that are in its bounding set.
  const bounding = Deno.uid() === 0 ? ["--bounding-set=-net_admin"] : [];
  return ["setpriv", "--inh-caps=-net_admin,-net_raw", ...bounding, "--"];
}
