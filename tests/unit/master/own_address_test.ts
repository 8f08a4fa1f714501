import assert from "node:assert/strict";
import { ConfigError } from "../../../src/base/config_error.ts";
import { type OwnAddressOptions, verifyOwnAddress } from "../../../src/master/own_address.ts";

const OWN = { host: "host1", webuiPort: 8081, startedAt: "2026-01-02T00:00:00.000Z" };
const ORIGINAL = { ...OWN, startedAt: "2026-01-01T00:00:00.000Z" };
const FOREIGN = "203.0.113.77";

/** Stops after this number of attempts. Each of them ends before the next timer fires. */
async function verify(address: string, ask: OwnAddressOptions["ask"], attempts = 1): Promise<void> {
  const stop = new AbortController();
  const resolve = (): Promise<string[]> => {
    if (--attempts === 0) timer = setTimeout(() => stop.abort());
    return Promise.resolve([address]);
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  await verifyOwnAddress({ own: OWN, ask, resolve, firstPauseMs: 1 }, stop.signal).finally(() =>
    clearTimeout(timer)
  );
}

Deno.test("verifyOwnAddress() ends a copy as soon as its original answers", async () => {
  let asked = 0;
  const ask = () => ++asked < 3 ? Promise.reject(new Error("down")) : Promise.resolve(ORIGINAL);
  await assert.rejects(verify(FOREIGN, ask, 3), ConfigError);
});

Deno.test("verifyOwnAddress() accepts a master behind NAT or a proxy", async () => {
  for (const answer of [OWN, { ...ORIGINAL, host: "host2" }, undefined]) {
    await verify(FOREIGN, () => Promise.resolve(answer));
  }
});

Deno.test("verifyOwnAddress() never ends the master that has the address", async () => {
  await verify("127.0.1.1", () => Promise.resolve(ORIGINAL));
});
