import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import { decodeHold, encodeReady } from "../../../../src/election/switchover/documents.ts";
import { PlannedMove } from "../../../../src/election/switchover/planned_move.ts";
import { FakeEnsemble } from "../../../support/fakes/ensemble.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";

Deno.test("PlannedMove reports a cancellation again if it vanishes with the target's session", async () => {
  const [id, path] = [crypto.randomUUID(), "/switchover/ready"];
  const nodes = new FakeEnsemble();
  const fake = new FakeZooKeeper(nodes, 1n);
  fake.connect(10_000);
  const zk = fake.asZooKeeper;
  nodes.put(path, { owner: 2n, data: encodeReady(id) });
  let events = 0;
  const options = {
    path,
    acl: OPEN_ACL,
    watch: () => events++,
    signal: new AbortController().signal,
  };
  const move = new PlannedMove({ id, deadline: 0, retryMs: 0, onRelease() {}, onChange() {} });
  const hold = { problem: "the mount is busy", isCancelled: true };
  move.expire();
  move.hold(hold);
  await move.report(zk, options);
  await move.report(zk, options);
  assert.equal((await zk.exists(path))?.version, 1);

  nodes.remove(path);
  await move.report(zk, options);
  assert.deepEqual(decodeHold((await zk.getData(path)).data), hold);
  assert.equal(events, 2, "the write and the deletion each cause another report");
});
