interface Limit {
  ms: number;
  /** An AbortError by default. */
  reason?: Error;
  signal?: AbortSignal;
}

/** A signal that aborts with the reason after `ms`, or with the caller's signal, until it is disposed. */
export class TimeLimit implements Disposable {
  readonly #controller = new AbortController();
  readonly #source: AbortSignal | undefined;
  readonly #timer: ReturnType<typeof setTimeout>;
  readonly signal: AbortSignal = this.#controller.signal;

  constructor({ ms, reason, signal }: Limit) {
    this.#source = signal;
    this.#timer = setTimeout(() => this.#controller.abort(reason), ms);
    if (signal?.aborted) this.#onAbort();
    else signal?.addEventListener("abort", this.#onAbort);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#source?.removeEventListener("abort", this.#onAbort);
  }

  readonly #onAbort = (): void => this.#controller.abort(this.#source?.reason);
}

/** Unlike `abandonAfter()`, waits for `act` to end, so that its result is never lost. It must react to its signal. */
export async function abortAfter<T>(
  limit: Limit,
  act: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  using timeLimit = new TimeLimit(limit);
  return await act(timeLimit.signal);
}
