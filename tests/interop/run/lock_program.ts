import { fileURLToPath } from "node:url";
import { SOURCE_PROGRAM } from "../../support/daemons/program.ts";
import { childrenWithArgument } from "../../support/process_tree.ts";
import { TestProcess } from "../../support/process.ts";
import { compileJava, curatorClassPath } from "../java_program.ts";
import { PYTHON, requireKazoo } from "../kazoo.ts";

/** The processes that can be killed: the program, `masterd run`, and the shell that kills the program if that dies. */
export type Victim = "program" | "run" | "killer";

export interface LockProgramOptions {
  /** The program without its arguments. */
  command: readonly string[];
  quorum: string;
  /** The path of the lock in ZooKeeper. */
  path: string;
  sessionTimeoutMs: number;
  /** The holder locks this file, so that a second one notices it. */
  file: string;
}

/** A built binary can be tested instead of the sources. */
const binary = Deno.env.get("MASTERD_BIN");
const masterd = binary === undefined ? SOURCE_PROGRAM : [binary];

/** A program that waits for a lock and then holds it, under `masterd run`; see kazoo_lock.py. */
export class LockProgram implements AsyncDisposable {
  readonly #run: TestProcess;
  readonly #pids: Readonly<Record<Victim, number>>;
  /** The ID of its session at the start. */
  readonly firstSession: string;

  /** Starts the program, and waits until it has a session. */
  static async start(options: LockProgramOptions): Promise<LockProgram> {
    const { command, quorum, path, sessionTimeoutMs, file } = options;
    const [program, ...args] = [
      ...[...masterd, "run", "--zookeeper", quorum, "--", ...command],
      ...["{zookeeper}", path, String(sessionTimeoutMs), file],
    ];
    const run = TestProcess.start(program!, { args });
    try {
      const { text } = await run.waitForLine((line) => line.startsWith("waits "));
      const [, pid, session] = text.split(" ");
      const [killer] = childrenWithArgument(run.pid, "masterd-killer");
      return new LockProgram(run, {
        pids: { program: Number(pid), run: run.pid, killer: killer! },
        session: session!,
      });
    } catch (error) {
      await run.kill();
      throw error;
    }
  }

  private constructor(
    run: TestProcess,
    { pids, session }: { pids: Record<Victim, number>; session: string },
  ) {
    this.#run = run;
    this.#pids = pids;
    this.firstSession = session;
  }

  /** The output of the program and of masterd. */
  get text(): string {
    return this.#run.text;
  }

  get hasLock(): boolean {
    return this.#run.lines.some(({ text }) => isResult(text));
  }

  /** Waits until the program has the lock; returns the time, as of `performance.now()`. */
  async holds(): Promise<number> {
    const { text, atMs } = await this.#run.waitForLine(isResult);
    if (text === "overlap") throw new Error("Two programs hold the lock");
    return atMs;
  }

  /** Waits until a server responds to the program; returns the ID of its session. */
  async session(): Promise<string> {
    const from = this.#run.lines.length;
    await this.#run.writeLine("");
    const { text } = await this.#run.waitForLine((line) => line.startsWith("session "), { from });
    return text.split(" ")[1]!;
  }

  signal(victim: Victim, signal: Deno.Signal): void {
    Deno.kill(this.#pids[victim], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#run.kill();
  }
}

function isResult(line: string): boolean {
  return line === "holds" || line === "overlap";
}

/** The command for Kazoo's lock. */
export function kazooLock(): readonly string[] {
  requireKazoo();
  return [PYTHON, fileHere("kazoo_lock.py")];
}

/** The command for Curator's lock, compiled into the directory. */
export function curatorLock(directory: string): Promise<readonly string[]> {
  return compileJava(fileHere("CuratorLock.java"), { classPath: curatorClassPath(), directory });
}

function fileHere(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}
