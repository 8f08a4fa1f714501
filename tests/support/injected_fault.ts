import { requirePrograms } from "./programs.ts";
import { until } from "./until.ts";

/** How strace manipulates system calls. */
export interface InjectedFault {
  /** The system call, such as `fsync`. */
  call: string;
  /** For example `error=EIO`. */
  effect: string;
  /** Only calls for this file. */
  path?: string;
}

/** Whether this user may trace processes; the names of tests that need this say so. */
export const canTrace = mayTrace();

/** Command prefix that lets some system calls of a process fail. */
export function traced(fault: InjectedFault): string[] {
  requirePrograms(["strace"]);
  return ["strace", "--seccomp-bpf", ...injection(fault)];
}

/**
 * Command prefix that stops a process in some system calls until `release`. It uses no seccomp
 * filter, which would remain and let the calls fail after the tracing ends.
 */
export function held(fault: Omit<InjectedFault, "effect">): string[] {
  requirePrograms(["strace"]);
  return ["strace", ...injection({ ...fault, effect: "delay_enter=3600s" })];
}

/** Continues a stopped process without tracing; does nothing if it is not stopped. */
export async function release(pid: number): Promise<void> {
  const tracer = await tracerOf(pid);
  if (tracer === 0) return;
  Deno.kill(tracer, "SIGKILL");
  await until(() => tracerOf(pid), (left) => left === 0);
}

async function tracerOf(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`).catch(() => "");
  return Number(/^TracerPid:\s*(\d+)$/m.exec(status)?.[1] ?? 0);
}

function injection({ call, effect, path }: InjectedFault): string[] {
  const only = path === undefined ? [] : ["-P", path];
  const quiet = ["-D", "-f", "-qqq", "-o", "/dev/null", "-e", `trace=${call}`];
  return [...quiet, ...only, "-e", `inject=${call}:${effect}`, "--"];
}

function mayTrace(): boolean {
  const args = ["-o", "/dev/null", "true"];
  try {
    return new Deno.Command("strace", { args, stderr: "null" }).outputSync().success;
  } catch {
    return false;
  }
}
