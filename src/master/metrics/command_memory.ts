import { delay, untilTickMs } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import { listProcesses } from "../../os/processes.ts";
import { libc, readKernelFile } from "../../os/libc.ts";

const INTERVAL_MS = 5000;

/** Measures the resident memory of the leader's command while it runs. */
export class CommandMemory {
  readonly #read: (processGroup: number) => number | undefined;
  #last: { pid: number; bytes: number | undefined } | undefined;

  constructor(read = readGroupMemory) {
    this.#read = read;
  }

  /** The last measurement of the running command; undefined if there is none yet. */
  of(state: CommandState | undefined): number | undefined {
    return state?.kind === "running" && state.pid === this.#last?.pid
      ? this.#last.bytes
      : undefined;
  }

  /** Measures at intervals while a command runs, until the signal aborts. */
  async follow(
    command: LatestValue<CommandState>,
    signal: AbortSignal,
    intervalMs = INTERVAL_MS,
  ): Promise<void> {
    while (!signal.aborted) {
      const state = await command.until(({ kind }) => kind === "running", { signal });
      if (state.kind !== "running") continue;
      const { pid } = state;
      this.#last = { pid, bytes: this.#read(pid) };
      await delay(untilTickMs(intervalMs), { signal });
    }
  }
}

/**
 * The resident memory of all processes of a group, in bytes; memory that they share counts for each of
 * them. Undefined if it cannot be read.
 */
export function readGroupMemory(processGroup: number): number | undefined {
  try {
    // This blocks the daemon, so it reads no files of other processes.
    const members = listProcesses().filter((pid) => libc().getpgid(pid) === processGroup);
    return members.length > 0
      ? members.reduce((sum, pid) => sum + residentBytes(pid), 0)
      : undefined;
  } catch {
    return undefined;
  }
}

function residentBytes(pid: number): number {
  const status = readKernelFile(`/proc/${pid}/status`) ?? "";
  return 1024 * Number(/^VmRSS:\s*(\d+)/m.exec(status)?.[1] ?? 0);
}
