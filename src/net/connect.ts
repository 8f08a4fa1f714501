import { abortable, isTimeoutError } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { delay, sleep } from "../base/async/delay.ts";
import { resolve } from "./name_lookup.ts";
import { systemErrorCode } from "../os/error_code.ts";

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
  const open = (hostname: string, signal: AbortSignal) => connectTcp({ hostname, port, signal });
  return await connectFirst(addresses, open, { signal });
}

/** Connects to all addresses at the same time, and keeps the first connection. */
export async function connectFirst<Connection extends { close(): void }>(
  addresses: readonly string[],
  open: (address: string, signal: AbortSignal) => Promise<Connection>,
  { signal }: { signal: AbortSignal },
): Promise<Connection> {
  const done = new AbortController();
  using either = new AnySignal([signal, done.signal]);
  const attempts = addresses.map((address) => open(address, either.signal));
  const first = await Promise.any(attempts).catch((error: AggregateError) => error);
  done.abort();
  const settled = await Promise.allSettled(attempts);
  for (const attempt of settled) {
    if (attempt.status === "fulfilled" && attempt.value !== first) attempt.value.close();
  }
  if (!(first instanceof AggregateError)) return first;
  signal.throwIfAborted();
  // Prefers other errors, because it is normal that one address of localhost refuses connections.
  const isRefusal = (error: unknown) => error instanceof Deno.errors.ConnectionRefused;
  throw first.errors.find((error) => !isRefusal(error)) ?? first.errors[0];
}

/** Connects without Nagle's delay. */
export async function connectTcp(
  { signal, ...address }: { hostname: string; port: number; signal: AbortSignal },
): Promise<Deno.TcpConn> {
  signal.throwIfAborted();
  using own = new AnySignal([signal]);
  // Deno calls this after it has opened the socket, which nobody could close then.
  own.signal.throwIfAborted = () => {};
  let tcp: Deno.TcpConn | undefined;
  try {
    tcp = await Deno.connect({ ...address, signal: own.signal });
    signal.throwIfAborted();
    tcp.setNoDelay(true);
    return tcp;
  } catch (error) {
    tcp?.close();
    signal.throwIfAborted();
    throw error;
  }
}

/** Linux repeats a lost SYN only after a second. */
const REPEAT_AFTER_MS = [0, 250, 500, 750];

/** Like `connectTcp`, but succeeds soon after the end of a network stall. The first attempt that ends decides. */
export async function connectTcpEagerly(
  { signal, ...address }: { hostname: string; port: number; signal: AbortSignal },
): Promise<Deno.TcpConn> {
  const decided = new AbortController();
  using either = new AnySignal([signal, decided.signal]);
  const attempts = REPEAT_AFTER_MS.map(async (ms) => {
    if (ms > 0) await delay(ms, either);
    return await connectTcp({ ...address, signal: either.signal });
  });
  const [first] = await Promise.allSettled([Promise.race(attempts)]);
  decided.abort();
  const winner = first.status === "fulfilled" ? first.value : undefined;
  const closed = Promise.allSettled(
    attempts.map((attempt) => attempt.then((tcp) => tcp === winner || tcp.close())),
  );
  // The others can take a while to give up, and a connection is urgent.
  if (first.status === "fulfilled") return first.value;
  await closed;
  throw first.reason;
}

const WITHOUT_REPLY = ["EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ETIMEDOUT"];

/** Whether a request has failed without any reply of the host. A refusal is a reply. */
export function isSilence(error: unknown): boolean {
  return isTimeoutError(error) || WITHOUT_REPLY.includes(systemErrorCode(error));
}

const KNOCKS = 4;

/** Whether a host neither accepts nor refuses a connection for this time. Rejects only with the signal's reason. */
export async function staysSilent(
  { host: hostname, port }: { host: string; port: number },
  { ms, signal }: { ms: number; signal: AbortSignal },
): Promise<boolean> {
  const ended = new AbortController();
  using either = new AnySignal([signal, ended.signal]);
  const knock = async (): Promise<void> => {
    const addresses = await abortable(resolve(hostname), either.signal).catch(() => []);
    await Promise.all(addresses.map(async (hostname) => {
      try {
        (await connectTcp({ hostname, port, signal: either.signal })).close();
      } catch (error) {
        if (!["ECONNREFUSED", "ECONNRESET"].includes(systemErrorCode(error))) return;
      }
      ended.abort();
    }));
  };
  // Several, because a packet can be lost, and after a stall of this process, a timeout is noticed before a connection.
  const knocks: Promise<void>[] = [];
  while (knocks.length < KNOCKS && !either.signal.aborted) {
    knocks.push(knock());
    await sleep(ms / KNOCKS, either.signal);
  }
  const isSilent = !ended.signal.aborted;
  ended.abort();
  await Promise.all(knocks);
  signal.throwIfAborted();
  return isSilent;
}
