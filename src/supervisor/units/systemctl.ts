/** Calls systemd's tools for the units of the program. The caller's signal limits each call. */

import { abortable } from "../../base/async/abortable.ts";
import { signalChild } from "../../os/processes.ts";

export type UnitProperties = Readonly<Partial<Record<string, string>>>;

/** In a shutdown, an ordinary stop job would wait for the stop of the master, which waits for that job. */
export const STOP = ["stop", "--job-mode=ignore-dependencies"] as const;

/** Returns the output, or rejects with the error message. */
export function systemctl(args: readonly string[], signal: AbortSignal): Promise<string> {
  return outputOf(["systemctl", ...args], signal);
}

/** The properties of each unit, in the order of the units. */
export async function showUnits(
  units: readonly string[],
  { names, signal }: { names: string; signal: AbortSignal },
): Promise<UnitProperties[]> {
  return parseUnitProperties(
    await systemctl(["show", `--property=Id,${names}`, "--", ...units], signal),
  );
}

/** Parses the output of `systemctl show`. */
export function parseUnitProperties(text: string): UnitProperties[] {
  return text.trim().split(/\n\n+/).map((block) =>
    Object.fromEntries([...block.matchAll(/^(\w+)=(.*)/gm)].map(([, name, value]) => [name, value]))
  );
}

export function journalOf(
  unit: string,
  { since, signal }: { since: Date; signal: AbortSignal },
): Promise<string> {
  const lines = ["--boot", `--since=@${Math.floor(since.getTime() / 1000)}`, "--lines=10"];
  return outputOf(["journalctl", "--quiet", "--output=cat", ...lines, "--unit", unit], signal);
}

/** A shell loads the program, because this thread waits for that. With the variable, it would report to systemd as the daemon. */
async function outputOf(argv: readonly string[], signal: AbortSignal): Promise<string> {
  signal.throwIfAborted();
  const args = ["-c", 'unset NOTIFY_SOCKET; exec "$@"', "masterd-units", ...argv];
  const child = new Deno.Command("sh", {
    args,
    cwd: "/",
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const { success, stdout, stderr } = await abortable(child.output(), signal).catch((error) => {
    signalChild(child, "SIGKILL");
    throw error;
  });
  const decoder = new TextDecoder();
  if (success) return decoder.decode(stdout);
  throw new Error(decoder.decode(stderr).split("\n")[0] || `${argv.join(" ")} has failed`);
}
