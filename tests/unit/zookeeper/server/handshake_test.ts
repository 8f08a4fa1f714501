import assert from "node:assert/strict";
import {
  connectResponseFrame,
  readConnectRequest,
  SESSION_EXPIRED,
} from "../../../../src/zookeeper/server/handshake.ts";
import { ProtocolError } from "../../../../src/zookeeper/wire/jute_reader.ts";
import { connectFrame } from "../../../support/raw_zookeeper.ts";

function request(password: Uint8Array | null = new Uint8Array(16)): Uint8Array {
  const fields = { lastZxidSeen: 5n, timeoutMs: 4000, password, isReadOnlyAllowed: true };
  // Without the length of the frame.
  return connectFrame(fields).slice(4);
}

Deno.test("connectResponseFrame() answers a request of 45 bytes with 37, and one of 44 with 36", () => {
  const response = { timeoutMs: 4000, sessionId: 7n, password: new Uint8Array(16) };
  const now = readConnectRequest(request());
  assert.deepEqual([now.hasReadOnlyFlag, now.isReadOnlyAllowed], [true, true]);
  assert.equal(connectResponseFrame(response, now).length, 4 + 37);
  const old = readConnectRequest(request().subarray(0, 44));
  assert.deepEqual([old.hasReadOnlyFlag, old.isReadOnlyAllowed], [false, false]);
  assert.equal(connectResponseFrame(response, old).length, 4 + 36);
});

Deno.test("connectResponseFrame() returns zeros for an expired session", () => {
  const [length, ...rest] = connectResponseFrame(SESSION_EXPIRED, readConnectRequest(request()))
    .subarray(3);
  assert.equal(length, 37);
  assert.deepEqual([...new Set(rest.filter((byte) => byte !== 0))], [16]);
});

Deno.test("readConnectRequest() accepts a missing password, and refuses a truncated request", () => {
  assert.equal(readConnectRequest(request(null)).password, null);
  assert.throws(() => readConnectRequest(request().subarray(0, 20)), ProtocolError);
});
