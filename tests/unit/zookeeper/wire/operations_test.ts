import assert from "node:assert/strict";
import { OpCode } from "../../../../src/zookeeper/wire/constants.ts";
import { operations } from "../../../../src/zookeeper/wire/operations.ts";
import { encode, hex } from "../../../support/wire/bytes.ts";

/** Operations that harm a server or are internal, if a client sends them on their own. */
const UNSENDABLE = ["error", "notification", "createSession", "check", "deleteContainer"];

Deno.test("operations contains exactly those that a client may send, each under its own code", () => {
  const codes = Object.entries(operations).map(([name, operation]) => [name, operation.code]);
  const sendable = Object.entries(OpCode).filter(([name]) => !UNSENDABLE.includes(name));
  assert.deepEqual(Object.fromEntries(codes), Object.fromEntries(sendable));
});

Deno.test("operations have the same name as their entry", () => {
  for (const [name, operation] of Object.entries(operations)) assert.equal(operation.name, name);
});

Deno.test("operations have unique codes", () => {
  const codes = Object.values(operations).map((operation) => operation.code);
  assert.equal(new Set(codes).size, codes.length);
});

Deno.test("createTTL sends the time to live after the flags", () => {
  const body = { path: "/a", data: null, acl: [], flags: 5, ttlMs: 1000n };
  assert.equal(
    hex(encode(operations.createTTL.request, body)),
    "00000002" + "2f61" + "ffffffff" + "00000000" + "00000005" + "00000000000003e8",
  );
});

Deno.test("create2 sends no time to live", () => {
  const body = { path: "/a", data: null, acl: [], flags: 0, ttlMs: 1000n };
  assert.equal(
    hex(encode(operations.create2.request, body)),
    "00000002" + "2f61" + "ffffffff" + "00000000" + "00000000",
  );
});

Deno.test("ping and closeSession have no body", () => {
  assert.equal(encode(operations.ping.request, undefined).length, 0);
  assert.equal(encode(operations.closeSession.request, undefined).length, 0);
});
