import { delay } from "../../../../src/base/async/delay.ts";
import { ZooKeeperServer } from "../../../support/zookeeper_server.ts";
import { type RandomSource, randomSource } from "../../../support/random_source.ts";
import { RunReport } from "./run_report.ts";
import { Reader } from "./reader.ts";
import { ShortSessions } from "./short_sessions.ts";
import { Writer } from "./writer.ts";

const WRITER_COUNT = 4;
const MAX_LOAD_MS = 300;
const MAX_START_MS = 400;
// A small number, so that the server is often killed during a snapshot.
const SNAPSHOT_TRANSACTIONS = 500;

// Waits have their own timeouts.
const { signal } = new AbortController();

export interface DurabilityOptions {
  readonly seed: number;
  /** The masterd binary to kill; by default a test program. */
  readonly binary?: string;
}

/** Repeatedly kills a server under load, and then checks its data. */
export class DurabilityRun implements AsyncDisposable {
  readonly report: RunReport;
  readonly #server: ZooKeeperServer;
  readonly #random: RandomSource;
  readonly #writers: readonly Writer[];
  readonly #reader: Reader;
  readonly #shortSessions: ShortSessions;

  static async start({ seed, binary }: DurabilityOptions): Promise<DurabilityRun> {
    const server = await ZooKeeperServer.start({
      kind: "embedded",
      binary,
      maxSessionTimeoutMs: 60_000,
      settings: { snapCount: SNAPSHOT_TRANSACTIONS },
    });
    const options = { random: randomSource(seed), report: new RunReport() };
    const writers: Writer[] = [];
    for (let index = 0; index < WRITER_COUNT; index++) {
      writers.push(await Writer.create(server.port, `/writer-${index}`, options));
    }
    return new DurabilityRun(server, writers, options);
  }

  private constructor(
    server: ZooKeeperServer,
    writers: readonly Writer[],
    options: { random: RandomSource; report: RunReport },
  ) {
    this.#server = server;
    this.#writers = writers;
    this.#random = options.random;
    this.report = options.report;
    this.#reader = new Reader(writers.flatMap(({ nodes }) => nodes), options);
    this.#shortSessions = new ShortSessions(options);
  }

  /** One kill -9 under load; in one of five rounds, another one while the server restarts. */
  async round(): Promise<void> {
    const { port } = this.#server;
    const load = Promise.all([
      ...this.#writers.map((writer) => writer.write(port)),
      this.#reader.read(port),
      this.#shortSessions.visit(port),
    ]);
    await delay(this.#random.below(MAX_LOAD_MS), { signal });
    await this.#server.kill();
    await load;
    if (this.#random.below(5) === 0) await this.#killAtStart();
    await this.#server.restart();
    for (const writer of this.#writers) await writer.verify(port);
    await this.#reader.verify(port);
    await this.#shortSessions.verify(port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server[Symbol.asyncDispose]();
  }

  async #killAtStart(): Promise<void> {
    // The start fails if the server is killed before it is ready.
    const starting = this.#server.restart().catch(() => {});
    await delay(this.#random.below(MAX_START_MS), { signal });
    await this.#server.kill();
    await starting;
  }
}
