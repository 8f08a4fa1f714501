import assert from "node:assert/strict";
import { isZkError, joinPath } from "#zookeeper";
import { until } from "../../support/until.ts";
import { randomSource } from "../../support/random_source.ts";
import { deleteAll, layout, LIMIT_MS, loss, renewal, TestElection } from "./test_election.ts";

const signal = AbortSignal.timeout(LIMIT_MS * 5);

/** Returns the registrations of all masters by session. */
async function registrations(election: TestElection): Promise<Map<bigint, string>> {
  const { observer } = election;
  const { children } = await observer.getChildren(layout.masters);
  const nodes = await Promise.all(
    children.map((name) => observer.getData(joinPath(layout.masters, name))),
  );
  return new Map(
    nodes.map(({ data, stat }) => [stat.ephemeralOwner, new TextDecoder().decode(data)]),
  );
}

Deno.test("Leadership survives a restart of its server with the same epoch and node", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one", { sessionTimeoutMs: 10_000 });
  const leadership = await candidate.lead();
  const [node] = await election.nodes();
  const { lost } = leadership;
  await election.server.restart();
  await renewal(leadership);
  await election.observer.connected({ signal });
  assert.equal(lost.aborted, false);
  assert.deepEqual(await election.nodes(), [node]);
  const { czxid } = (await election.observer.exists(joinPath(layout.latch, node!)))!;
  assert.equal(leadership.epoch, czxid);
  // The published nodes still exist, and the watch on the latch node works.
  assert.notEqual(await election.observer.exists(layout.connectionInfo), undefined);
  await election.deleteNode("one");
  assert.match((await loss(leadership)).message, /the latch node was deleted/);
});

for (const mode of ["refuse", "drop", "hold-requests", "hold-replies"] as const) {
  Deno.test(`Leadership survives a disconnect that is shorter than its lease: ${mode}`, async () => {
    await using election = await TestElection.start();
    const proxy = election.proxy();
    const options = { address: proxy.address, sessionTimeoutMs: 2000 };
    await using first = await election.candidate("first", options);
    await using second = await election.candidate("second");
    const leadership = await first.lead();
    const nodes = await election.nodes();
    const waiting = second.campaign();
    await election.queued("first", "second");
    await proxy.setMode(mode);
    if (mode === "refuse") proxy.cutConnections();
    // Longer than the client's read timeout, and so long that little of the lease remains.
    await until(() => leadership.deadline() - performance.now(), (leftMs) => leftMs < 600);
    await proxy.setMode("pass");
    await renewal(leadership);
    assert.equal(leadership.lost.aborted, false);
    assert.deepEqual((await election.nodes()).slice(0, 1), nodes);
    await leadership.release();
    await waiting;
  });
}

Deno.test("Leadership survives two disconnects within 50 ms, whatever the delays (T7)", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { first, second } = await election.pair({ first: proxy.address });
  const leadership = await first.lead();
  const waiting = second.campaign();
  await election.queued("first", "second");
  const nodes = await election.nodes();
  const random = randomSource();
  const modes = ["hold-replies", "hold-requests", "pass"] as const;
  for (let round = 0; round < 10; round++) {
    for (let cut = 0; cut < 2; cut++) {
      await proxy.setMode(modes[random.below(modes.length)]!);
      await new Promise((resolve) => setTimeout(resolve, random.below(25)));
      proxy.cutConnections();
    }
    await proxy.setMode("pass");
    await renewal(leadership);
    assert.equal(leadership.lost.aborted, false, random.seed);
    assert.deepEqual(await election.nodes(), nodes, random.seed);
  }
  await leadership.release();
  await waiting;
});

Deno.test("a heartbeat does not write the latch node or trigger its watches", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one", { sessionTimeoutMs: 3000 });
  const leadership = await candidate.lead();
  const path = await election.pathOf("one");
  const events: string[] = [];
  await election.observer.getData(path, { watch: ({ kind }) => events.push(kind) });
  for (let beat = 0; beat < 4; beat++) await renewal(leadership);
  const stat = (await election.observer.exists(path))!;
  assert.deepEqual([stat.version, stat.mzxid], [0, stat.czxid]);
  assert.deepEqual(events, []);
  await leadership.release();
  await until(() => events, ([kind]) => kind === "deleted");
});

Deno.test("each candidate registers under its own session, and again when the registration is deleted", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  const leadership = await first.campaign();
  await until(() => registrations(election), (nodes) => nodes.size === 2);
  const expected = new Map([
    [
      first.zk.credentials.id,
      JSON.stringify({ participant: "first", version: "0.0.0", leaseMs: 4000 }),
    ],
    [
      second.zk.credentials.id,
      JSON.stringify({ participant: "second", version: "0.0.0", leaseMs: 4000 }),
    ],
  ]);
  assert.deepEqual(await registrations(election), expected);
  await deleteAll(election.observer, layout.masters);
  await until(
    () => registrations(election).catch(() => new Map()),
    (nodes) => nodes.size === 2,
  );
  assert.deepEqual(await registrations(election), expected);
  await renewal(leadership);
  assert.equal(leadership.lost.aborted, false);
});

Deno.test("a master that restarts within its session timeout registers under its new session (T14)", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const sessionTimeoutMs = 1000;
  await using dead = await election.candidate("one", { address: proxy.address, sessionTimeoutMs });
  await dead.campaign();
  // Like a killed process: the session is not closed.
  await proxy.setMode("refuse");
  proxy.cutConnections();
  await using again = await election.candidate("one", { sessionTimeoutMs: 10_000 });
  const campaigning = again.campaign();
  const [oldId, newId] = [dead.zk.credentials.id, again.zk.credentials.id];
  const owners = await until(() => registrations(election), (nodes) => nodes.size === 2);
  assert.deepEqual(new Set(owners.keys()), new Set([oldId, newId]));
  const leadership = await campaigning;
  assert.deepEqual([...(await registrations(election)).keys()], [newId]);
  await renewal(leadership);
  assert.deepEqual([...(await registrations(election)).keys()], [newId]);
});

Deno.test("a master can lead again immediately after it releases leadership", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  for (let round = 0; round < 10; round++) {
    const leadership = await candidate.campaign();
    assert.ok(leadership.deadline() > performance.now());
    await leadership.release();
  }
});

Deno.test("a candidate joins the election again when all nodes below the root are deleted (T10)", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  const { observer } = election;
  const remove = async (path: string): Promise<void> => {
    const { children } = await observer.getChildren(path);
    for (const name of children) await remove(joinPath(path, name));
    await observer.delete(path).catch((error) => {
      // Candidates register again while their parent node is being deleted.
      if (!isZkError(error, "NotEmpty", "NoNode")) throw error;
    });
  };
  await remove("/flink");
  await loss(leadership);
  await leadership.release();
  const again = await candidate.lead();
  assert.ok(again.epoch > leadership.epoch);
  await until(() => registrations(election), (nodes) => nodes.size === 1);
  assert.deepEqual(await election.queue(), ["one"]);
});
