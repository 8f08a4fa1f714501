/** Runs a service until it is disposed. Disposal fails if the service failed for another reason. */
export function runInBackground(
  service: (signal: AbortSignal) => Promise<unknown>,
): AsyncDisposable {
  const stop = new AbortController();
  const running = service(stop.signal).catch((error) => {
    if (error !== stop.signal.reason) throw error;
  });
  return {
    async [Symbol.asyncDispose]() {
      stop.abort();
      await running;
    },
  };
}
