/** Whether the process can still run; a zombie cannot. */
export async function isAlive(pid: number): Promise<boolean> {
  const stat = await Deno.readTextFile(`/proc/${pid}/stat`).catch(() => undefined);
  const state = stat?.slice(stat.lastIndexOf(")") + 2)[0];
  return state !== undefined && state !== "Z" && state !== "X";
}

/** Returns the processes that can still run. */
export async function alive(pids: readonly number[]): Promise<number[]> {
  const states = await Promise.all(pids.map(isAlive));
  return pids.filter((_, index) => states[index]);
}

/** Returns all processes with exactly this environment variable. */
export async function withEnvironment(entry: string): Promise<number[]> {
  const found: number[] = [];
  for await (const { name } of Deno.readDir("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    const environment = await Deno.readTextFile(`/proc/${name}/environ`).catch(() => "");
    if (environment.split("\0").includes(entry)) found.push(Number(name));
  }
  return found;
}

/** Returns the children of a process that have this argument. */
export async function childrenOf(parent: number, word: string): Promise<number[]> {
  // Children belong to a thread, and under the launcher that is not the first one.
  const lists = await Array.fromAsync(
    Deno.readDir(`/proc/${parent}/task`),
    ({ name }) => Deno.readTextFile(`/proc/${parent}/task/${name}/children`).catch(() => ""),
  );
  const children = lists.join("");
  const pids = children.trim().split(" ").map(Number);
  const commands = await Promise.all(pids.map((pid) => Deno.readTextFile(`/proc/${pid}/cmdline`)));
  return pids.filter((_, index) => commands[index]!.split("\0").includes(word));
}

/** The resident memory of a process in bytes: the current size, or with `VmHWM` the peak. */
export async function memoryOf(pid: number, field: "VmRSS" | "VmHWM" = "VmRSS"): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return parseInt(status.split(`${field}:`)[1]!) * 1024;
}
