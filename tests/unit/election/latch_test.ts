import assert from "node:assert/strict";
import { CREATOR_ACL, parentPath } from "#zookeeper";
import {
  joinLatch,
  LatchNodeGoneError,
  type LatchOptions,
  leaveLatch,
  waitForTurn,
} from "../../../src/election/latch.ts";
import { childrenOf, FakeEnsemble } from "../../support/fakes/ensemble.ts";
import { FakeZooKeeper, type SentRequest } from "../../support/fakes/zookeeper.ts";
import { nextTurn } from "../../support/event_loop.ts";

const LATCH = "/leader/latch";
const OWN_ID = 7n;
const OLD_ID = 6n;

function setUp() {
  const ensemble = new FakeEnsemble().add(LATCH);
  const fake = new FakeZooKeeper(ensemble, OWN_ID);
  const foreign: string[] = [];
  const options: LatchOptions = {
    latch: LATCH,
    acl: CREATOR_ACL,
    onForeign: (names) => foreign.push(...names),
    signal: new AbortController().signal,
  };
  return { ensemble, fake, zk: fake.asZooKeeper, options, foreign };
}

Deno.test("joinLatch() creates a protected, ephemeral and sequential node with the ACL", async () => {
  const { ensemble, fake, zk, options } = setUp();
  const node = await joinLatch(zk, "master-1:8081", options);
  assert.match(node.name, /^_c_[0-9a-f-]{36}-latch-0000000000$/);
  assert.equal(parentPath(node.path), LATCH);
  assert.equal(node.czxid, ensemble.tree.get(node.path)!.czxid);
  const [{ mode, acl }] = fake.requests as [SentRequest];
  assert.deepEqual({ mode, acl }, { mode: "ephemeralSequential", acl: CREATOR_ACL });
});

Deno.test("joinLatch() creates a missing parent as a container, like Curator", async () => {
  const { ensemble, fake, zk, options } = setUp();
  ensemble.remove(LATCH);
  fake.faults.push({ operation: "createPath", kind: "ConnectionLoss" });
  await joinLatch(zk, "", options);
  assert.deepEqual(fake.calls, ["create", "createPath", "createPath", "create"]);
  const { mode, acl } = fake.requests[1]!;
  assert.deepEqual({ mode, acl }, { mode: "container", acl: CREATOR_ACL });
});

for (const owner of [OWN_ID, OLD_ID]) {
  const what = owner === OWN_ID ? "finds its own node" : "ignores a node of another session";
  Deno.test(`joinLatch() ${what} after a lost reply, and reads only after a sync`, async () => {
    const { ensemble, fake, zk, options } = setUp();
    const then = (path: string) => void ensemble.put(`${path}0000000005`, { owner });
    fake.faults.push({ operation: "create", kind: "ConnectionLoss", then });
    const node = await joinLatch(zk, "", options);
    assert.equal(ensemble.tree.get(node.path)?.owner, OWN_ID);
    assert.deepEqual(fake.calls, [
      ...["create", "sync", "getChildren", "exists"],
      ...(owner === OWN_ID ? [] : ["create"]),
    ]);
  });
}

Deno.test("leaveLatch() retries until it is answered, and accepts a missing node", async () => {
  const { fake, zk, options } = setUp();
  const node = { name: "x", path: `${LATCH}/x`, czxid: 1n };
  for (const code of ["ConnectionLoss", "ConnectionLoss", "NoNode"] as const) {
    fake.faults.push({ operation: "delete", kind: code });
  }
  await leaveLatch(zk, node, options.signal);
  assert.deepEqual(fake.calls, ["delete", "delete", "delete"]);
});

Deno.test("leaveLatch() succeeds if the session has ended, and fails for any other reason", async () => {
  const { fake, zk, options } = setUp();
  const node = { name: "x", path: `${LATCH}/x`, czxid: 1n };
  fake.faults.push({ operation: "delete", kind: "NoAuth" });
  await assert.rejects(leaveLatch(zk, node, options.signal), { code: "NoAuth" });
  fake.faults.push({ operation: "delete", kind: "SessionExpired" });
  fake.state = { kind: "expired", sessionId: OWN_ID };
  await leaveLatch(zk, node, options.signal);
});

Deno.test("waitForTurn() watches only its predecessor", async () => {
  const { ensemble, fake, zk, options, foreign } = setUp();
  const names = ["a-latch-0000000001", "b-latch-0000000002", "c-latch-0000000003"];
  for (const name of [...names.toReversed(), "stranger"]) ensemble.add(`${LATCH}/${name}`);
  const last = { name: names[2]!, path: `${LATCH}/${names[2]}`, czxid: 1n };
  const readNext = () => Promise.resolve(childrenOf(ensemble.tree, LATCH));
  const turn = waitForTurn(zk, last, { ...options, readNext });
  for (const name of [names[1]!, names[0]!]) {
    await nextTurn();
    assert.deepEqual([...fake.watches.data.keys()], [`${LATCH}/${name}`]);
    ensemble.remove(`${LATCH}/${name}`);
  }
  // The second read is sent after the queue, in which this node was the first.
  assert.deepEqual(await turn, [names[2], "stranger"]);
  assert.deepEqual(new Set(foreign), new Set(["stranger"]));
});

Deno.test("waitForTurn() reads the queue again if its predecessor is gone before it can be watched", async () => {
  const { ensemble, fake, zk, options } = setUp();
  const names = ["a-latch-0000000001", "b-latch-0000000002"];
  for (const name of names) ensemble.add(`${LATCH}/${name}`);
  const then = () => ensemble.remove(`${LATCH}/${names[0]}`);
  fake.faults.push({ operation: "getData", kind: "ConnectionLoss" });
  fake.faults.push({ operation: "getData", kind: "NoNode", then });
  const node = { name: names[1]!, path: `${LATCH}/${names[1]}`, czxid: 1n };
  await waitForTurn(zk, node, { ...options, readNext: () => Promise.resolve() });
  assert.deepEqual(fake.calls.filter((call) => call === "getChildren").length, 3);
});

Deno.test("waitForTurn() throws if its own node or the whole latch is missing", async () => {
  const { ensemble, zk, options } = setUp();
  const node = { name: "b-latch-0000000002", path: `${LATCH}/b-latch-0000000002`, czxid: 1n };
  const turnOptions = { ...options, readNext: () => Promise.resolve() };
  ensemble.add(`${LATCH}/a-latch-0000000001`);
  await assert.rejects(waitForTurn(zk, node, turnOptions), LatchNodeGoneError);
  ensemble.remove(LATCH);
  await assert.rejects(waitForTurn(zk, node, turnOptions), LatchNodeGoneError);
});

for (
  const [what, own, leader] of [
    ["the number of another node", "0000000005", "0000000005"],
    ["the last number", "2147483647", undefined],
    ["a number after an overflow", "-2147483648", "2147483646"],
  ]
) {
  Deno.test(`waitForTurn() refuses a node with ${what}, and gives advice`, async () => {
    const { ensemble, zk, options } = setUp();
    const name = `_c_a-latch-${own}`;
    const node = { name, path: `${LATCH}/${name}`, czxid: 2n };
    ensemble.put(node.path, { owner: OWN_ID });
    if (leader) ensemble.put(`${LATCH}/_c_b-latch-${leader}`, { owner: OLD_ID });
    await assert.rejects(
      waitForTurn(zk, node, { ...options, readNext: () => Promise.resolve() }),
      /sequence numbers for \/leader\/latch: stop all masters, delete that node/,
    );
  });
}
