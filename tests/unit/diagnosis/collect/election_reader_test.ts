import assert from "node:assert/strict";
import { ElectionReader } from "../../../../src/diagnosis/collect/election_reader.ts";
import { encodeHistory } from "../../../../src/election/history.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import { led } from "../../../support/examples/past_leaderships.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../../support/fakes/ensemble.ts";

const { signal } = new AbortController();
const layout = electionLayout("/flink/one");
const latch = (number: number) =>
  `_c_00000000-0000-4000-8000-000000000000-latch-${String(number).padStart(10, "0")}`;

function node(text: string | Uint8Array, owner = 1n) {
  return { data: typeof text === "string" ? new TextEncoder().encode(text) : text, owner };
}

function master(participant: unknown, more: Record<string, unknown> = {}): string {
  return JSON.stringify({ participant, version: "0.1.0", pid: 7, startedAt: "now", ...more });
}

Deno.test("ElectionReader returns the queue in order, the masters and the history", async () => {
  const nodes = new FakeEnsemble()
    .put(`${layout.latch}/${latch(2)}`, { ...node("b:8082", 2n), czxid: 1n })
    .put(`${layout.latch}/${latch(1)}`, { ...node("a:8081", 1n), czxid: 2n })
    .put(`${layout.masters}/x`, node(master("a:8081"), 1n))
    .put(layout.history, node(encodeHistory([led("7")]), 0n));
  const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
  const { queue, registrations, history } = await reader.read(signal);
  assert.deepEqual(queue.map(({ participant, session, epoch }) => [participant, session, epoch]), [
    ["a:8081", "0x1", 2n],
    ["b:8082", "0x2", 1n],
  ]);
  assert.deepEqual(registrations, [{
    ...{ participant: "a:8081", session: "0x1" },
    ...{ version: "0.1.0", pid: 7, startedAt: "now" },
  }]);
  assert.deepEqual(history, [led("7")]);
});

Deno.test("ElectionReader reads each node once, and reports changes", async () => {
  const nodes = new FakeEnsemble().put(`${layout.latch}/${latch(1)}`, node("a:8081"))
    .put(`${layout.masters}/x`, node(master("a:8081")))
    .put(`${layout.masters}/garbage`, node("x".repeat(100_000)));
  const zk = new FakeZooKeeper(nodes);
  const reader = new ElectionReader(zk.asZooKeeper, layout);
  await reader.read(signal);
  const changed = Promise.withResolvers<void>();
  await reader.read(signal, changed.resolve);
  assert.equal(zk.watcherCount, 1);
  nodes.put(`${layout.latch}/${latch(2)}`, node("b:8082"));
  await changed.promise;
  zk.requests.length = 0;
  const { queue } = await reader.read(signal);
  assert.deepEqual(queue.map(({ participant }) => participant), ["a:8081", "b:8082"]);
  const reads = zk.requestsOf("getData").map(({ path }) => path);
  assert.deepEqual(reads.filter((path) => path !== layout.history), [
    `${layout.latch}/${latch(2)}`,
  ]);
});

Deno.test("ElectionReader reads an empty cluster, and ignores nodes of other programs", async () => {
  const empty = new FakeEnsemble();
  const nobody = new ElectionReader(new FakeZooKeeper(empty).asZooKeeper, layout);
  assert.deepEqual(await nobody.read(signal), {
    ...{ queue: [], registrations: [], history: [], refusals: [] },
  });
  const nodes = new FakeEnsemble().put(`${layout.masters}/outlives`, node(master("a:8081"), 0n));
  for (const [index, text] of ["", "{", "null", "[]", master(7), master("")].entries()) {
    nodes.put(`${layout.masters}/${index}`, node(text));
  }
  nodes.put(`${layout.masters}/odd`, node(master("c".repeat(5000), { pid: "x", version: {} })));
  const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
  const { registrations } = await reader.read(signal);
  assert.deepEqual(
    registrations.map(({ participant, pid, version }) => [participant, pid, version]),
    [
      [`${"c".repeat(254)}…`, null, null],
    ],
  );
});

Deno.test("ElectionReader limits how much it reads", async () => {
  const nodes = new FakeEnsemble();
  for (let number = 0; number < 1000; number++) {
    nodes.put(`${layout.latch}/${latch(number)}`, node("x".repeat(10_000)));
    nodes.put(`${layout.masters}/${number}`, node(master(`m${number}:1`)));
  }
  nodes.put(layout.history, node(new Uint8Array(1_000_000), 0n));
  const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
  const { queue, registrations, history } = await reader.read(signal);
  assert.deepEqual([queue.length, registrations.length, history.length], [200, 200, 0]);
  assert.equal(queue[0]!.participant.length, 255);
});

Deno.test("ElectionReader returns the newest registration of a restarted master", async () => {
  for (const paths of [["1", "2"], ["2", "1"]]) {
    const nodes = new FakeEnsemble();
    for (const path of paths) {
      nodes.put(
        `${layout.masters}/${path}`,
        node(master("a:8081", { pid: Number(path) }), BigInt(path)),
      );
    }
    const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
    const { registrations } = await reader.read(signal);
    assert.deepEqual(registrations.map(({ pid }) => pid), [Number(paths[1])]);
  }
});

Deno.test("ElectionReader reads the nodes it may, and reports those it may not", async () => {
  const path = `${layout.latch}/${latch(1)}`;
  const nodes = new FakeEnsemble().put(path, node("a:8081", 1n)).put(
    `${layout.masters}/x`,
    node(master("a:8081")),
  );
  nodes.forbidden.add(path);
  const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
  const { queue, registrations, refusals } = await reader.read(signal);
  assert.deepEqual(refusals, [{ act: "read", path }]);
  assert.deepEqual(queue.map(({ participant, session }) => [participant, session]), [[
    path,
    "0x1",
  ]]);
  assert.equal(registrations.length, 1);
});

Deno.test("ElectionReader recognizes Flink, but takes no master for another program", async () => {
  const nodes = new FakeEnsemble()
    .put(`${layout.latch}/${latch(1)}`, node("a:8081", 1n))
    .put(`${layout.latch}/${latch(2)}`, node("", 2n))
    .put(`${layout.latch}/${latch(3)}`, node("[::1]:8081", 3n))
    .put(`${layout.latch}/${latch(4)}`, node("unreadable:8081", 4n))
    .put(`${layout.masters}/x`, node(master("a:8081"), 1n));
  nodes.forbidden.add(`${layout.latch}/${latch(4)}`);
  const reader = new ElectionReader(new FakeZooKeeper(nodes).asZooKeeper, layout);
  const { queue } = await reader.read(signal);
  // The last two have not registered yet.
  assert.deepEqual(queue.map(({ isForeign }) => isForeign), [
    undefined,
    true,
    undefined,
    undefined,
  ]);
});
