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
