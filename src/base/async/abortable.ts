import { TimeLimit } from "./time_limit.ts";

/** Waits for the promise, but not longer than the signal: then rejects with the signal's reason. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  if (signal.aborted) {
    // Nobody waits for it any more, and an unhandled rejection would end the process.
    promise.catch(() => {});
    return Promise.reject(signal.reason);
  }
  return new Promise((resolve, reject) => {
    const onAbort = () => reject(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
  });
}

/** Passes on a content. Throws as soon as the signal aborts, even if the source hangs. */
export async function* untilAborted<T>(
  content: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T, void, void> {
  const pieces = content[Symbol.asyncIterator]();
  let isDone = false;
  try {
    while (true) {
      const next = await abortable(pieces.next(), signal);
      isDone = next.done === true;
      if (next.done) return;
      yield next.value;
    }
  } finally {
    // Not awaited: a source that hangs may not respond to this either.
    if (!isDone) pieces.return?.().catch(() => {});
  }
}

/** Waits until the signal aborts. */
export function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

/** Runs a step that must not hang: its signal aborts, and waiting ends, after `timeoutMs`. */
export async function abandonAfter<T>(
  step: (signal: AbortSignal) => T | Promise<T>,
  options: { act: string; timeoutMs: number; now?: () => number; signal?: AbortSignal },
): Promise<T> {
  const { act, timeoutMs, now, signal } = options;
  const reason = new DOMException(`${act} took longer than ${timeoutMs} ms`, "TimeoutError");
  using limit = new TimeLimit({ ms: timeoutMs, now, reason, signal });
  return await abortable(Promise.resolve(step(limit.signal)), limit.signal);
}

/** True for the errors of `abandonAfter()` and `AbortSignal.timeout()`. */
export function isTimeoutError(error: unknown): error is DOMException & { name: "TimeoutError" } {
  return error instanceof DOMException && error.name === "TimeoutError";
}
