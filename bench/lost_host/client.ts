/**
 * A client of a virtual IP address: `client.ts ADDRESS`. Sends a datagram every 10 ms. For each line of input, prints
 * what it has seen since the previous one.
 */
import { createSocket } from "node:dgram";

export interface Replies {
  /** The longest time without a reply that has ended. */
  gapMs: number;
  /** The host name and process ID of each server that has replied, in order. */
  servers: string[];
}

const INTERVAL_MS = 10;
const socket = createSocket("udp4");
let [lastAt, gapMs, servers] = [performance.now(), 0, new Set<string>()];

socket.on("message", (server) => {
  gapMs = Math.max(gapMs, performance.now() - lastAt);
  lastAt = performance.now();
  servers.add(`${server}`);
});
// Sending fails while no host has the address, which counts as a gap.
setInterval(() => socket.send("?", 7000, Deno.args[0], () => {}), INTERVAL_MS);

for await (const _ of Deno.stdin.readable) {
  console.log(`${JSON.stringify({ gapMs, servers: [...servers] } satisfies Replies)}\ndone`);
  [gapMs, servers] = [0, new Set()];
}
Deno.exit();
