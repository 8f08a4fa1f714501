import { EXIT_FAILED } from "../base/exit_codes.ts";
import { inParallel } from "../base/async/in_parallel.ts";
import { OperationError } from "./errors.ts";
import type { Host } from "./host.ts";
import { type HostFailure, runShell, type SshSettings } from "./ssh.ts";
import { listed } from "../base/text/phrases.ts";

/** Where an operation reports to the operator. */
export interface Output {
  print(line: string): void;
  printError(line: string): void;
  /** Shows a line on a terminal until the next output. An empty text removes it. */
  progress(text: string): void;
  /** Whether to omit the starts, stops and tables of hosts that have succeeded. */
  readonly isBrief?: boolean;
}

/** The work on one host. Lines that it prints get the name of the host as a prefix. */
export type HostTask = (
  host: Host,
  output: Pick<Output, "print" | "printError">,
) => Promise<HostFailure | undefined>;

/** A shell command for a host. */
export interface HostCommand {
  readonly host: Host;
  readonly command: string;
  /** A command that runs before all others, and only once. */
  readonly precondition?: string;
  readonly stopsMaster?: true;
}

type CallOptions = { ssh: SshSettings; output: Output; signal: AbortSignal };

interface Call {
  readonly host: Host;
  /** Output that waits until the hosts before this one are done. */
  readonly pending: (() => void)[];
  state: "not begun" | "running" | "done";
  failure?: HostFailure;
}

/** What the scripts of all versions print when nothing is unusual. */
const ROUTINE = /^(Starting|Stopping) \w+ daemon |^\[INFO\] /;

/** The calls of hosts in one operation, and the first failure of each host. */
export class HostCalls {
  readonly #ssh: SshSettings;
  readonly #output: Output;
  readonly #signal: AbortSignal;
  readonly #results = new Map<string, { host: Host; failure?: HostFailure }>();
  readonly #unreachable = new Set<string>();
  #exitCode = 0;

  constructor({ ssh, output, signal }: CallOptions) {
    this.#ssh = ssh;
    this.#output = output;
    this.#signal = signal;
  }

  /** That of the first failure, or 0. */
  get exitCode(): number {
    return this.#exitCode;
  }

  failureOf(host: Host): HostFailure | undefined {
    return this.#results.get(host.key)?.failure;
  }

  /** Runs the commands of each host in their order and in one call, also after one has failed. */
  async run(commands: readonly HostCommand[]): Promise<void> {
    const byHost = Map.groupBy(commands, ({ host }) => host.key);
    const hosts = [...byHost.values()].map(([first]) => first!.host);
    await this.forEach(hosts, async (host, output) => {
      const own = byHost.get(host.key)!;
      const { timeoutMs, masterStopMs = timeoutMs } = this.#ssh;
      const { failure } = await runShell(host, scriptOf(own), {
        ssh: own.some(({ stopsMaster }) => stopsMaster)
          ? { ...this.#ssh, timeoutMs: masterStopMs }
          : this.#ssh,
        onLine: (line, stream) => {
          if (stream !== "output") output.printError(line);
          else if (!this.#output.isBrief || !ROUTINE.test(line)) output.print(line);
        },
        signal: this.#signal,
      });
      return failure;
    });
  }

  /**
   * Runs a task for each host in parallel, and prints their output unmixed and in the order of the hosts. Hosts that
   * were unreachable are skipped, because they would take the connect timeout again.
   */
  async forEach(hosts: readonly Host[], task: HostTask): Promise<void> {
    const calls = hosts.filter(({ key }) => !this.#unreachable.has(key))
      .map((host): Call => ({ host, pending: [], state: "not begun" }));
    let reported = 0;
    const report = () => {
      while (calls[reported]?.state === "done") this.#finish(calls[reported++]!);
      calls[reported]?.pending.splice(0).forEach((print) => print());
      this.#output.progress(progressText(calls));
    };
    try {
      await inParallel(calls, this.#ssh.parallel, async (call) => {
        this.#signal.throwIfAborted();
        call.state = "running";
        report();
        call.failure = await task(call.host, this.#outputOf(call, report)).catch(asFailure);
        call.state = "done";
        report();
      });
    } finally {
      for (const call of calls.slice(reported)) this.#finish(call);
      this.#output.progress("");
    }
  }

  /** Adds a host to the summary. Only its first failure counts. */
  record(host: Host, failure?: HostFailure): void {
    const known = this.#results.get(host.key);
    this.#results.set(host.key, { host: known?.host ?? host, failure: known?.failure ?? failure });
    if (failure?.isUnreachable) this.#unreachable.add(host.key);
    this.#exitCode ||= failure?.exitCode ?? 0;
  }

  /** Prints the table of hosts and results, unless only the local host was called and succeeded. */
  printSummary(describe = (_host: Host, failure?: HostFailure) => failure?.reason ?? "ok"): void {
    if (this.#output.isBrief && this.#exitCode === 0) return;
    const results = [...this.#results.values()];
    if (results.every(({ host, failure }) => host.isLocal && failure === undefined)) return;
    const rows = results.map(({ host, failure }) => [host.name, describe(host, failure)] as const);
    const width = rows.reduce((width, [name]) => Math.max(width, name.length), "HOST".length);
    for (const [name, result] of [["HOST", "RESULT"] as const, ...rows]) {
      this.#output[this.#exitCode === 0 ? "print" : "printError"](
        `${name.padEnd(width)}  ${result}`,
      );
    }
  }

  #outputOf({ host, pending }: Call, report: () => void): Pick<Output, "print" | "printError"> {
    const queue = (method: "print" | "printError") => (line: string) => {
      pending.push(() => this.#output[method](host.isLocal ? line : `${host.name}: ${line}`));
      report();
    };
    return { print: queue("print"), printError: queue("printError") };
  }

  #finish({ host, pending, state, failure }: Call): void {
    pending.splice(0).forEach((print) => print());
    const unfinished = {
      exitCode: EXIT_FAILED,
      reason: state === "running" ? "interrupted" : state,
    };
    this.record(host, state === "done" ? failure : unfinished);
  }
}

/** A line about a host, without its name. */
export interface HostNote {
  readonly host: Host;
  readonly text: string;
}

/** Each text once, after the names of all hosts that have it. */
export function mergeNotes(notes: readonly HostNote[]): string[] {
  return [...Map.groupBy(notes, ({ text }) => text)].map(([text, same]) =>
    `${[...new Set(same.map(({ host }) => host.name))].join(", ")}: ${text}`
  );
}

/** Runs one command, and prints its output. */
export async function callHost(
  command: HostCommand,
  options: CallOptions,
): Promise<HostFailure | undefined> {
  const calls = new HostCalls(options);
  await calls.run([command]);
  return calls.failureOf(command.host);
}

/** The script exits with the code of the first command that failed. */
function scriptOf(commands: readonly HostCommand[]): string {
  const preconditions = new Set(commands.flatMap(({ precondition }) => precondition ?? []));
  const steps = commands.map(({ command }) => `{ ${command}; } || first=\${first:-$?}`);
  return [...preconditions, "first=", ...steps, "exit ${first:-0}"].join("; ");
}

function asFailure(error: unknown): HostFailure {
  if (!(error instanceof OperationError)) throw error;
  return { exitCode: error.exitCode, reason: error.message };
}

function progressText(calls: readonly Call[]): string {
  const { running = [], done = [] } = Object.groupBy(calls, ({ state }) => state);
  if (running.length === 0 || calls.every(({ host }) => host.isLocal)) return "";
  const names = listed(running.map(({ host }) => host.name));
  return `${done.length} of ${calls.length} hosts done; waiting for ${names}`;
}
