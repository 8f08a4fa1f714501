import assert from "node:assert/strict";
import { isZkError } from "#zookeeper";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { errorOf, layout, loss, TestElection } from "./test_election.ts";

/** Waits long enough for pending data to pass through the proxy. */
async function underWay(election: TestElection): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await election.observer.exists("/");
}

/** Drops delayed data and lets the client reconnect immediately. */
async function dropDelayedData(proxy: TcpProxy): Promise<void> {
  proxy.cutConnections();
  await proxy.setMode("pass");
}

Deno.test("campaign() finds its node when the reply to the creation is lost", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  const sessionId = candidate.zk.credentials.id;
  await proxy.setMode("hold-replies");
  const campaigning = candidate.campaign();
  await election.queued("one");
  const nodes = await election.nodes();
  await dropDelayedData(proxy);

  const leadership = await campaigning;
  assert.deepEqual(await election.nodes(), nodes);
  assert.equal(leadership.lost.aborted, false);
  assert.equal(
    leadership.epoch,
    (await election.observer.exists(await election.pathOf("one")))!.czxid,
  );
  assert.equal(candidate.zk.credentials.id, sessionId);
});

Deno.test("campaign() creates its node once when the request is lost", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  await proxy.setMode("hold-requests");
  const campaigning = candidate.campaign();
  await underWay(election);
  assert.deepEqual(await election.nodes(), []);
  await dropDelayedData(proxy);
  await campaigning;
  assert.deepEqual(await election.queue(), ["one"]);
});

Deno.test("campaign() creates one node, however often the connection breaks while it joins", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  await proxy.setMode("hold-replies");
  const campaigning = candidate.campaign();
  await election.queued("one");
  for (let cut = 0; cut < 3; cut++) {
    const accepted = proxy.acceptedCount;
    proxy.cutConnections();
    await until(() => proxy.acceptedCount, (count) => count > accepted);
  }
  await dropDelayedData(proxy);
  await campaigning;
  assert.deepEqual(await election.queue(), ["one"]);
});

Deno.test("campaign() does not mistake the node of an expired session for its own", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const options = { address: proxy.address, sessionTimeoutMs: 1000 };
  await using candidate = await election.candidate("one", options);
  await proxy.setMode("hold-replies");
  const campaigning = candidate.campaign();
  const error = errorOf(campaigning);
  await election.queued("one");
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await election.queued();
  await proxy.setMode("pass");
  assert.ok(isZkError(await error, "SessionExpired"));
});

Deno.test("campaign() deletes a recovered node if it was aborted meanwhile", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  await proxy.setMode("hold-replies");
  const controller = new AbortController();
  const reason = new Error("changed its mind");
  const error = errorOf(candidate.campaign(controller.signal));
  await election.queued("one");
  controller.abort(reason);
  await dropDelayedData(proxy);
  assert.equal(await error, reason);
  assert.deepEqual(await election.nodes(), []);
});

for (const mode of ["hold-requests", "hold-replies"] as const) {
  for (const isPublished of [false, true]) {
    const what = `${isPublished ? "all published nodes" : "the latch node"} in mode ${mode}`;
    Deno.test(`Leadership.release() deletes ${what}`, async () => {
      await using election = await TestElection.start();
      const proxy = election.proxy();
      const { first, second } = await election.pair({ first: proxy.address });
      const sessionId = first.zk.credentials.id;
      const leadership = await (isPublished ? first.lead() : first.campaign());
      const waiting = second.campaign();
      await election.queued("first", "second");

      await proxy.setMode(mode);
      const releasing = leadership.release();
      await underWay(election);
      await election.queued(...(mode === "hold-replies" ? ["second"] : ["first", "second"]));
      await dropDelayedData(proxy);
      await releasing;
      await waiting;
      assert.deepEqual(await election.queue(), ["second"]);
      assert.equal(await election.observer.exists(layout.connectionInfo), undefined);
      assert.equal(await election.observer.exists(layout.details), undefined);
      assert.equal(first.zk.credentials.id, sessionId);
      assert.equal(first.zk.state.kind, "connected");
    });
  }
}

Deno.test("campaign() deletes its candidate node even if the first deletion is lost", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { first, second } = await election.pair({ second: proxy.address });
  await first.campaign();
  const controller = new AbortController();
  const reason = new Error("changed its mind");
  const error = errorOf(second.campaign(controller.signal));
  await election.queued("first", "second");
  await proxy.setMode("hold-requests");
  controller.abort(reason);
  await underWay(election);
  await dropDelayedData(proxy);
  assert.equal(await error, reason);
  assert.deepEqual(await election.queue(), ["first"]);
  assert.equal(second.zk.state.kind, "connected");
});

Deno.test("campaign() reads the queue again when the connection is lost as it is elected", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { leadership, waiting } = await election.queuedPair({ second: proxy.address });
  const nodes = await election.nodes();
  await proxy.setMode("hold-replies");
  await leadership.release();
  await dropDelayedData(proxy);
  const next = await waiting;
  assert.equal(next.lost.aborted, false);
  assert.deepEqual(await election.nodes(), nodes.slice(1));
});

Deno.test("Leadership.release() ends soon when the candidate stops while disconnected", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const options = { address: proxy.address, sessionTimeoutMs: 10_000 };
  await using candidate = await election.candidate("one", options);
  const controller = new AbortController();
  const tolerance = { tolerateSuspendedConnections: false };
  const leadership = await candidate.campaign(controller.signal, tolerance);
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await loss(leadership);
  controller.abort();
  // Without its own limit, it would wait for the session timeout repeatedly.
  await leadership.release();
  assert.notEqual(candidate.zk.state.kind, "expired");
  assert.deepEqual(await election.queue(), ["one"]);
});
