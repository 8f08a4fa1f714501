interface Limit {
  ms: number;
  /** A clock that may stand still. Real time by default. */
  now?: () => number;
  /** An AbortError by default. */
  reason?: Error;
  signal?: AbortSignal;
}

/** A clock can stop just before the deadline. */
const RECHECK_MS = 100;

/** A signal that aborts with the reason after `ms`, or with the caller's signal, until it is disposed. */
export class TimeLimit implements Disposable {
  readonly #controller = new AbortController();
  readonly #source: AbortSignal | undefined;
  #timer: ReturnType<typeof setTimeout>;
  readonly signal: AbortSignal = this.#controller.signal;

  constructor({ ms, now, reason, signal }: Limit) {
    this.#source = signal;
    const deadline = (now?.() ?? 0) + ms;
    const expire = (): void => {
      const leftMs = now ? deadline - now() : 0;
      if (leftMs > 0) this.#timer = setTimeout(expire, Math.max(leftMs, RECHECK_MS));
      else this.#controller.abort(reason);
    };
    this.#timer = setTimeout(expire, ms);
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
