/** How the bytes of one relayed connection are passed on, and the ways in which it ends. */
import { type Socket, writeAll } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Logger } from "../../base/log/logger.ts";
import { type Addresses, resetConnection } from "../../net/tcp_reset.ts";
import { watchSilence } from "../../net/tcp_silence.ts";
import type { ConnectionWatch } from "./connection_watch.ts";
import type { RelayLease } from "./relay_lease.ts";

const BUFFER_BYTES = 64 * 1024;
const OPENING_LIMIT_MS = 2000;
/** For the replies to a client that has finished sending. */
const HALF_CLOSED_LIMIT_MS = 10_000;

interface Exchange {
  watch: ConnectionWatch;
  replies: Promise<void>;
  /** The sides at which a read or a write has failed. */
  broken: Set<Socket>;
}

/** Passes on that the client has finished sending, and waits for the remaining replies. */
export async function halfClose(server: Socket, exchange: Exchange): Promise<void> {
  await untilSessionKnown(exchange);
  // After a failure or a timeout, the caller closes both sides.
  const finish = () => Promise.all([server.closeWrite?.().catch(() => {}), exchange.replies]);
  await abandonAfter(finish, { act: "Closing", timeoutMs: HALF_CLOSED_LIMIT_MS }).catch(() => {});
}

/** Closes the connection of the client, and then that to the server; if one was reset, so is the other. */
export async function closeBoth(
  client: Deno.TcpConn,
  server: Socket,
  exchange: Exchange,
): Promise<void> {
  const isClientBroken = exchange.broken.has(client);
  if (exchange.broken.has(server)) resetConnection(client);
  client[Symbol.dispose]();
  await untilSessionKnown(exchange);
  if (isClientBroken && isTcp(server)) resetConnection(server);
  server.close();
}

function isTcp(socket: Socket): socket is Socket & Addresses {
  return "localAddr" in socket;
}

/** A server that is opening a session may also execute requests that the client sent in advance. */
async function untilSessionKnown({ watch, replies }: Exchange): Promise<void> {
  if (!watch.isOpeningSession) return;
  const limit = { act: "Opening a session", timeoutMs: OPENING_LIMIT_MS };
  // A server that has not replied in time is disconnected all the same.
  await abandonAfter(() => replies, limit).catch(() => {});
}

/** Passes bytes on until they end or a side fails. A slow receiver slows down the sender. */
export async function passOn(
  from: Socket,
  to: Socket,
  { broken, isCut, observe }: {
    broken: Set<Socket>;
    isCut: () => boolean;
    observe: (chunk: Uint8Array) => void | Promise<void>;
  },
): Promise<void> {
  const buffer = new Uint8Array(BUFFER_BYTES);
  let side = from;
  try {
    for (let count; (count = await from.read(buffer)) !== null; side = from) {
      const chunk = buffer.subarray(0, count);
      await observe(chunk);
      side = to;
      if (isCut()) throw new Error("The connection is cut");
      await writeAll(to, chunk);
    }
  } catch {
    broken.add(side);
  }
}

/** Cuts a connection at the end of its term, or if the host of the server is silent. */
export function cutWhenDue(
  { client, server, address }: { client: Deno.TcpConn; server: Socket; address: string },
  options: {
    watch: ConnectionWatch;
    lease?: RelayLease;
    term?: AbortSignal;
    silenceLimitMs?: number;
    logger: Logger;
  },
): Disposable & { isDone: () => boolean } {
  const { watch, lease, term, silenceLimitMs: limitMs, logger } = options;
  const stack = new DisposableStack();
  let isDone = false;
  const cut = (reason: string) => {
    isDone = true;
    // After a normal close, the kernel would still deliver old requests when the network returns.
    for (const side of [server, client]) if (isTcp(side)) resetConnection(side);
    // Ends the exchange even if a reset has not found its connection.
    client[Symbol.dispose]();
    logger.warn("cutting the command's connection to ZooKeeper", { reason, server: address });
  };
  // Nobody relies on the lease for a session that the relay cannot know.
  const onEnd = () => void (watch.isReadable && cut("the lease has ended"));
  term?.addEventListener("abort", onEnd);
  stack.defer(() => term?.removeEventListener("abort", onEnd));
  if (limitMs !== undefined && isTcp(server)) {
    stack.use(watchSilence(server, { limitMs, onSilent: () => cut("the host is silent") }));
  }
  return Object.assign(stack, {
    isDone: () => {
      lease?.check();
      return isDone;
    },
  });
}
