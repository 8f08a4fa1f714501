import { getSystemErrorName } from "node:util";
import { poll } from "../../base/async/delay.ts";
import { libc } from "../libc.ts";

const [AF_UNIX, SOCK_DGRAM, SOCK_CLOEXEC, MSG_DONTWAIT, EAGAIN] = [1, 2, 0o2000000, 0x40, 11];
const RETRY_MS = 10;
const encoder = new TextEncoder();

/**
 * Sends one message, an assignment per line, to the socket that systemd names in NOTIFY_SOCKET. Deno can only send from
 * a socket with a path, which would make the watchdog depend on a temporary directory.
 */
export async function notify(
  address: string,
  message: string,
  { timeoutMs }: { timeoutMs: number },
): Promise<void> {
  if (!/^[@/]/.test(address)) throw new Error("Neither an absolute path nor an abstract socket");
  // A struct sockaddr_un. The name of an abstract socket starts with a zero.
  const target = encoder.encode(`${String.fromCharCode(AF_UNIX, 0)}${address.replace(/^@/, "\0")}`);
  const bytes = encoder.encode(message);
  let errno = send(bytes, target);
  if (errno === EAGAIN) {
    const { signal } = new AbortController();
    errno = await poll(
      () => Promise.resolve(send(bytes, target)),
      (errno) => errno !== EAGAIN,
      { timeoutMs, intervalMs: RETRY_MS, signal },
    );
  }
  if (errno === EAGAIN) throw new Error(`Notifying it took longer than ${timeoutMs} ms`);
  if (errno !== 0) throw new Error(`Cannot send to it: ${getSystemErrorName(-errno)}`);
}

/** Returns errno, or 0. */
function send(bytes: Uint8Array<ArrayBuffer>, target: Uint8Array<ArrayBuffer>): number {
  const { socket, sendto, close, errno } = libc();
  const fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno();
  const count = sendto(fd, bytes, BigInt(bytes.length), MSG_DONTWAIT, target, target.length);
  const result = count < 0 ? errno() : 0;
  close(fd);
  return result;
}
