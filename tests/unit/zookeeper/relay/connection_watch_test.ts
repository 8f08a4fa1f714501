import assert from "node:assert/strict";
import { ConnectionWatch } from "../../../../src/zookeeper/relay/connection_watch.ts";
import { operations } from "../../../../src/zookeeper/wire/operations.ts";
import * as records from "../../../../src/zookeeper/wire/records.ts";
import { frameOf } from "../../../support/wire/bytes.ts";
import { REQUEST } from "../../../support/wire/frames.ts";

const PASSWORD = new Uint8Array(16).fill(7);

function connect(sessionId: bigint): Uint8Array {
  const session = { timeoutMs: 4000, sessionId, password: PASSWORD, isReadOnlyAllowed: true };
  return frameOf(records.connectRequest, { ...REQUEST, ...session });
}

function granted(sessionId: bigint, { timeoutMs = 4000, isReadOnly = false } = {}): Uint8Array {
  const response = { protocolVersion: 0, timeoutMs, sessionId, password: PASSWORD, isReadOnly };
  return frameOf(records.connectResponse, response);
}

const request = (xid: number, operation: number) =>
  frameOf(records.requestHeader, { xid, operation });
const reply = (xid: number, error = 0) => frameOf(records.replyHeader, { xid, zxid: 9n, error });
const text = (content: string) => new TextEncoder().encode(content);

/** Passes both streams, in pieces of random sizes; returns the events. */
function observe(
  requests: readonly Uint8Array[],
  replies: readonly Uint8Array[],
  seed = 0,
): string[] {
  const events: string[] = [];
  const watch = new ConnectionWatch({
    opened: ({ id }) => events.push(`opened ${id}`),
    ended: (id) => events.push(`ended ${id}`),
    unreadable: () => events.push("unreadable"),
    learnedServers: () => events.push("learned servers"),
  });
  for (const piece of pieces(requests, seed)) watch.sent(piece);
  for (const piece of pieces(replies, seed)) watch.received(piece);
  watch.closed();
  return events;
}

function* pieces(frames: readonly Uint8Array[], seed: number): Generator<Uint8Array> {
  if (seed === 0) return yield* frames;
  const bytes = new Uint8Array(frames.flatMap((frame) => [...frame]));
  for (let at = 0, state = seed; at < bytes.length;) {
    state = (state * 48271) % 2147483647;
    const size = 1 + state % 40;
    yield bytes.subarray(at, at + size);
    at += size;
  }
}

const { closeSession: { code: CLOSE }, ping: { code: PING } } = operations;

for (
  const [what, requests, replies, expected] of [
    ["a new session", [connect(0n)], [granted(5n)], ["opened 5"]],
    ["a resumed session", [connect(5n)], [granted(5n)], ["opened 5"]],
    ["an expired session", [connect(5n)], [granted(0n, { timeoutMs: 0 })], ["ended 5"]],
    ["a session without a quorum", [connect(0n)], [granted(5n, { isReadOnly: true })], []],
    ["a server that rejects the session without a quorum", [connect(0n)], [reply(1, -119)], []],
    [
      "a closed session",
      [connect(0n), request(1, PING), request(2, CLOSE)],
      [granted(5n), reply(1), reply(2)],
      ["opened 5", "ended 5"],
    ],
    [
      "a request to close without a reply",
      [connect(0n), request(1, PING), request(2, CLOSE)],
      [granted(5n), reply(1)],
      ["opened 5"],
    ],
    [
      "a rejected request to close",
      [connect(0n), request(2, CLOSE)],
      [granted(5n), reply(2, -124)],
      ["opened 5"],
    ],
    ["a four-letter word", [text("ruok")], [text("imok")], []],
    ["TLS", [text("\x16\x03\x01\x02\x00\x01\x00\x01\xfc")], [text("\x15\x03")], ["unreadable"]],
    [
      "a client that reads the addresses of the servers",
      [connect(0n), text("\0\0\0\x1e....\0\0\0\x04\0\0\0\x11/zookeeper/config\x01")],
      [granted(5n), text("....server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=0")],
      ["opened 5", "learned servers"],
    ],
    [
      "a configuration without addresses for clients",
      [connect(0n), text("\0\0\0\x1e....\0\0\0\x04\0\0\0\x11/zookeeper/config\x01")],
      [granted(5n), text("....server.1=zk1:2888:3888:participant\nversion=0")],
      ["opened 5"],
    ],
    [
      "other data with addresses",
      [connect(0n)],
      [granted(5n), text("server.1=a;b:1")],
      ["opened 5"],
    ],
  ] as const
) {
  Deno.test(`ConnectionWatch recognizes ${what}`, () => {
    assert.deepEqual(observe(requests, replies), expected);
  });
}

Deno.test("ConnectionWatch recognizes a session in pieces of any size", () => {
  const requests = [connect(0n), request(1, PING), request(2, CLOSE)];
  const replies = [granted(5n), reply(1), reply(2)];
  for (let seed = 1; seed <= 300; seed++) {
    assert.deepEqual(observe(requests, replies, seed), ["opened 5", "ended 5"], `seed ${seed}`);
  }
});
