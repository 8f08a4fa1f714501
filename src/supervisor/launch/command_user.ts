import { toolOutput } from "../../os/run_tool.ts";
import type { Argv } from "../command_options.ts";

/** Resolved once, so that a failover does not depend on a directory server. */
export interface CommandUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  readonly home: string;
}

/**
 * What the daemon needs, with the numbers of capabilities(7): to become the user, to find its processes in /proc and
 * kill them, and to handle its files.
 */
const CAPABILITIES = {
  chown: 0,
  dac_override: 1,
  fowner: 3,
  kill: 5,
  setgid: 6,
  setuid: 7,
  sys_ptrace: 19,
};
export const USER_CAPABILITIES = Object.keys(CAPABILITIES).map((name) =>
  `CAP_${name.toUpperCase()}`
);
const LIMIT_MS = 30_000;

/** Looks up a name or ID. Undefined for the user of this process, which needs no privileges. */
export async function findUser(nameOrId: string): Promise<CommandUser | undefined> {
  const script = 'getent passwd "$0" && id -G "$0"';
  const output = await outputOf(["sh", "-c", script, nameOrId]).catch(() => "");
  const [entry = "", groups] = output.split("\n");
  const [name = "", , uid, gid, , home = "/"] = entry.split(":");
  if (!groups) throw new Error(`this host has no user ${nameOrId}; create it with useradd`);
  if (Number(uid) === Deno.uid()) return undefined;
  return { name, uid: Number(uid), gid: Number(gid), groups: groups.split(" ").map(Number), home };
}

/** Throws unless this process can start and also kill the processes of the user. Even root can lack capabilities. */
export async function requirePrivileges(user: CommandUser): Promise<void> {
  const line = await outputOf(["grep", "^CapEff:", "/proc/self/status"]);
  const effective = BigInt(`0x${line.split(/\s+/)[1]}`);
  const missing = Object.entries(CAPABILITIES).filter(([, bit]) => !(effective >> BigInt(bit) & 1n))
    .map(([name]) => `CAP_${name.toUpperCase()}`);
  if (missing.length > 0) {
    throw new Error(
      `this process lacks ${missing.join(" ")}; run masters as root, or with these capabilities`,
    );
  }
  await outputOf([...asUser(user), "true"]);
}

/** Whether the user can open its own files in this directory. */
export function mayEnter(user: CommandUser, directory: string): Promise<boolean> {
  // The external `test` of the Rust coreutils ignores further groups.
  return outputOf([...asUser(user), "sh", "-c", 'test -x "$0"', directory]).then(
    () => true,
    () => false,
  );
}

/** A command prefix that changes the user. Ambient capabilities end with the inheritable ones. */
export function asUser({ name, uid, gid, groups, home }: CommandUser): Argv {
  const dropped = Object.keys(CAPABILITIES).map((capability) => `-${capability}`);
  return [
    "env",
    ...[`HOME=${home}`, `USER=${name}`, `LOGNAME=${name}`],
    ...["setpriv", `--reuid=${uid}`, `--regid=${gid}`, `--groups=${groups.join()}`],
    ...[`--inh-caps=${dropped.join()}`, "--"],
  ];
}

async function outputOf(argv: Argv): Promise<string> {
  return (await toolOutput(argv, { act: argv[0], timeoutMs: LIMIT_MS })).trim();
}
