/**
 * Observes a host from the inside, also during a partition: `witness.ts ADDRESS|port...`. Prints each period in
 * which the host had one of the addresses, or its port 7000 accepted connections.
 * A line of input ends the open periods.
 */
import { setTimeout as sleep } from "node:timers/promises";

/** The host had it at or before `from`, and at or after `to`. All hosts share one clock. */
export interface Period {
  what: string;
  from: number;
  to: number;
}

const INTERVAL_MS = 10;
const open = new Map<string, Period>();

async function has(what: string): Promise<boolean> {
  if (what !== "port") return Deno.networkInterfaces().some(({ address }) => address === what);
  using connection = await Deno.connect({ hostname: "127.0.0.1", port: 7000 }).catch(() =>
    undefined
  );
  return connection !== undefined;
}

function close(what: string): void {
  if (open.has(what)) console.log(JSON.stringify(open.get(what)));
  open.delete(what);
}

async function observe(what: string): Promise<never> {
  while (true) {
    const to = Date.now();
    if (await has(what)) open.set(what, { what, from: open.get(what)?.from ?? Date.now(), to });
    else close(what);
    await sleep(INTERVAL_MS);
  }
}

async function report(): Promise<void> {
  for await (const _ of Deno.stdin.readable) {
    Deno.args.forEach(close);
    console.log("done");
  }
}

await Promise.all([report(), ...Deno.args.map(observe)]);
