/** One line written by a recorder. */
export interface Entry {
  /** CLOCK_MONOTONIC in milliseconds, which all processes of the machine share. */
  atMs: number;
  epoch: bigint;
  pid: number;
  event: "start" | "stray" | "beat" | "term" | "exit";
}

/** One process of a leader's command, from its first to its last log line. */
export interface CommandProcess {
  epoch: bigint;
  pid: number;
  /** It left the process group of its command on purpose. */
  isStray: boolean;
  /** The log contains its start. */
  isNew: boolean;
  firstMs: number;
  lastMs: number;
  /** When it received SIGTERM. */
  termMs?: number;
}

/** The leadership of one epoch, as seen from its commands. */
export interface ObservedLeadership {
  epoch: bigint;
  firstMs: number;
  lastMs: number;
  /** How often its command was started since the log was reset. */
  starts: number;
}

export interface Overlap {
  first: CommandProcess;
  second: CommandProcess;
  lengthMs: number;
}

const EVENTS: readonly string[] = ["start", "stray", "beat", "term", "exit"];

/** Parses the text of a recorder; throws on an invalid line, which could hide a process. */
export function parseEntries(text: string): Entry[] {
  return text.split("\n").filter((line) => line !== "").map(parseLine);
}

function parseLine(line: string): Entry {
  const [at, epoch, pid, event, ...rest] = line.split(" ");
  if (rest.length > 0 || !event || !EVENTS.includes(event) || !/^\d+$/.test(epoch!)) {
    throw new Error(`Cannot read the recorder's line "${line}"`);
  }
  return {
    atMs: Number(at),
    epoch: BigInt(epoch!),
    pid: Number(pid),
    event: event as Entry["event"],
  };
}

/** Groups log lines by process and finds commands that ran at the same time. */
export class CommandLog {
  readonly #processes = new Map<string, CommandProcess>();

  add(entries: readonly Entry[]): void {
    for (const { atMs, epoch, pid, event } of entries) {
      const key = `${epoch} ${pid}`;
      const process = this.#processes.get(key) ??
        { epoch, pid, isStray: event === "stray", isNew: false, firstMs: atMs, lastMs: atMs };
      process.isNew ||= event === "start";
      process.lastMs = Math.max(process.lastMs, atMs);
      if (event === "term") process.termMs ??= atMs;
      this.#processes.set(key, process);
    }
  }

  get processes(): readonly CommandProcess[] {
    return [...this.#processes.values()].sort((a, b) => a.firstMs - b.firstMs);
  }

  /** Sorted by their first log line. */
  get leaderships(): readonly ObservedLeadership[] {
    const leaderships = new Map<bigint, ObservedLeadership>();
    for (const { epoch, firstMs, lastMs, isNew } of this.processes) {
      const leadership = leaderships.get(epoch) ?? { epoch, firstMs, lastMs, starts: 0 };
      leadership.lastMs = Math.max(leadership.lastMs, lastMs);
      if (isNew) leadership.starts++;
      leaderships.set(epoch, leadership);
    }
    return [...leaderships.values()];
  }

  /**
   * Every pair of processes that ran at the same time although this is not allowed: those of two
   * epochs, and two commands of one epoch. Activity between two log lines is not seen.
   */
  get overlaps(): readonly Overlap[] {
    const found: Overlap[] = [];
    const { processes } = this;
    for (const [index, second] of processes.entries()) {
      for (const first of processes.slice(0, index)) {
        const lengthMs = Math.min(first.lastMs, second.lastMs) - second.firstMs;
        if (lengthMs >= 0 && areRivals(first, second)) found.push({ first, second, lengthMs });
      }
    }
    return found;
  }

  /** The time without a running command between consecutive leaderships. */
  get gapsMs(): readonly number[] {
    const { leaderships } = this;
    return leaderships.slice(1).map((leadership, index) =>
      leadership.firstMs - leaderships[index]!.lastMs
    );
  }
}

function areRivals(first: CommandProcess, second: CommandProcess): boolean {
  if (first.epoch !== second.epoch) return true;
  return !first.isStray && !second.isStray;
}
