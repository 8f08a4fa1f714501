/// <reference lib="deno.unstable" />
import { until } from "./until.ts";

// Below 32768 on purpose: the kernel gives higher ports to clients, and a client could take the
// port of a server while it restarts. Above 10080, which `fetch` and browsers refuse to use (Fetch
// Standard, "Port blocking").
const FIRST = 10_240;
const BLOCK_LENGTH = 256;
const BLOCK_COUNT = 88;
// Socket number, address, port in hexadecimal digits, peer, and a state other than TIME_WAIT, in
// which the port can be reused.
const LOCAL_PORT = /^ *\d+: [0-9A-F]+:([0-9A-F]{4}) [0-9A-F:]+ (?!06)/gm;
const LISTENING_PORT = /^ *\d+: [0-9A-F]+:([0-9A-F]{4}) [0-9A-F:]+ 0A/gm;

// `deno test --parallel` loads this module once per file, and other test runs may use the same
// host. While a server is down, no other test may use its port: a block of ports belongs to the
// process that has bound the UDP port of its first number. It is reserved here and not by the first
// test that needs a port, which would be reported for a resource leak.
const block = shuffled(takeBlock());

/** Returns a free loopback port that this program does not return again while others are free. */
export function freePort(): number {
  return freePorts(1)[0]!;
}

/** Returns several different free ports. */
export function freePorts(count: number): number[] {
  const taken = takenPorts();
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt === count + BLOCK_LENGTH) {
      throw new Error(`No ${count} ports around ${block[0]} are free`);
    }
    const port = block.shift()!;
    // It becomes the last in the order.
    block.push(port);
    if (!taken.has(port)) ports.push(port);
  }
  return ports;
}

/**
 * Listens on a port that this program used before; waits up to 10 seconds until it is really free,
 * for the reason given at `takenPorts`.
 */
export function listenAgain(port: number, hostname = "127.0.0.1"): Promise<Deno.TcpListener> {
  return until(() => Deno.listen({ hostname, port }), () => true, { intervalMs: 5 });
}

/** Waits up to 10 seconds until a port is free, for programs that do not retry. */
export async function untilFree(port: number): Promise<void> {
  await until(() => takenPorts(LISTENING_PORT), (taken) => !taken.has(port), { intervalMs: 5 });
}

/** Reserves a free block of ports. */
function takeBlock(): number[] {
  for (const index of shuffled(numbers(BLOCK_COUNT))) {
    const first = FIRST + index * BLOCK_LENGTH;
    // Without the first port, because a KDC needs its port for UDP, too.
    if (holds(first)) return numbers(BLOCK_LENGTH).slice(1).map((offset) => first + offset);
  }
  throw new Error(`All ports from ${FIRST} up are spoken for`);
}

function holds(first: number): boolean {
  try {
    Deno.listenDatagram({ hostname: "127.0.0.1", port: first, transport: "udp" });
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}

function shuffled(numbers: readonly number[]): number[] {
  return numbers.map((number) => ({ number, place: Math.random() }))
    .sort((one, other) => one.place - other.place)
    .map(({ number }) => number);
}

/**
 * Reads the list of sockets instead of trying to bind: a socket that this program closes stays open
 * for some milliseconds in a process that another test file has just forked, and would itself
 * occupy the port.
 */
function takenPorts(socket = LOCAL_PORT): Set<number> {
  const locals = ["tcp", "tcp6"].flatMap((family) => [...table(family).matchAll(socket)]);
  return new Set(locals.map(([, port]) => parseInt(port!, 16)));
}

/**
 * Returns the sockets of an address family as listed by the kernel (`proc_pid_net(5)`); empty
 * without such a family.
 */
function table(family: string): string {
  try {
    return Deno.readTextFileSync(`/proc/net/${family}`);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "";
    throw error;
  }
}

/** Closes a connection unless it is closed already. */
export function close(connection: Deno.Conn): void {
  try {
    connection.close();
  } catch (error) {
    if (!(error instanceof Deno.errors.BadResource)) throw error;
  }
}
