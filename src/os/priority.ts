/**
 * Lets daemons and guards run before the program that they supervise. With equal priorities, a few dozen busy processes
 * per core delay the heartbeats beyond the lease, and the next leader would meet the same load.
 * @module
 */
import { libc, listKernelDirectory } from "./libc.ts";

export const HIGHEST_NICE = -20;
/**
 * The nice value that masterd or its unit has chosen; guards inherit both. A process with any other value has it from the
 * operator, so it keeps that value and passes it on.
 */
export const NICE_VARIABLE = "MASTERD_OWN_NICE";
const PRIO_PROCESS = 0;
const THIS_THREAD = 0;

let hasFailed = false;

/** Whether this process has tried to raise its priority, and lacks the right. */
export function lacksPriority(): boolean {
  return hasFailed;
}

/** Raises the priority as far as this process may, unless a unit, a parent or the operator has set it. */
export function raisePriority(): void {
  if (isChosen()) return;
  const nice = raiseThisThread();
  hasFailed = nice === 0;
  if (hasFailed) return;
  Deno.env.set(NICE_VARIABLE, String(nice));
  // A nice value belongs to a thread, and one that still has the old value can start another.
  const raised = new Set<string>();
  for (let count = -1; count < raised.size;) {
    count = raised.size;
    for (const thread of listKernelDirectory("/proc/self/task")) {
      libc().setpriority(PRIO_PROCESS, Number(thread), nice);
      raised.add(thread);
    }
  }
}

/** The words before a server's command that do for it what `raisePriority()` does. */
export function higherPriority(): string[] {
  if (isChosen()) return [];
  const nice = raiseThisThread();
  libc().setpriority(PRIO_PROCESS, THIS_THREAD, 0);
  return nice === 0 ? [] : ["nice", "-n", String(nice)];
}

/** The words before a program of the user that undo the raise, which needs no rights. The caller unsets the variable. */
export function normalPriority(): string[] {
  const nice = Number(Deno.env.get(NICE_VARIABLE));
  return nice < 0 && nice === currentNice() ? ["nice", "-n", String(-nice)] : [];
}

function isChosen(): boolean {
  return Deno.env.has(NICE_VARIABLE) || currentNice() !== 0;
}

function currentNice(): number {
  return libc().getpriority(PRIO_PROCESS, THIS_THREAD);
}

/** Returns the new value. `ulimit -e` can allow a part of the range. */
function raiseThisThread(): number {
  let nice = HIGHEST_NICE;
  while (nice < 0 && libc().setpriority(PRIO_PROCESS, THIS_THREAD, nice) !== 0) nice++;
  return nice;
}
