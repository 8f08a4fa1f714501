import { TEST_TIMEOUT_MS } from "../test_timeout.ts";

/** A queue of received items that tests can wait for in order. */
export class ReceiveQueue<T> {
  readonly #name: string;
  readonly #items: T[] = [];
  readonly #waiting: ((item: T) => void)[] = [];
  #count = 0;

  constructor(name: string) {
    this.#name = name;
  }

  /** Number of all received items. */
  get count(): number {
    return this.#count;
  }

  /** Number of received items that were not taken. */
  get left(): number {
    return this.#items.length;
  }

  push(item: T): void {
    this.#count++;
    const waiting = this.#waiting.shift();
    if (waiting === undefined) this.#items.push(item);
    else waiting(item);
  }

  /** Returns the next item; rejects if none arrives in time. */
  next(): Promise<T> {
    if (this.#items.length > 0) return Promise.resolve(this.#items.shift()!);
    return new Promise((resolve, reject) => {
      const give = (item: T) => {
        clearTimeout(timer);
        resolve(item);
      };
      const timer = setTimeout(() => {
        this.#waiting.splice(this.#waiting.indexOf(give), 1);
        reject(new Error(`No ${this.#name} came within ${TEST_TIMEOUT_MS} ms`));
      }, TEST_TIMEOUT_MS);
      this.#waiting.push(give);
    });
  }
}
