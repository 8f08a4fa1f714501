import assert from "node:assert/strict";
import { isZkError, joinPath, ZooKeeper } from "#zookeeper";
import { LeadershipLostError } from "../../../src/election/leadership.ts";
import { until } from "../../support/until.ts";
import {
  ADDRESS,
  deleteAll,
  errorOf,
  layout,
  LIMIT_MS,
  loss,
  TestElection,
} from "./test_election.ts";

const signal = AbortSignal.timeout(LIMIT_MS * 5);

/** Returns the number of watches on the server. */
async function watchCount(election: TestElection): Promise<number> {
  const answer = await election.server.fourLetterWord("wchs");
  return Number(/Total watches:(\d+)/.exec(answer)?.[1]);
}

Deno.test("Leadership without tolerance for disconnects ends with the connection, and does not return", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  const leadership = await candidate.campaign(signal, { tolerateSuspendedConnections: false });
  await leadership.publish(ADDRESS, { signal });
  proxy.cutConnections();
  const reason = await loss(leadership);
  assert.ok(reason instanceof LeadershipLostError);
  assert.match(reason.message, /^Leadership ended: the session is suspended$/);
  await candidate.zk.connected({ signal });
  assert.equal(leadership.lost.aborted, true);
  await assert.rejects(leadership.publish(ADDRESS, { signal }), LeadershipLostError);

  // The session and its node still exist until leadership is released.
  assert.deepEqual(await election.queue(), ["one"]);
  await leadership.release();
  assert.deepEqual(await election.nodes(), []);
  assert.equal(await election.observer.exists(layout.connectionInfo), undefined);
  const again = await candidate.campaign();
  assert.ok(again.epoch > leadership.epoch);
});

Deno.test("Leadership.lost aborts when another process closes the session", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  const { credentials } = candidate.zk;
  await using thief = new ZooKeeper(election.server.address, { credentials });
  await thief.connected({ signal });
  await thief.close();
  await loss(leadership);
  await until(() => candidate.zk.state.kind, (kind) => kind === "expired");
  await leadership.release();
  await assert.rejects(candidate.campaign(), { code: "SessionExpired" });
});

Deno.test("Leadership.lost aborts when its node is deleted, and the next candidate leads", async () => {
  await using election = await TestElection.start();
  const { leadership, waiting } = await election.queuedPair();
  await election.deleteNode("first");
  assert.match((await loss(leadership)).message, /the latch node was deleted/);
  await waiting;
  await leadership.release();
  assert.deepEqual(await election.queue(), ["second"]);
});

Deno.test("Leadership.lost aborts when the latch is deleted, and waiting candidates join again", async () => {
  await using election = await TestElection.start();
  const { first, second, leadership, waiting } = await election.queuedPair();
  await deleteAll(election.observer, layout.latch);
  await loss(leadership);
  const next = await waiting;
  assert.ok(next.epoch > leadership.epoch);
  assert.deepEqual(await election.queue(), ["second"]);
  assert.equal(second.logged(/WARN .*latch node was deleted, joining the election again/), 1);

  await leadership.release();
  const again = first.campaign();
  await election.queued("second", "first");
  await next.release();
  await again;
});

Deno.test("campaign() joins again when its waiting node is deleted before its turn", async () => {
  await using election = await TestElection.start();
  const { leadership, waiting } = await election.queuedPair();
  await election.deleteNode("second");
  await leadership.release();
  await waiting;
  assert.deepEqual(await election.queue(), ["second"]);
});

Deno.test("Leadership survives a data change on its node, and still ends when the node is deleted", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  const path = await election.pathOf("one");
  // One watch for the latch node, and another for switchover requests.
  const watches = 2;
  for (let round = 0; round < 3; round++) {
    await until(() => watchCount(election), (count) => count === watches);
    await election.observer.setData(path, new Uint8Array([round]));
    await until(() => watchCount(election), (count) => count === watches);
  }
  assert.equal(leadership.lost.aborted, false);
  await election.observer.delete(path);
  await loss(leadership);
});

Deno.test("Leadership ends when its node is deleted right after a data change", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  const path = await election.pathOf("one");
  await election.observer.multi([
    { kind: "setData", path, data: new Uint8Array() },
    { kind: "delete", path },
  ]);
  await loss(leadership);
});

Deno.test("campaign() does not elect a leader whose node is deleted as its turn comes", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  for (let round = 0; round < 20; round++) {
    const leadership = await first.campaign();
    const waiting = second.campaign();
    await election.queued("first", "second");
    const [turn, own] = [await election.pathOf("first"), await election.pathOf("second")];
    const before = (await election.observer.exists(own))!.czxid;
    await election.observer.multi([{ kind: "delete", path: turn }, { kind: "delete", path: own }]);
    const next = await waiting;
    assert.ok(next.epoch > before);
    assert.equal(next.lost.aborted, false);
    await Promise.all([leadership.release(), next.release()]);
  }
});

Deno.test("campaign() rejects when its session expires while it waits", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using first = await election.candidate("first");
  const options = { address: proxy.address, sessionTimeoutMs: 1000 };
  await using second = await election.candidate("second", options);
  const leadership = await first.campaign();
  const waiting = second.campaign();
  const error = errorOf(waiting);
  await election.queued("first", "second");
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await election.queued("first");
  await proxy.setMode("pass");
  assert.ok(isZkError(await error, "SessionExpired"));
  assert.equal(leadership.lost.aborted, false);
});

Deno.test("campaign() keeps its place in the queue when the connection is lost", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { second, leadership, waiting } = await election.queuedPair({ second: proxy.address });
  const [, node] = await election.nodes();
  for (let round = 0; round < 3; round++) {
    const accepted = proxy.acceptedCount;
    proxy.cutConnections();
    await until(() => proxy.acceptedCount, (count) => count > accepted);
    await second.zk.connected({ signal });
  }
  await leadership.release();
  const next = await waiting;
  assert.deepEqual(await election.nodes(), [node]);
  assert.equal(next.epoch, (await election.observer.exists(joinPath(layout.latch, node!)))!.czxid);
});

Deno.test("campaign() notices after a reconnect that its predecessor is gone", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { leadership, waiting } = await election.queuedPair({ second: proxy.address });
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await leadership.release();
  await proxy.setMode("pass");
  await waiting;
});
