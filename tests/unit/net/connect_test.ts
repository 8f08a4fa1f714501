import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { connectTcp } from "../../../src/net/connect.ts";
import { SilentServer } from "../../support/silent_server.ts";

const STALL_MS = 100;

// The resource sanitizer reports a socket that stays open.
for (const turns of [0, 1, 2]) {
  Deno.test(`connectTcp() leaves no socket if its signal aborts after ${turns} turns, and the process stalls`, async () => {
    await using server = SilentServer.start();
    const stop = new AbortController();
    const ended = connectTcp({ hostname: "127.0.0.1", port: server.port, signal: stop.signal })
      .then((tcp) => tcp.close(), (error) => assert.equal(error, stop.signal.reason));
    for (let turn = 0; turn < turns; turn++) await setImmediate();
    stop.abort();
    for (let step = 0; step < 10; step++) await Promise.resolve();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
    await ended;
  });
}
