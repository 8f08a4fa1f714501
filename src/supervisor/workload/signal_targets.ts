import { constants } from "node:os";
import { readKernelFile, readKernelLink } from "../../os/libc.ts";
import { listProcesses, type ProcessStatus, readProcess } from "../../os/processes.ts";

/** Programs that only start the real one and wait for it. */
const WRAPPERS = /^(?:(?:ba|da|a|k|mk|z)?sh|busybox|flock|time)$/;
const MAX_DEPTH = 8;

/**
 * The processes that should get a signal for the command with this PID: its own process, or the programs behind a
 * shell that would only die of it. Empty if none handles the signal.
 */
export function findSignalTargets(pid: number, signal: Deno.Signal): ProcessStatus[] {
  const own = readProcess(pid);
  if (!own?.isAlive) return [];
  const all = isWrapper(own) ? listProcesses().flatMap((pid) => readProcess(pid) ?? []) : [];
  const search = (process: ProcessStatus, depth: number): ProcessStatus[] => {
    const masks = readMasks(process.pid);
    if (!isWrapper(process)) return handles(process, masks, signal) ? [process] : [];
    const hasTrap = masks.has("SigCgt", signal);
    // With a trap for EXIT, bash catches all fatal signals, only to run that trap before it dies.
    if (hasTrap && !masks.has("SigCgt", "SIGVTALRM")) return [process];
    const children = all.filter(({ parent, isAlive }) => isAlive && parent === process.pid);
    const found = depth < MAX_DEPTH ? children.flatMap((child) => search(child, depth + 1)) : [];
    return found.length === 0 && hasTrap ? [process] : found;
  };
  return search(own, 0);
}

/** The name of a process that runs a script is that of the script, so its program counts, too. */
function isWrapper({ pid, name }: ProcessStatus): boolean {
  const program = (readKernelLink(`/proc/${pid}/exe`) ?? "").replace(/ \(deleted\)$/, "");
  return WRAPPERS.test(name) || WRAPPERS.test(program.slice(program.lastIndexOf("/") + 1));
}

/** A blocked signal is read with signalfd or sigwait. During the latter, the kernel does not show it as blocked. */
function handles({ pid }: ProcessStatus, masks: Masks, signal: Deno.Signal): boolean {
  return masks.has("SigCgt", signal) || masks.has("SigBlk", signal) ||
    (readKernelFile(`/proc/${pid}/wchan`) ?? "").includes("sigtimedwait");
}

interface Masks {
  has(mask: "SigCgt" | "SigBlk", signal: Deno.Signal): boolean;
}

function readMasks(pid: number): Masks {
  const status = readKernelFile(`/proc/${pid}/status`) ?? "";
  return {
    has(mask, signal) {
      const digits = new RegExp(`^${mask}:\\s*([0-9a-f]+)$`, "m").exec(status)?.[1] ?? "0";
      const number = constants.signals[signal as keyof typeof constants.signals];
      return (BigInt(`0x${digits}`) >> BigInt(number - 1) & 1n) === 1n;
    },
  };
}
