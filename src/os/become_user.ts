/** Lets a process of root continue as another user, like `setpriv --init-groups env -i` without a new program. */
import { libc } from "./libc.ts";
import { toolOutput } from "./run_tool.ts";

const PR_SET_DUMPABLE = 4;
const ID_TIMEOUT_MS = 60_000;

/** Gives up root for good, in all threads. After an error, the process may have changed in part, and must exit. */
export async function becomeUser(
  uid: number,
  { environment, signal }: { environment: Record<string, string>; signal: AbortSignal },
): Promise<void> {
  const ids = await toolOutput(["id", "-G", `${uid}`], { timeoutMs: ID_TIMEOUT_MS, signal });
  if (!/^\d+(?: \d+)*\n$/.test(ids)) throw new Error(`Cannot read the groups of UID ${uid}`);
  // The primary group is the first.
  const groups = Uint32Array.from(ids.split(" "), Number);
  for (const name of Object.keys(Deno.env.toObject())) Deno.env.delete(name);
  for (const [name, value] of Object.entries(environment)) Deno.env.set(name, value);
  Deno.chdir("/");
  const { setgroups, setgid, setuid, prctl, errno } = libc();
  const hasChanged = setgroups(BigInt(groups.length), groups) === 0 && setgid(groups[0]!) === 0 &&
    setuid(uid) === 0 &&
    // The memory still has what root has read. The kernel hides it from the user, unless fs.suid_dumpable is 1.
    prctl(PR_SET_DUMPABLE, 0n) === 0;
  if (!hasChanged) throw new Error(`Cannot change to UID ${uid}: error ${errno()}`);
}
