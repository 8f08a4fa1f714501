import assert from "node:assert/strict";
import {
  isClosedByPeer,
  parseServerAnswer,
  type ServerState,
} from "../../../../src/diagnosis/ensemble/server_state.ts";

function answer(mode: string): string {
  return `Zookeeper version: 3.8.0--1, built on 2023-09-03 13:32 UTC
Latency min/avg/max: 0/0.0/0
Received: 1
Zxid: 0x100000002
Mode: ${mode}
Node count: 5
`;
}

const unknown = (reason: string): ServerState => ({ kind: "unknown", reason });
const like = (text: string) => unknown(`its answer is not that of ZooKeeper: ${text}`);

const ANSWERS: [string, ServerState][] = [
  ...(["leader", "follower", "observer", "standalone", "read-only"] as const).map(
    (mode): [string, ServerState] => [
      answer(mode),
      { kind: "serving", mode, zxid: "0x100000002", version: "3.8.0" },
    ],
  ),
  ["This ZooKeeper instance is not currently serving requests\n", { kind: "not-serving" }],
  [
    "srvr is not executed because it is not in the whitelist.\n",
    unknown("srvr is not in its 4lw.commands.whitelist"),
  ],
  ["", unknown("it closed the connection without an answer")],
  [answer("king"), like(JSON.stringify(answer("king").slice(0, 60).replaceAll("\n", "?")))],
  ["Mode: leader\n", like('"Mode: leader"')],
  ["HTTP/1.1 400 Bad Request\r\n\r\n", like('"HTTP/1.1 400 Bad Request"')],
  ["\u001b[2J\u0000", like('"?[2J?"')],
];

for (const [text, expected] of ANSWERS) {
  Deno.test(`parseServerAnswer() reads ${JSON.stringify(text.slice(-40))}`, () => {
    assert.deepEqual(parseServerAnswer(text), expected);
  });
}

Deno.test("parseServerAnswer() omits an invalid version and zxid", () => {
  const text = "Zookeeper version: \u001b[2J\nZxid: 0xffffffffffffffffff\nMode: leader\n";
  assert.deepEqual(parseServerAnswer(text), {
    kind: "serving",
    mode: "leader",
    zxid: undefined,
    version: undefined,
  });
});

Deno.test("isClosedByPeer() distinguishes a closed connection from a refused one", () => {
  const { BrokenPipe, ConnectionRefused, ConnectionReset, NotConnected } = Deno.errors;
  const closed = [BrokenPipe, ConnectionReset, NotConnected].map((kind) => new kind("text"));
  assert.deepEqual(closed.map(isClosedByPeer), [true, true, true]);
  assert.equal(isClosedByPeer(new ConnectionRefused("text")), false);
});
