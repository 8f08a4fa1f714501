import assert from "node:assert/strict";
import { decodeLeaseMs } from "../../../src/election/registration.ts";
import { decodeLease } from "../../../src/flink/jobmanager_lease.ts";

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

Deno.test("the stored registration of a master has a lease, unless its version cannot be evicted", () => {
  const former = '{"participant":"a:8081","version":"0.1.0","pid":7,"memberId":"m"';
  assert.equal(decodeLeaseMs(bytesOf(`${former}}`)), undefined);
  assert.equal(decodeLeaseMs(bytesOf(`${former},"leaseMs":3300}`)), 3300);
});

Deno.test("the stored lease of a JobManager applies only to the sessions that it names", () => {
  const stored = bytesOf('{"name":"a:8081","leaseMs":8000,"sessions":["0x100000000000007"]}');
  assert.equal(decodeLease(stored, "0x100000000000007")?.leaseMs, 8000);
  assert.equal(decodeLease(stored, "0x100000000000008"), undefined);
});
