/** Returns all living descendants of a process, closest first. */
export function descendants(pid: number): number[] {
  const children = childrenOf(pid);
  return [...children, ...children.flatMap(descendants)];
}

/** Returns the children of a process that have this argument. */
export function childrenWithArgument(pid: number, word: string): number[] {
  return childrenOf(pid).filter((child) => argumentsOf(child).includes(word));
}

/** Whether the process has exited and its parent has reaped it. */
export function isGone(pid: number): boolean {
  return namesIn(`/proc/${pid}`).length === 0;
}

/** The processor time that a process and its living descendants have used. */
export function processorMs(pid: number): number {
  return [pid, ...descendants(pid)]
    .flatMap((one) => textOf(`/proc/${one}/stat`).split(") ").at(-1)!.split(" ").slice(11, 13))
    .reduce((sum, ticks) => sum + 10 * Number(ticks), 0);
}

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

/** The resident memory of a process in bytes: the current size, or with `VmHWM` the peak. */
export async function memoryOf(pid: number, field: "VmRSS" | "VmHWM" = "VmRSS"): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return parseInt(status.split(`${field}:`)[1]!) * 1024;
}

// Linux lists children per thread.
function childrenOf(pid: number): number[] {
  const threads = namesIn(`/proc/${pid}/task`);
  const lists = threads.map((thread) => textOf(`/proc/${pid}/task/${thread}/children`));
  return lists.flatMap((list) => list.split(" ").filter((text) => text !== "").map(Number));
}

/** Returns the arguments of a process; empty if it is gone. */
export function argumentsOf(pid: number): string[] {
  return textOf(`/proc/${pid}/cmdline`).split("\0");
}

// A process that is gone has no children and no arguments.
function textOf(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}

function namesIn(directory: string): string[] {
  try {
    return [...Deno.readDirSync(directory)].map(({ name }) => name);
  } catch {
    return [];
  }
}
