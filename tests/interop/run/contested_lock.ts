import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { until } from "../../support/until.ts";
import { LockProgram, type LockProgramOptions, type Victim } from "./lock_program.ts";

/** A lock with one program that holds it, and one that waits for it. */
export class ContestedLock implements AsyncDisposable {
  readonly #options: LockProgramOptions;
  readonly #zk: ZooKeeper;
  readonly #programs: LockProgram[] = [];
  #holder: LockProgram;
  #waiting: Promise<LockProgram>;

  static async create(options: LockProgramOptions, zk: ZooKeeper): Promise<ContestedLock> {
    const holder = await LockProgram.start(options);
    await holder.holds();
    return new ContestedLock(holder, { options, zk });
  }

  private constructor(
    holder: LockProgram,
    { options, zk }: { options: LockProgramOptions; zk: ZooKeeper },
  ) {
    this.#options = options;
    this.#zk = zk;
    this.#holder = holder;
    this.#programs.push(holder);
    this.#waiting = this.#startNext();
  }

  /** The program that has the lock. */
  get holder(): LockProgram {
    return this.#holder;
  }

  /** Kills the holder, and returns how long it took until the next program had the lock. */
  async killHolder(victims: readonly Victim[]): Promise<number> {
    const next = await this.#waiting;
    const startMs = performance.now();
    for (const victim of victims) this.#holder.signal(victim, "SIGKILL");
    const tookMs = await next.holds() - startMs;
    this.#holder = next;
    await this.#assertSession(next);
    this.#waiting = this.#startNext();
    return tookMs;
  }

  /** Asserts that both programs still have their sessions, and the same one has the lock. */
  async assertUnchanged(): Promise<void> {
    const waiting = await this.#waiting;
    for (const program of [this.#holder, waiting]) await this.#assertSession(program);
    assert.equal(waiting.hasLock, false, waiting.text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#waiting.catch(() => {});
    for (const program of this.#programs) await program[Symbol.asyncDispose]();
  }

  async #assertSession(program: LockProgram): Promise<void> {
    assert.equal(await program.session(), program.firstSession, program.text);
  }

  /** Starts another program. It is ready while the tests use other locks. */
  #startNext(): Promise<LockProgram> {
    const starting = (async () => {
      const program = await LockProgram.start(this.#options);
      this.#programs.push(program);
      const read = () => this.#zk.getChildren(this.#options.path);
      await until(read, ({ children }) => children.length === 2);
      return program;
    })();
    // Whoever awaits it gets the error.
    starting.catch(() => {});
    return starting;
  }
}
