import { abortable } from "../../../base/async/abortable.ts";
import { Semaphore } from "../../../base/async/semaphore.ts";
import { StorageError } from "../errors.ts";
import { FileError, toStorageError } from "./file_error.ts";

/** Maximum number of concurrent file system calls, including those of cancelled operations. */
const MAX_CALLS = 32;

/** Runs the operations of a storage. A file system that does not respond blocks no caller. */
export class FileOperations {
  readonly #timeoutMs: number;
  readonly #semaphore = new Semaphore(MAX_CALLS);
  readonly #running = new Set<Promise<void>>();

  constructor(options: { timeoutMs: number }) {
    this.#timeoutMs = options.timeoutMs;
  }

  /**
   * Returns the result of an operation, which is cancelled when the signal aborts or a call takes too long.
   * A cancelled operation cleans up in the background.
   * @throws {StorageError} | the reason of the signal
   */
  async run<T>(
    act: string,
    { signal }: { signal: AbortSignal },
    work: (operation: FileOperation) => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    const operation = this.#newOperation(act);
    const cancel = () => operation.cancel(signal.reason);
    signal.addEventListener("abort", cancel, { once: true });
    try {
      return await abortable(this.#track(work(operation)), operation.cancelled);
    } catch (error) {
      throw toStorageError(act, error);
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  /** Starts an operation in the background and ignores its failure. */
  start(act: string, work: (operation: FileOperation) => Promise<void>): void {
    this.#track(work(this.#newOperation(act))).catch(() => {});
  }

  /** Resolves when no operation is running. */
  async idle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  #newOperation(act: string): FileOperation {
    return new FileOperation({ act, timeoutMs: this.#timeoutMs, semaphore: this.#semaphore });
  }

  #track<T>(work: Promise<T>): Promise<T> {
    // The caller gets the result.
    const ended = work.then(() => {}, () => {}).finally(() => this.#running.delete(ended));
    this.#running.add(ended);
    return work;
  }
}

interface OperationOptions {
  /** Description for error messages, such as `write state/x`. */
  act: string;
  /** Timeout of each call, including its wait for the semaphore. */
  timeoutMs: number;
  semaphore: Semaphore;
}

/**
 * One operation: a sequence of file system calls. A running call cannot be cancelled, so the operation is
 * cancelled instead, by the caller or after a timeout. It notices that when the current call has ended,
 * and then knows which effects it must undo.
 */
export class FileOperation {
  readonly #options: OperationOptions;
  readonly #cancellation = new AbortController();
  #isDone = false;

  constructor(options: OperationOptions) {
    this.#options = options;
  }

  /** Aborts with the reason when the operation is cancelled. */
  get cancelled(): AbortSignal {
    return this.#cancellation.signal;
  }

  cancel(reason: unknown): void {
    if (!this.#isDone) this.#cancellation.abort(reason);
  }

  /** Marks the operation as successful: it can no longer be cancelled. Throws if it already was. */
  done(): void {
    this.cancelled.throwIfAborted();
    this.#isDone = true;
  }

  /** @throws {FileError} | the reason, if the operation was cancelled before the call */
  call<T>(call: () => Promise<T>): Promise<T> {
    return this.#bounded(call, this.cancelled);
  }

  /**
   * Runs a call that cleans up, even if the operation was cancelled.
   * @throws {FileError}
   */
  cleanUp<T>(call: () => Promise<T>): Promise<T> {
    return this.#bounded(call);
  }

  async #bounded<T>(call: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const timer = setTimeout(() => this.cancel(this.#timeoutError()), this.#options.timeoutMs);
    try {
      using _ = await this.#options.semaphore.take(signal);
      return await withFileErrors(call);
    } finally {
      clearTimeout(timer);
    }
  }

  #timeoutError(): StorageError {
    const { act, timeoutMs } = this.#options;
    return new StorageError("timeout", `Cannot ${act}: no progress for ${timeoutMs} ms`);
  }
}

async function withFileErrors<T>(call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw new FileError(error);
  }
}
