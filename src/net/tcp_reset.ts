import { monotonicNow } from "../base/clock.ts";
import { cString, libc, readKernelFile } from "../os/libc.ts";

export type Addresses = Pick<Deno.TcpConn, "localAddr" | "remoteAddr">;

const [AF_INET, AF_INET6] = [2, 10];
const SHUT_WR = 1;
/** A struct sockaddr of the family AF_UNSPEC. */
const NO_ADDRESS = new Uint8Array(16);

/** From the last search, so that resetting thousands of connections needs only one. */
const descriptors = new Map<string, number>();
let descriptorCount = 1024;
let nextSearchAt = -Infinity;
const MANY_CONNECTIONS = 500;
/** How many long searches may follow each other without a pause. */
const SEARCH_BURST = 4;

/**
 * Aborts a connection, so that its peer gets an error instead of a normal end. Blocked reads and writes fail. The caller
 * still closes it. Deno has no such function, and hides the file descriptor, which is therefore found by its addresses.
 */
export function resetConnection(connection: Addresses): void {
  const fd = descriptorOf(connection);
  if (fd !== undefined) libc().connect(fd, NO_ADDRESS, NO_ADDRESS.length);
}

/** Makes a blocked write fail. Unlike after a reset, the peer can still read what the kernel has accepted. */
export function abortWrites(connection: Addresses): void {
  const fd = descriptorOf(connection);
  if (fd !== undefined) libc().shutdown(fd, SHUT_WR);
}

/** Undefined if the connection has ended. The result is valid only until the next `await`. */
export function descriptorOf({ localAddr, remoteAddr }: Addresses): number | undefined {
  const key = `${encode(localAddr)} ${encode(remoteAddr)}`;
  const isKnown = () => keyOf(descriptors.get(key) ?? -1) === key;
  if (!isKnown() && monotonicNow() >= nextSearchAt) findDescriptors();
  return isKnown() ? descriptors.get(key) : undefined;
}

function findDescriptors(): void {
  try {
    const size = /^FDSize:\s*(\d+)/m.exec(readKernelFile("/proc/self/status") ?? "")?.[1];
    descriptorCount = Number(size ?? descriptorCount);
  } catch {
    // No descriptor is free to read the file with, so the last count is used.
  }
  const startedAt = monotonicNow();
  descriptors.clear();
  for (let fd = 0; fd < descriptorCount; fd++) {
    const key = keyOf(fd);
    if (key !== undefined) descriptors.set(key, fd);
  }
  if (descriptors.size <= MANY_CONNECTIONS) return;
  // A connection that is already dead is never found. Thousands of them would block the process, so after a burst, each
  // search is followed by an equally long pause. Only a connection that is opened and aborted within it misses its reset.
  const endedAt = monotonicNow();
  const tookMs = endedAt - startedAt;
  nextSearchAt = Math.max(nextSearchAt, endedAt - SEARCH_BURST * tookMs) + 2 * tookMs;
}

function keyOf(fd: number): string | undefined {
  const remote = readAddress(fd, "getpeername");
  return remote && `${readAddress(fd, "getsockname")} ${remote}`;
}

/** A struct sockaddr_in or sockaddr_in6. */
const address = new Uint8Array(new ArrayBuffer(28));
const length = new Uint32Array(new ArrayBuffer(4));

function readAddress(fd: number, call: "getpeername" | "getsockname"): string | undefined {
  length[0] = address.length;
  if (libc()[call](fd, address, length) !== 0) return undefined;
  const port = address[2]! << 8 | address[3]!;
  if (address[0] === AF_INET) return `${address.subarray(4, 8)}:${port}`;
  return address[0] === AF_INET6 ? `${address.subarray(8, 24)}:${port}` : undefined;
}

function encode({ hostname, port }: Deno.NetAddr): string {
  const isIPv6 = hostname.includes(":");
  // V8 keeps a small array without a buffer of its own on its heap, where C may get only a copy.
  const bytes = new Uint8Array(new ArrayBuffer(isIPv6 ? 16 : 4));
  libc().inet_pton(isIPv6 ? AF_INET6 : AF_INET, cString(hostname.replace(/%.*/, "")), bytes);
  return `${bytes}:${port}`;
}
