import { delay } from "../../../src/base/async/delay.ts";
import { type PersistentAnswer, PersistentConnection } from "./persistent_connection.ts";

export interface PollingClientOptions {
  port: number;
  path: string;
  /** Whether all requests share one connection, or each has its own. */
  isKept: boolean;
}

/** A response, and the start and end of its request by performance.now(). */
export interface TimedAnswer extends PersistentAnswer {
  beganAt: number;
  endedAt: number;
}

const PAUSE_MS = 5;

/** Sends requests one after another, and records the responses. */
export class PollingClient implements AsyncDisposable {
  /** In order; requests without a response are only counted. */
  readonly answers: TimedAnswer[] = [];
  unanswered = 0;
  readonly #options: PollingClientOptions;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  #connection: PersistentConnection | undefined;

  constructor(options: PollingClientOptions) {
    this.#options = options;
    this.#running = this.#run(this.#stop.signal);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    this.#hangUp();
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const beganAt = performance.now();
        const answer = await this.#ask();
        this.answers.push({ ...answer, beganAt, endedAt: performance.now() });
      } catch {
        this.unanswered++;
        this.#hangUp();
      }
      await delay(PAUSE_MS, { signal }).catch(() => {});
    }
  }

  async #ask(): Promise<PersistentAnswer> {
    const { port, path, isKept } = this.#options;
    this.#connection ??= await PersistentConnection.open(port);
    const answer = await this.#connection.get(path);
    if (!isKept) this.#hangUp();
    return answer;
  }

  #hangUp(): void {
    this.#connection?.[Symbol.dispose]();
    this.#connection = undefined;
  }
}
