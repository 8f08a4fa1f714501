import assert from "node:assert/strict";
import { BoundedReads } from "../../../../src/diagnosis/listing/bounded_reads.ts";
import { readCondition } from "../../../../src/diagnosis/listing/cluster_condition.ts";
import type { ClusterKind } from "../../../../src/diagnosis/listing/cluster_parts.ts";
import { encodeLeaderInformation } from "../../../../src/election/leader_format.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../../support/fakes/ensemble.ts";

const PATH = "/flink/one";
const LATCH = `${PATH}/leader/latch`;
const INFORMATION = `${PATH}/leader/rest_server/connection_info`;
const MASTERS = `${PATH}/masterd/masters`;
const ENTRIES = `${PATH}/masterd/state/entries`;
const LEADER = {
  address: "http://one:8081",
  leaderSessionId: "12345678-9abc-4def-8123-456789abcdef",
};
const DATA = encodeLeaderInformation(LEADER);

function conditionOf(tree: FakeEnsemble | FakeZooKeeper, kind: ClusterKind = "masterd") {
  const { signal } = new AbortController();
  const zk = tree instanceof FakeZooKeeper ? tree : new FakeZooKeeper(tree);
  const reads = new BoundedReads(zk.asZooKeeper, { limit: 100, signal });
  return readCondition(reads, { path: PATH, kind });
}

/** Two registered candidates with sessions 1 and 2, in this order. */
function twoMasters(): FakeEnsemble {
  return new FakeEnsemble()
    .put(`${LATCH}/_c_b-latch-0000000003`, { owner: 1n })
    .put(`${LATCH}/_c_a-latch-0000000007`, { owner: 2n })
    .put(`${MASTERS}/one`, { owner: 1n })
    .put(`${MASTERS}/two`, { owner: 2n });
}

Deno.test("readCondition() returns alive if the first candidate is the published leader", async () => {
  const tree = twoMasters().put(INFORMATION, { data: DATA, owner: 1n })
    .add(`${ENTRIES}/a`, `${ENTRIES}/b`, `${ENTRIES}/c`);
  const expected = { kind: "alive", leader: LEADER, masters: 2, entries: 3 };
  assert.deepEqual(await conditionOf(tree), expected);
});

const LEADERLESS: Readonly<Record<string, (tree: FakeEnsemble) => FakeEnsemble>> = {
  "no leader is published": (tree) => tree,
  "the published leader is not first in the queue": (tree) =>
    tree.put(INFORMATION, { data: DATA, owner: 2n }),
  "the published leader has no latch node": (tree) =>
    tree.put(INFORMATION, { data: DATA, owner: 3n }),
  "the leader information is persistent": (tree) =>
    tree.put(INFORMATION, { data: DATA, owner: 0n }),
  "the leader information is empty": (tree) => tree.put(INFORMATION, { owner: 1n }),
  "the leader information is invalid": (tree) =>
    tree.put(INFORMATION, { data: Uint8Array.of(0xac, 0xed, 0, 5, 0x77, 200), owner: 1n }),
  "the first latch node is persistent": (tree) =>
    tree.put(`${LATCH}/_c_x-latch-0000000000`)
      .put(INFORMATION, { data: DATA, owner: 1n }),
};
for (const [what, change] of Object.entries(LEADERLESS)) {
  Deno.test(`readCondition() finds no leader if ${what}`, async () => {
    const expected = { kind: "no-leader", masters: 2, entries: 0 };
    assert.deepEqual(await conditionOf(change(twoMasters())), expected);
  });
}

Deno.test("readCondition() reads again if leadership changed meanwhile", async () => {
  const tree = twoMasters().put(INFORMATION, { data: DATA, owner: 2n });
  const moving = new FakeZooKeeper(tree);
  const getData = moving.getData.bind(moving);
  moving.getData = async (path, options) => {
    // The queue has already been read.
    await new Promise((resolve) => setTimeout(resolve, 0));
    tree.remove(`${LATCH}/_c_b-latch-0000000003`);
    return await getData(path, options);
  };
  assert.equal((await conditionOf(moving)).kind, "alive");
});

Deno.test("readCondition() ignores children of the latch that are not candidates", async () => {
  const tree = twoMasters().put(`${LATCH}/aaa`, { owner: 9n })
    .put(INFORMATION, { data: DATA, owner: 1n });
  assert.equal((await conditionOf(tree)).kind, "alive");
});

Deno.test("readCondition() counts a candidate without a registration", async () => {
  const tree = new FakeEnsemble().put(`${LATCH}/_c_a-latch-0000000001`, { owner: 1n });
  assert.deepEqual(await conditionOf(tree), { kind: "no-leader", masters: 0, entries: 0 });
});

Deno.test("readCondition() returns dead if only persistent nodes exist", async () => {
  const tree = new FakeEnsemble().add(`${ENTRIES}/a`, `${MASTERS}/old`, LATCH);
  assert.deepEqual(await conditionOf(tree), { kind: "dead", masters: 0, entries: 1 });
});

Deno.test("readCondition() works with only the cluster's root node", async () => {
  const tree = new FakeEnsemble().add(PATH);
  assert.deepEqual(await conditionOf(tree), { kind: "dead", masters: 0, entries: 0 });
});

const FLINK_LOCK = `${PATH}/leader/rest_server_lock`;
for (const node of [INFORMATION, FLINK_LOCK]) {
  Deno.test(`readCondition() reads Flink's leader from ${node.slice(PATH.length)}`, async () => {
    const tree = new FakeEnsemble().put(node, { data: DATA, owner: 5n });
    assert.deepEqual(await conditionOf(tree, "flink"), { kind: "flink", leader: LEADER });
  });
}

Deno.test("readCondition() ignores a Flink leader whose session has ended", async () => {
  const tree = new FakeEnsemble().put(INFORMATION, { data: DATA });
  assert.deepEqual(await conditionOf(tree, "flink"), { kind: "flink", leader: undefined });
});
