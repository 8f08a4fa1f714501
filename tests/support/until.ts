import { delay } from "../../src/base/async/delay.ts";
import { TEST_TIMEOUT_MS } from "./test_timeout.ts";

/** The time limit; the signal and the timeout both apply. */
export interface UntilOptions {
  /** By default `TEST_TIMEOUT_MS`. */
  limitMs?: number;
  /**
   * Pause between two attempts. By default a twentieth of the elapsed time, from 10 to 200 ms, so
   * that frequent attempts do not slow down a long operation.
   */
  intervalMs?: number;
  signal?: AbortSignal;
}

/**
 * Repeats a read until its value satisfies the condition, for facts without an event to wait for.
 * An error counts as "not yet"; the last one is the cause of a timeout.
 */
export function until<T, S extends T>(
  read: () => T | Promise<T>,
  predicate: (value: T) => value is S,
  options?: UntilOptions,
): Promise<S>;
export function until<T>(
  read: () => T | Promise<T>,
  predicate: (value: T) => boolean,
  options?: UntilOptions,
): Promise<T>;
export async function until<T>(
  read: () => T | Promise<T>,
  predicate: (value: T) => boolean,
  options: UntilOptions = {},
): Promise<T> {
  const { limitMs = TEST_TIMEOUT_MS, intervalMs, signal } = options;
  using limit = bounded(limitMs, signal);
  const startMs = performance.now();
  const pauseMs = () => Math.min(200, Math.max(10, (performance.now() - startMs) / 20));
  let last: { value: T } | { error: unknown } | undefined;
  while (!limit.signal.aborted) {
    last = await Promise.race([answer(read), limit.passed]) ?? last;
    if (last && "value" in last && predicate(last.value)) return last.value;
    await delay(intervalMs ?? pauseMs(), { signal: limit.signal }).catch(() => {});
  }
  signal?.throwIfAborted();
  throw inVain(limitMs, last);
}

async function answer<T>(read: () => T | Promise<T>): Promise<{ value: T } | { error: unknown }> {
  try {
    return { value: await read() };
  } catch (error) {
    return { error };
  }
}

function bounded(limitMs: number, signal: AbortSignal | undefined) {
  const limit = new AbortController();
  const passed = Promise.withResolvers<undefined>();
  const end = () => {
    limit.abort();
    passed.resolve(undefined);
  };
  const timer = setTimeout(end, limitMs);
  if (signal?.aborted) end();
  signal?.addEventListener("abort", end, { once: true });
  return {
    signal: limit.signal,
    passed: passed.promise,
    [Symbol.dispose]() {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
    },
  };
}

function inVain(limitMs: number, last: { value: unknown } | { error: unknown } | undefined): Error {
  if (!last) return new Error(`Waited ${limitMs} ms in vain: no answer at all`);
  if ("error" in last) {
    return new Error(`Waited ${limitMs} ms in vain: the last attempt failed`, {
      cause: last.error,
    });
  }
  return new Error(`Waited ${limitMs} ms in vain: the last answer was ${Deno.inspect(last.value)}`);
}
