import assert from "node:assert/strict";
import { joinPath } from "#zookeeper";
import type { Leadership } from "../../../src/election/leadership.ts";
import { until } from "../../support/until.ts";
import { randomSource } from "../../support/random_source.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { type Candidate, layout, TestElection } from "./test_election.ts";

const RESIGNATIONS = shortOrFull(60, 300);
const ABORTS = 60;

Deno.test("campaign() elects one leader while the others wait in order", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  await using third = await election.candidate("third");
  const won: string[] = [];
  const enter = async (candidate: Candidate) => {
    const leadership = await candidate.campaign();
    won.push(candidate.participant);
    return leadership;
  };
  const campaigns: Promise<Leadership>[] = [];
  for (const [index, candidate] of [first, second, third].entries()) {
    campaigns.push(enter(candidate));
    await until(() => election.nodes(), (nodes) => nodes.length === index + 1);
  }
  assert.deepEqual(await election.queue(), ["first", "second", "third"]);

  const leaderships: Leadership[] = [];
  for (const [index, campaign] of campaigns.entries()) {
    const leadership = await campaign;
    assert.deepEqual(won, ["first", "second", "third"].slice(0, index + 1));
    assert.ok(leaderships.every((earlier) => earlier.lost.aborted));
    assert.equal(leadership.lost.aborted, false);
    leaderships.push(leadership);
    await leadership.release();
  }
  assert.deepEqual(await election.nodes(), []);
  const ids = leaderships.map((leadership) => leadership.leaderSessionId);
  assert.equal(new Set(ids).size, 3);
  for (const id of ids) assert.match(id, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  assert.ok(leaderships[0]!.epoch < leaderships[1]!.epoch);
  assert.ok(leaderships[1]!.epoch < leaderships[2]!.epoch);
});

Deno.test("campaign() elects the next candidate when the leader's session ends", async () => {
  await using election = await TestElection.start();
  const { first, leadership, waiting } = await election.queuedPair();
  await first.zk.close();
  assert.equal(leadership.lost.aborted, true);
  assert.ok((await waiting).epoch > leadership.epoch);
});

Deno.test("campaign() uses the ID of the transaction that created its node as epoch", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  const stat = await election.observer.exists(await election.pathOf("one"));
  assert.equal(leadership.epoch, stat?.czxid);
  assert.equal(stat?.ephemeralOwner, candidate.zk.credentials.id);
});

Deno.test("campaign() returns increasing epochs even if the latch is recreated", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const first = await candidate.campaign();
  await first.release();
  await election.observer.delete(layout.latch);
  const second = await candidate.campaign();
  assert.match((await election.nodes())[0]!, /-latch-0000000000$/);
  assert.ok(second.epoch > first.epoch);
});

Deno.test("campaign() deletes its node when aborted while waiting", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  await using third = await election.candidate("third");
  const leadership = await first.campaign();
  const controller = new AbortController();
  const givingUp = second.campaign(controller.signal);
  await election.queued("first", "second");
  const waiting = third.campaign();
  await election.queued("first", "second", "third");

  const reason = new Error("the daemon stops");
  controller.abort(reason);
  await assert.rejects(givingUp, reason);
  assert.deepEqual(await election.queue(), ["first", "third"]);
  assert.equal(leadership.lost.aborted, false);
  await leadership.release();
  await waiting;
});

Deno.test("campaign() leaves no node behind when aborted while it creates one", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const controller = new AbortController();
  const campaigning = candidate.campaign(controller.signal);
  const reason = new Error("changed its mind");
  controller.abort(reason);
  await assert.rejects(campaigning, reason);
  await candidate.zk.sync(layout.latch);
  assert.deepEqual(await election.nodes(), []);
});

Deno.test("campaign() leaves no node behind, whenever it is aborted", async () => {
  await using election = await TestElection.start();
  await using rival = await election.candidate("rival");
  await using candidate = await election.candidate("one");
  const random = randomSource();
  for (let round = 0; round < ABORTS; round++) {
    const blocking = random.below(2) === 0 ? await rival.campaign() : undefined;
    const controller = new AbortController();
    const campaigning = candidate.campaign(controller.signal);
    // Each response of the server gives the campaign another event-loop turn.
    for (let turns = random.below(8); turns > 0; turns--) await election.observer.exists("/");
    controller.abort(new Error("changed its mind"));
    const leadership = await campaigning.catch(() => undefined);
    await leadership?.release();
    await candidate.zk.sync(layout.latch);
    assert.deepEqual(await election.queue(), blocking ? ["rival"] : [], random.seed);
    await blocking?.release();
  }
});

Deno.test("campaign() rejects immediately if its signal is already aborted", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const reason = new Error("too late");
  await assert.rejects(candidate.campaign(AbortSignal.abort(reason)), reason);
  assert.deepEqual(await election.nodes(), []);
});

Deno.test("Leadership.release() deletes the latch node after the campaign's signal aborted", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const controller = new AbortController();
  const leadership = await candidate.campaign(controller.signal);
  controller.abort();
  assert.equal(leadership.lost.aborted, false);
  await leadership.release();
  assert.equal(leadership.lost.aborted, true);
  assert.deepEqual(await election.nodes(), []);
});

Deno.test("Leadership.release() can be called twice, and disposal calls it", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  {
    await using leadership = await candidate.campaign();
    await Promise.all([leadership.release(), leadership.release()]);
    assert.deepEqual(await election.nodes(), []);
  }
  const { lost } = await candidate.campaign().then(async (leadership) => {
    await using held = leadership;
    return held;
  });
  assert.match(String(lost.reason), /LeadershipLostError: Leadership ended: it was released/);
  assert.deepEqual(await election.nodes(), []);
});

Deno.test("campaign() elects a leader in every round when two candidates resign immediately", async () => {
  await using election = await TestElection.start();
  const candidates = [await election.candidate("a"), await election.candidate("b")];
  const held = new Set<Leadership>();
  await Promise.all(candidates.map(async (candidate) => {
    for (let round = 0; round < RESIGNATIONS; round++) {
      const leadership = await candidate.campaign();
      assert.equal(held.size, 0, "two lead at once");
      held.add(leadership);
      leadership.lost.addEventListener("abort", () => held.delete(leadership));
      await leadership.release();
    }
  }));
  const { stat } = await election.observer.getChildren(layout.latch);
  assert.equal(stat.numChildren, 0);
  // cversion counts created and deleted nodes: there was exactly one node per leadership.
  assert.equal(stat.cversion, 2 * 2 * RESIGNATIONS);
  for (const candidate of candidates) await candidate[Symbol.asyncDispose]();
});

Deno.test("campaign() ignores other children of the latch, and warns about each once", async () => {
  await using election = await TestElection.start();
  const { observer } = election;
  for (const name of ["0config", "lock-0000000000", "latch-x", "!"]) {
    await observer.create(joinPath(layout.latch, name), new Uint8Array(100_000).fill(0xff));
  }
  const { first, second, leadership, waiting } = await election.queuedPair();
  await leadership.release();
  await waiting;
  for (const candidate of [first, second]) {
    assert.equal(candidate.log.length, 4, candidate.log.join(""));
    assert.equal(candidate.logged(/WARN .* is not a candidate path=.*\/latch\/0config$/m), 1);
  }
});

Deno.test("campaign() waits for a candidate whose node has unreadable data", async () => {
  await using election = await TestElection.start();
  const { observer } = election;
  const data = new Uint8Array(500_000).fill(0xff);
  const path = joinPath(layout.latch, "latch-");
  const { path: foreign } = await observer.create(path, data, { mode: "ephemeralSequential" });
  await using candidate = await election.candidate("one");
  const waiting = candidate.campaign();
  await until(() => election.nodes(), (nodes) => nodes.length === 2);
  await observer.delete(foreign);
  await waiting;
});
