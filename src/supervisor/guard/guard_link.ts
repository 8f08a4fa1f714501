import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { sleep } from "../../base/async/delay.ts";
import { EXIT_VIOLATION } from "../../base/exit_codes.ts";
import { monotonicNow } from "../../base/clock.ts";
import { decodeReport, encodeLine, type GuardOrder, type GuardReport } from "./guard_protocol.ts";
import type { GuardProcess } from "./guard_system.ts";
import { readLines } from "../../base/text/lines.ts";
import type { Workload } from "../workload/workload.ts";

// The last reports of a guard that has exited are already in the pipe.
const LAST_REPORTS_MS = 1000;

/** The reports of a guard about its command. */
export type CommandReport = Exclude<GuardReport, { kind: "ready" | "clock" }>;

/** The daemon's end of the pipes to one guard. */
export class GuardLink {
  readonly pid: number;
  readonly #process: GuardProcess;
  readonly #orders: WritableStreamDefaultWriter<Uint8Array<ArrayBuffer>>;
  readonly #now: () => number;
  readonly #clockRequests = new Map<number, () => void>();
  readonly #closed = new AbortController();
  readonly #gone = new AbortController();
  readonly #exited: Promise<void>;
  readonly #ready = Promise.withResolvers<Workload>();
  #clockRequestCount = 0;
  #lastLine = "";
  #offsetMs = -Infinity;
  #onReport: (report: CommandReport) => void = () => {};

  constructor(process: GuardProcess, options: { now?: () => number } = {}) {
    this.pid = process.pid;
    this.#process = process;
    this.#orders = process.stdin.getWriter();
    this.#now = options.now ?? (() => monotonicNow());
    this.#exited = this.#serve();
  }

  /** Aborts with the reason after the guard has died or sent an invalid report, and all reports were read. */
  get gone(): AbortSignal {
    return this.#gone.signal;
  }

  /** Resolves when the process has exited and the pipes are closed. */
  get exited(): Promise<void> {
    return this.#exited;
  }

  /** Whether a guard that is gone has exited because of a violated invariant. */
  hasViolated({ limitMs: timeoutMs }: { limitMs: number }): Promise<boolean> {
    return abandonAfter(() => this.#process.status, { act: "The exit of the guard", timeoutMs })
      .then(({ code }) => code === EXIT_VIOLATION, () => false);
  }

  /** Calls the listener with each report from now on. */
  listen(onReport: (report: CommandReport) => void): void {
    this.#onReport = onReport;
  }

  /** Never blocks: if the guard does not read, the order stays in the pipe. */
  send(order: GuardOrder): void {
    const line = encodeLine(order);
    // Of the two writes of a heartbeat, only one moves the deadline, and each order wakes the guard.
    if (order.kind === "deadline" && line === this.#lastLine) return;
    this.#lastLine = line;
    // A broken pipe means that the guard is dead, which `gone` reports.
    this.#orders.write(new TextEncoder().encode(line)).catch(() => {});
  }

  /** Waits until the guard is ready to run a command; returns the workload of that command. */
  async ready(options: { limitMs: number; signal: AbortSignal }): Promise<Workload> {
    return await this.#waitFor(this.#ready.promise, {
      act: "The start of the guard process",
      ...options,
    });
  }

  /** Requests the time of the guard's clock; rejects if the guard does not answer in time. */
  async requestClock(options: { limitMs: number; signal: AbortSignal }): Promise<void> {
    const id = this.#clockRequestCount++;
    const answered = Promise.withResolvers<void>();
    this.#clockRequests.set(id, answered.resolve);
    this.send({ kind: "clock", id });
    try {
      await this.#waitFor(answered.promise, { act: "The answer of the guard process", ...options });
    } finally {
      this.#clockRequests.delete(id);
    }
  }

  /** Converts a time to the guard's clock; the result may be early by the latency of an answer, never late. */
  toGuardTime(time: number): number | null {
    if (time === Infinity) return null;
    // The guard's clock starts at zero, so 0 is a deadline that has passed.
    return Number.isFinite(time) ? time + this.#offsetMs : 0;
  }

  /** Kills the guard, even if it is stopped (SIGSTOP). */
  kill(): void {
    try {
      this.#process.kill("SIGKILL");
    } catch {
      // It has already exited. The handle prevents signals to another process with the same pid.
      return;
    }
  }

  async #serve(): Promise<void> {
    const reading = this.#read();
    await Promise.race([reading, this.#process.status]);
    await Promise.race([
      reading,
      sleep(LAST_REPORTS_MS, this.#closed.signal),
    ]);
    this.#closed.abort();
    this.#gone.abort(await reading);
    this.kill();
    await this.#process.status;
    // Discards orders that were not written.
    await this.#orders.abort().catch(() => {});
  }

  /** Resolves with the reason why no more reports can arrive. */
  async #read(): Promise<Error> {
    const { signal } = this.#closed;
    // If another process holds the pipe open, the stream does not end when the guard exits.
    const output = this.#process.stdout.pipeThrough(new TransformStream(), { signal });
    try {
      for await (const line of readLines(output)) this.#handle(decodeReport(line));
    } catch (cause) {
      if (!signal.aborted) return new Error("The guard process sent an invalid report", { cause });
    }
    return new Error("The guard process ended");
  }

  #waitFor<T>(
    report: Promise<T>,
    { act, limitMs: timeoutMs, signal }: { act: string; limitMs: number; signal: AbortSignal },
  ): Promise<T> {
    return abandonAfter((signal) => abortable(abortable(report, signal), this.gone), {
      act,
      timeoutMs,
      signal,
    });
  }

  #handle(report: GuardReport): void {
    switch (report.kind) {
      case "ready":
        return this.#ready.resolve({ id: report.workloadId, cgroup: report.cgroup });
      case "clock":
        return this.#updateClock(report);
      default:
        return this.#onReport(report);
    }
  }

  #updateClock(report: Extract<GuardReport, { kind: "clock" }>): void {
    // The answer was sent before it arrived, so each offset is too small, and the largest is the most exact.
    this.#offsetMs = Math.max(this.#offsetMs, report.now - this.#now());
    this.#clockRequests.get(report.id)?.();
  }
}
