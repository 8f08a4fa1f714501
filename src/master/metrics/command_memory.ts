import { delay } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import type { CommandState } from "../../supervisor/command_state.ts";

const INTERVAL_MS = 5000;
const LIMIT_MS = 2000;

/** Measures the resident memory of the leader's command while it runs. */
export class CommandMemory {
  readonly #read: (processGroup: number) => Promise<number | undefined>;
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
      this.#last = { pid, bytes: await this.#read(pid) };
      await delay(intervalMs, { signal });
    }
  }
}

/**
 * The resident memory of all processes of a group, in bytes; memory that they share counts for each of
 * them. Undefined if it cannot be read.
 */
export async function readGroupMemory(processGroup: number): Promise<number | undefined> {
  // Deno reads files below /proc only with all permissions.
  const command = new Deno.Command("sh", {
    args: ["-c", "getconf PAGESIZE; cat /proc/[0-9]*/stat"],
    stdin: "null",
    stderr: "null",
    signal: AbortSignal.timeout(LIMIT_MS),
  });
  try {
    const { stdout } = await command.output();
    return sumOfGroup(new TextDecoder().decode(stdout), processGroup);
  } catch {
    return undefined;
  }
}

/** Adds up the pages of a group: `text` has the size of a page, then /proc/PID/stat of all processes. */
export function sumOfGroup(text: string, processGroup: number): number | undefined {
  const [pageSize, ...processes] = text.split("\n");
  const pages = processes.flatMap((stat) => {
    // The program name, in parentheses, may contain any characters.
    const [, , group, ...rest] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return Number(group) === processGroup ? [Number(rest[18])] : [];
  });
  const bytes = pages.reduce((sum, count) => sum + count, 0) * Number(pageSize);
  return pages.length > 0 && Number.isSafeInteger(bytes) ? bytes : undefined;
}
