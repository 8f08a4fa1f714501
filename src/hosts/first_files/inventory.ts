/** Finds out over SSH which files the hosts have in paths that are about to be saved. It needs no masterd there. */
import { inParallel } from "../../base/async/in_parallel.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { MAX_BYTES } from "../../state/files/archive.ts";
import type { Inventory } from "../../state/files/first_rule.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import type { Host } from "../host.ts";
import { runShell, type ShellOptions } from "../ssh.ts";
import inventoryScript from "./inventory.sh" with { type: "text" };

export type HostInventory =
  | { name: string; inventory: Inventory }
  | { name: string; problem: string };

/** The absolute path for each configured one. */
type Paths = ReadonlyMap<string, string>;

const LIMIT_MS = 90_000;
const LINE = /^masterd-files (\d+) (\d+) (\d+) (\d{1,12}) ([0-9a-f]{64}) /;

export async function readInventories(
  hosts: readonly Host[],
  { paths, ssh, signal }: ShellOptions & { paths: Paths },
): Promise<HostInventory[]> {
  const shell = { ssh: { ...ssh, timeoutMs: Math.min(ssh.timeoutMs, LIMIT_MS) }, signal };
  const args = [`${MAX_BYTES}`, ...paths.values()].map(quoted).join(" ");
  const script = `set -- ${args}\n${withoutComments(inventoryScript)}`.trim();
  const found = new Map<Host, HostInventory>();
  await inParallel(hosts, ssh.parallel, async (host) => {
    const { name } = host;
    const { output, failure } = await runShell(host, script, shell);
    if (failure) return void found.set(host, { name, problem: failure.reason });
    // The files may belong to the user of the program.
    const asRoot = parse(output, paths)
      ? undefined
      : await runShell(host, `sudo -n bash -pc ${quoted(script)}`, shell);
    const inventory = parse(asRoot?.output ?? output, paths);
    const error = asRoot?.failure ? ` (${asRoot.failure.reason})` : "";
    const problem = `this user cannot read them, and has no sudo${error}`;
    found.set(host, inventory ? { name, inventory } : { name, problem });
  });
  return hosts.map((host) => found.get(host)!);
}

/** Undefined unless all paths were read. */
function parse(output: readonly string[], paths: Paths): Inventory | undefined {
  const lines = output.map((line) => LINE.exec(line)).filter((match) => match !== null);
  const inventory: Inventory = [];
  for (const [index, name] of [...paths.keys()].entries()) {
    const line = lines.find((match) => match[1] === `${index}`);
    if (line === undefined) return undefined;
    const [count, bytes, seconds] = line.slice(2, 5).map(Number) as [number, number, number];
    if (count === 0) continue;
    inventory.push({ name, count, bytes, modifiedMs: 1000 * seconds, digest: line[5]! });
  }
  return inventory;
}
