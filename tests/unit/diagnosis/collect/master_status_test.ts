import assert from "node:assert/strict";
import {
  parseMasterStatus,
  requestStatus,
} from "../../../../src/diagnosis/collect/master_status.ts";
import type { NodeStatus } from "../../../../src/api/status.ts";
import { STATUS } from "../../../support/examples/node_status.ts";

const DOCUMENT: NodeStatus = {
  ...STATUS,
  connection: { kind: "connected", sessionId: "0x1" },
  workers: [{ workerId: "1", host: "w", pid: 7, millisecondsSinceHeartbeat: 3 }],
  command: { kind: "running", pid: 8 },
};

Deno.test("parseMasterStatus() reads what a master reports", () => {
  assert.deepEqual(parseMasterStatus(DOCUMENT), { ...DOCUMENT, workersCount: 1 });
});

Deno.test("parseMasterStatus() reads the document of another version", () => {
  const { state: _, command: __, ...older } = DOCUMENT;
  const status = parseMasterStatus({ ...older, role: "paused", more: 1, leader: null });
  assert.equal(status?.role, undefined);
  assert.equal(status?.leader, null);
  assert.equal(status?.command, undefined);
  assert.equal(status?.node.host, "localhost");
});

Deno.test("parseMasterStatus() rejects documents of other programs", () => {
  const { node } = DOCUMENT;
  const others = [
    undefined,
    null,
    "ok",
    [],
    {},
    { ...DOCUMENT, node: null },
    { ...DOCUMENT, node: { ...node, host: 1 } },
    { ...DOCUMENT, node: { ...node, webuiPort: 70_000 } },
    { ...DOCUMENT, node: { ...node, pid: "1" } },
    { ...DOCUMENT, role: 1 },
    { ...DOCUMENT, clusterId: undefined },
    { ...DOCUMENT, workers: { length: 1 } },
  ];
  for (const other of others) assert.equal(parseMasterStatus(other), undefined);
});

Deno.test("parseMasterStatus() makes every text printable and skips invalid values", () => {
  const evil = "\x1b[2J\u202e\n";
  const status = parseMasterStatus({
    ...DOCUMENT,
    node: { ...DOCUMENT.node, host: evil, version: evil, startedAt: 1, rpcPort: -1 },
    clusterId: evil,
    leader: { address: evil, leaderSessionId: evil, epoch: evil, leaseLeftMs: "1" },
    connection: evil,
    workers: [{ host: evil }, null, 7, { host: { a: 1 } }],
    command: { kind: [] },
  });
  const text = "?[2J??";
  assert.deepEqual(status?.node, {
    ...DOCUMENT.node,
    ...{ host: text, version: text, startedAt: "unknown", rpcPort: null },
  });
  assert.deepEqual(
    [status?.clusterId, status?.role, status?.connection],
    [...[text, "leader", { kind: "unknown" }]],
  );
  assert.deepEqual(status?.leader, {
    ...{ address: text, leaderSessionId: text, epoch: null, own: false, leaseLeftMs: null },
  });
  assert.deepEqual(status?.workers.map(({ host }) => host), [
    text,
    "unknown",
    "unknown",
    "unknown",
  ]);
  assert.equal(status?.command, undefined);
});

Deno.test("parseMasterStatus() limits the list of workers, and counts all", () => {
  const workers = Array.from({ length: 30_000 }, () => ({ host: "w" }));
  const all = parseMasterStatus({ ...DOCUMENT, workers });
  assert.deepEqual([all?.workers.length, all?.workersCount], [20_000, 30_000]);
  const few = parseMasterStatus({ ...DOCUMENT, workers }, { maxWorkers: 2 });
  assert.deepEqual([few?.workers.length, few?.workersCount], [2, 30_000]);
});

Deno.test("parseMasterStatus() limits what a command and a state report", () => {
  const details = Object.fromEntries(
    Array.from({ length: 100 }, (_, index) => [`d${String.fromCharCode(65 + index % 26)}`, index]),
  );
  const broken = Array.from({ length: 500 }, () => ({ name: "n".repeat(999), problem: 1 }));
  const deep = { kind: "waiting", "<script>": 1, lastEnd: { code: 1, deeper: { deepest: {} } } };
  const state = { kind: "degraded", broken, lastError: "e".repeat(999) };
  const status = parseMasterStatus({ ...DOCUMENT, state, command: { ...deep, ...details } })!;
  assert.ok(Object.keys(status.command!).length <= 21);
  assert.deepEqual(status.command!.lastEnd, { code: 1 });
  assert.ok(!("<script>" in status.command!));
  assert.deepEqual([status.state!.broken.length, status.state!.brokenCount], [100, 100]);
  assert.equal(status.state!.lastError!.length, 255);
});

Deno.test("parseMasterStatus() passes on the command of a newer version, without invalid fields", () => {
  const shown = (command: unknown) =>
    JSON.stringify(parseMasterStatus({ ...DOCUMENT, command })!.command);
  const newer = {
    kind: "hibernating",
    depth: 3,
    lastEnd: { core: true, signal: null, cause: "out-of-memory" },
    reason: "too-large",
    kept: "k".repeat(1000),
    pid: 8,
  };
  assert.equal(shown(newer), JSON.stringify(newer));
  assert.equal(shown({ ...newer, restarts: "many", isReady: 1 }), JSON.stringify(newer));
  assert.equal(shown(null), "null");
});

Deno.test("requestStatus() sends no request to an invalid host name", async () => {
  const { signal } = new AbortController();
  for (const host of ["a/b", "a?b#c@d", "a b", "x".repeat(300), ""]) {
    await assert.rejects(requestStatus({ host, port: 80 }, { signal }), /its host name is invalid/);
  }
});
