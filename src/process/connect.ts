import { lookup } from "node:dns";
import { abortable } from "../async/abortable.ts";
import { AnySignal } from "../async/any_signal.ts";
import { connectTcp } from "../security/tls/socket.ts";

/**
 * Connects to the first address of a host name that accepts. `Deno.connect` tries only one address, for
 * example ::1 for `localhost`, while a service may listen on 127.0.0.1.
 */
export async function connect(
  { hostname, port }: { hostname: string; port: number },
  options: { signal: AbortSignal },
): Promise<Deno.TcpConn> {
  const { signal } = options;
  const addresses = await abortable(resolve(hostname), signal);
  const done = new AbortController();
  using either = new AnySignal([signal, done.signal]);
  const attempts = addresses.map((hostname) =>
    connectTcp({ hostname, port, signal: either.signal })
  );
  const first = await Promise.any(attempts).catch((error: AggregateError) => error);
  done.abort();
  const settled = await Promise.allSettled(attempts);
  for (const attempt of settled) {
    if (attempt.status === "fulfilled" && attempt.value !== first) attempt.value.close();
  }
  if (!(first instanceof Error)) return first;
  signal.throwIfAborted();
  // Prefers other errors, because it is normal that one address of localhost refuses connections.
  const isRefusal = (error: unknown) => error instanceof Deno.errors.ConnectionRefused;
  throw first.errors.find((error) => !isRefusal(error)) ?? first.errors[0];
}

function resolve(hostname: string): Promise<string[]> {
  return new Promise((resolve, reject) => {
    lookup(hostname, { all: true }, (error, addresses) => {
      if (error !== null) reject(error);
      else resolve(addresses.map(({ address }) => address));
    });
  });
}
