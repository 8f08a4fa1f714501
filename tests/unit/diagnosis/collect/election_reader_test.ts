import assert from "node:assert/strict";
import { type Stat, type Watcher, ZkError } from "zookeeper";
import { ElectionReader } from "../../../../src/diagnosis/collect/election_reader.ts";
import { encodeHistory } from "../../../../src/election/history.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import { led } from "../../../support/examples/past_leaderships.ts";
import { FakeSession } from "../../../support/fakes/session.ts";

const { signal } = new AbortController();
const layout = electionLayout("/flink/one");
const latch = (number: number) =>
  `_c_00000000-0000-4000-8000-000000000000-latch-${String(number).padStart(10, "0")}`;

/** Nodes with their owner session, and the watchers set by reads. */
class FakeNodes extends FakeSession {
  readonly nodes = new Map<string, { data: Uint8Array; owner: bigint; czxid: bigint }>();
  readonly reads: string[] = [];
  readonly watchers = new Set<Watcher>();
  readonly refused = new Set<string>();
  #zxid = 0n;

  add(path: string, text: string | Uint8Array, owner = 1n): this {
    const data = typeof text === "string" ? new TextEncoder().encode(text) : text;
    this.nodes.set(path, { data, owner, czxid: ++this.#zxid });
    return this;
  }

  exists(path: string, { watch }: { watch?: Watcher }): Promise<Stat | undefined> {
    if (watch) this.watchers.add(watch);
    const { owner, czxid } = this.nodes.get(path) ?? {};
    const isThere = this.#names(path).length > 0 || this.nodes.has(path);
    return Promise.resolve(isThere ? { ephemeralOwner: owner, czxid } as Stat : undefined);
  }

  getChildren(path: string, { watch }: { watch: Watcher }): Promise<{ children: string[] }> {
    this.watchers.add(watch);
    return Promise.resolve({ children: this.#names(path) });
  }

  getData(path: string, { watch }: { watch?: Watcher }): Promise<{ data: Uint8Array; stat: Stat }> {
    if (watch) this.watchers.add(watch);
    this.reads.push(path);
    if (this.refused.has(path)) {
      return Promise.reject(new ZkError("NoAuth", { operation: "get", path }));
    }
    const node = this.nodes.get(path);
    if (node === undefined) {
      return Promise.reject(new ZkError("NoNode", { operation: "get", path }));
    }
    const { data, owner: ephemeralOwner, czxid } = node;
    return Promise.resolve({ data, stat: { ephemeralOwner, czxid } as Stat });
  }

  #names(path: string): string[] {
    return [...this.nodes.keys()].filter((one) => one.startsWith(`${path}/`))
      .map((one) => one.slice(path.length + 1));
  }
}

function master(participant: unknown, more: Record<string, unknown> = {}): string {
  return JSON.stringify({ participant, version: "0.1.0", pid: 7, startedAt: "now", ...more });
}

Deno.test("ElectionReader returns the queue in order, the masters and the history", async () => {
  const nodes = new FakeNodes()
    .add(`${layout.latch}/${latch(2)}`, "b:8082", 2n)
    .add(`${layout.latch}/${latch(1)}`, "a:8081", 1n)
    .add(`${layout.masters}/x`, master("a:8081"), 1n)
    .add(layout.history, encodeHistory([led("7")]), 0n);
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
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
  const nodes = new FakeNodes().add(`${layout.latch}/${latch(1)}`, "a:8081")
    .add(`${layout.masters}/x`, master("a:8081"))
    .add(`${layout.masters}/garbage`, "x".repeat(100_000));
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
  await reader.read(signal);
  const changed = reader.changed(signal);
  assert.equal(nodes.watchers.size, 1);
  for (const watcher of nodes.watchers) watcher({} as Parameters<Watcher>[0]);
  await changed;
  nodes.add(`${layout.latch}/${latch(2)}`, "b:8082");
  nodes.reads.length = 0;
  const { queue } = await reader.read(signal);
  assert.deepEqual(queue.map(({ participant }) => participant), ["a:8081", "b:8082"]);
  assert.deepEqual(nodes.reads.filter((path) => path !== layout.history), [
    `${layout.latch}/${latch(2)}`,
  ]);
});

Deno.test("ElectionReader reads an empty cluster, and ignores nodes of other programs", async () => {
  const empty = new FakeNodes();
  using nobody = new ElectionReader(empty.asZooKeeper, layout);
  assert.deepEqual(await nobody.read(signal), {
    ...{ queue: [], registrations: [], history: [], refusals: [] },
  });
  const nodes = new FakeNodes().add(`${layout.masters}/outlives`, master("a:8081"), 0n);
  for (const [index, text] of ["", "{", "null", "[]", master(7), master("")].entries()) {
    nodes.add(`${layout.masters}/${index}`, text);
  }
  nodes.add(`${layout.masters}/odd`, master("c".repeat(5000), { pid: "x", version: {} }));
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
  const { registrations } = await reader.read(signal);
  assert.deepEqual(
    registrations.map(({ participant, pid, version }) => [participant, pid, version]),
    [
      [`${"c".repeat(254)}…`, null, null],
    ],
  );
});

Deno.test("ElectionReader limits how much it reads", async () => {
  const nodes = new FakeNodes();
  for (let number = 0; number < 1000; number++) {
    nodes.add(`${layout.latch}/${latch(number)}`, "x".repeat(10_000));
    nodes.add(`${layout.masters}/${number}`, master(`m${number}:1`));
  }
  nodes.add(layout.history, new Uint8Array(1_000_000), 0n);
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
  const { queue, registrations, history } = await reader.read(signal);
  assert.deepEqual([queue.length, registrations.length, history.length], [200, 200, 0]);
  assert.equal(queue[0]!.participant.length, 255);
});

Deno.test("ElectionReader returns the newest registration of a restarted master", async () => {
  for (const paths of [["1", "2"], ["2", "1"]]) {
    const nodes = new FakeNodes();
    for (const path of paths) {
      nodes.add(`${layout.masters}/${path}`, master("a:8081", { pid: Number(path) }), BigInt(path));
    }
    using reader = new ElectionReader(nodes.asZooKeeper, layout);
    const { registrations } = await reader.read(signal);
    assert.deepEqual(registrations.map(({ pid }) => pid), [Number(paths[1])]);
  }
});

Deno.test("ElectionReader reads the nodes it may, and reports those it may not", async () => {
  const path = `${layout.latch}/${latch(1)}`;
  const nodes = new FakeNodes().add(path, "a:8081", 1n).add(
    `${layout.masters}/x`,
    master("a:8081"),
  );
  nodes.refused.add(path);
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
  const { queue, registrations, refusals } = await reader.read(signal);
  assert.deepEqual(refusals, [{ act: "read", path }]);
  assert.deepEqual(queue.map(({ participant, session }) => [participant, session]), [[
    path,
    "0x1",
  ]]);
  assert.equal(registrations.length, 1);
});

Deno.test("ElectionReader recognizes Flink, but takes no master for another program", async () => {
  const nodes = new FakeNodes()
    .add(`${layout.latch}/${latch(1)}`, "a:8081", 1n)
    .add(`${layout.latch}/${latch(2)}`, "", 2n)
    .add(`${layout.latch}/${latch(3)}`, "[::1]:8081", 3n)
    .add(`${layout.latch}/${latch(4)}`, "unreadable:8081", 4n)
    .add(`${layout.masters}/x`, master("a:8081"), 1n);
  nodes.refused.add(`${layout.latch}/${latch(4)}`);
  using reader = new ElectionReader(nodes.asZooKeeper, layout);
  const { queue } = await reader.read(signal);
  // The last two have not registered yet.
  assert.deepEqual(queue.map(({ isForeign }) => isForeign), [
    undefined,
    true,
    undefined,
    undefined,
  ]);
});
