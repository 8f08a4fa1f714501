import { isZkError } from "./errors.ts";

/**
 * Repeats an operation until it does not fail with ConnectionLoss. Use it only for operations that
 * may be executed twice. It ends with the session or the signal. There is no delay between
 * attempts, because each request waits for a connection.
 */
export async function retryOnConnectionLoss<T>(
  act: () => Promise<T>,
  options: { signal: AbortSignal },
): Promise<T> {
  while (true) {
    options.signal.throwIfAborted();
    try {
      return await act();
    } catch (error) {
      if (!isZkError(error, "ConnectionLoss")) throw error;
    }
  }
}
