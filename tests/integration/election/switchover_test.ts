import assert from "node:assert/strict";
import {
  decodeRequest,
  encodeRequest,
  MAX_SWITCHOVER_MS,
} from "../../../src/election/switchover/documents.ts";
import { until } from "../../support/until.ts";
import { randomSource } from "../../support/random_source.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { layout, openSession, TestElection } from "./test_election.ts";
import {
  addSilentCandidate,
  Master,
  type MasterFaults,
  requestSwitchover,
} from "./switchover_master.ts";
import { LeadershipLog } from "./leadership_log.ts";
import { SwitchoverReader } from "../../../src/election/switchover/state_reader.ts";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { monotonicNow } from "../../../src/base/clock.ts";

const ROUNDS = shortOrFull(10, 50);
const PORTS = [8081, 8082, 8083] as const;
const [FIRST, SECOND, THIRD] = PORTS.map((port) => `localhost:${port}`) as [string, string, string];

/** Three masters: the first one leads, and the others are in the queue in order. */
async function threeMasters(faults: Partial<Record<number, MasterFaults>> = {}) {
  const election = await TestElection.start();
  const leaderships = new LeadershipLog();
  const masters: Master[] = [];
  for (const port of PORTS) {
    masters.push(await Master.start(election, port, leaderships, faults[port]));
    await election.queued(...PORTS.slice(0, masters.length).map((port) => `localhost:${port}`));
  }
  await leaderships.next(0n);
  const [first, second, third] = masters as [Master, Master, Master];
  return {
    election,
    leaderships,
    first,
    second,
    third,
    async [Symbol.asyncDispose]() {
      for (const master of masters) await master[Symbol.asyncDispose]();
      await election[Symbol.asyncDispose]();
    },
  };
}

/** Waits until the queue consists of these candidates in any order. */
async function allQueued(election: TestElection): Promise<void> {
  const all = String([FIRST, SECOND, THIRD]);
  await until(() => election.queue(), (queue) => String(queue.toSorted()) === all);
}

function median(values: readonly number[], quantile = 0.5): number {
  return Math.round(values.toSorted((a, b) => a - b)[Math.floor(values.length * quantile)]! * 10) /
    10;
}

Deno.test("switchOver() makes the named candidate the leader, and there are never two", async () => {
  await using cluster = await threeMasters();
  const { election, leaderships } = cluster;
  const random = randomSource();
  const gaps: number[] = [];
  const totals: number[] = [];
  let leading = FIRST;
  for (let round = 0; round < ROUNDS; round++) {
    await allQueued(election);
    const standbys = [FIRST, SECOND, THIRD].filter((name) => name !== leading);
    const to = standbys[random.below(2)]!;
    const outcome = await requestSwitchover(election.observer, { to });
    assert.equal(
      outcome.kind,
      "switched",
      `${random.seed} round ${round}: ${Deno.inspect(outcome)}`,
    );
    if (outcome.kind !== "switched") return;
    gaps.push(outcome.gapMs ?? NaN);
    totals.push(outcome.totalMs);
    const entry = leaderships.all.at(-1)!;
    assert.equal(entry.candidate.participant, to, random.seed);
    assert.equal(outcome.leader.leaderSessionId, entry.leadership.leaderSessionId);
    assert.equal(leaderships.all.length, round + 2, `${random.seed}: somebody else led in between`);
    assert.equal(await election.observer.exists(layout.switchover.request), undefined);
    leading = to;
  }
  await allQueued(election);
  leaderships.assertNoOverlap(random.seed);
  console.log(
    `switchover gap: median ${median(gaps)} ms, p95 ${median(gaps, 0.95)} ms; ` +
      `total: median ${median(totals)} ms, p95 ${median(totals, 0.95)} ms`,
  );
});

Deno.test("switchOver() takes the first standby if none is named", async () => {
  await using cluster = await threeMasters();
  const outcome = await requestSwitchover(cluster.election.observer, {});
  assert.equal(outcome.kind, "switched");
  assert.equal(cluster.leaderships.all.at(-1)!.candidate.participant, SECOND);
});

Deno.test("switchOver() keeps other candidates out of the queue until the target leads", async () => {
  const work = Promise.withResolvers<void>();
  await using cluster = await threeMasters({ 8081: { work: work.promise } });
  const { election, first, leaderships } = cluster;
  const outcome = requestSwitchover(election.observer, { to: THIRD });
  await first.asked.promise;
  assert.deepEqual(await election.queue(), [FIRST, THIRD]);
  await using late = await Master.start(election, 8084, leaderships);
  // Each response of the server gives the new candidate another event-loop turn.
  for (let turns = 0; turns < 20; turns++) await late.candidate.zk.exists("/");
  assert.deepEqual(await election.queue(), [FIRST, THIRD]);
  work.resolve();
  assert.equal((await outcome).kind, "switched");
  await until(() => election.queue(), (queue) => queue.length === 4);
  assert.equal((await election.queue())[0], THIRD);
});

Deno.test("switchOver() reports the leader if the target dies when it is ready", async () => {
  const work = Promise.withResolvers<void>();
  await using cluster = await threeMasters({ 8081: { work: work.promise } });
  const { election, leaderships, first, third } = cluster;
  const outcome = requestSwitchover(election.observer, { to: THIRD });
  await first.asked.promise;
  await third.die();
  work.resolve();
  const end = await outcome;
  assert.ok(end.kind === "failed" && end.why === "target-gone", Deno.inspect(end));
  const [old, next] = leaderships.all.map(({ leadership }) => leadership);
  assert.equal(end.leader?.leaderSessionId, next!.leaderSessionId);
  assert.ok(next!.epoch > old!.epoch);
  await until(() => election.queue(), (queue) => String(queue.toSorted()) === `${FIRST},${SECOND}`);
  assert.equal(leaderships.all.length, 2);
  leaderships.assertNoOverlap("");
});

Deno.test("switchOver() rolls back to the old leader if the target publishes no address in time", async () => {
  await using cluster = await threeMasters({ 8083: { isSilent: true } });
  const { election, leaderships, third } = cluster;
  // The target must become the leader within this time, also on a busy machine.
  const outcome = await requestSwitchover(election.observer, { to: THIRD, timeoutMs: 3000 });
  assert.equal(outcome.kind, "failed", Deno.inspect(outcome));
  assert.deepEqual(leaderships.all.map(({ candidate }) => candidate.participant), [
    FIRST,
    THIRD,
    FIRST,
  ]);
  assert.equal(
    outcome.kind === "failed" && outcome.leader?.leaderSessionId,
    leaderships.all[2]!.leadership.leaderSessionId,
  );
  assert.equal(third.candidate.logged(/not completed in time, releasing leadership/), 1);
  assert.match(String(leaderships.all[1]!.leadership.handover.reason), /not completed in time/);
  await allQueued(election);
  leaderships.assertNoOverlap("");
});

Deno.test("switchOver() changes nothing if a master does not step aside, and the others rejoin", async () => {
  await using cluster = await threeMasters();
  const { election, leaderships, second } = cluster;
  await using hung = await openSession(election.server.address);
  await addSilentCandidate(hung, "hung", { isMaster: true });
  const outcome = await requestSwitchover(election.observer, { to: THIRD, timeoutMs: 3000 });
  assert.equal(outcome.kind === "failed" && outcome.why, "timeout", Deno.inspect(outcome));
  assert.equal(outcome.kind === "failed" && outcome.leader?.details?.webuiPort, 8081);
  assert.equal(second.candidate.logged(/leaving the queue/), 1);
  await election.queued(FIRST, THIRD, "hung", SECOND);
  assert.equal(leaderships.all.length, 1);
  assert.equal(leaderships.all[0]!.leadership.handover.aborted, false);
  assert.equal(await election.observer.exists(layout.switchover.ready), undefined);
});

Deno.test("standbys rejoin when the client that requested a switchover dies", async () => {
  await using cluster = await threeMasters();
  const { election, leaderships } = cluster;
  await using hung = await openSession(election.server.address);
  await addSilentCandidate(hung, "hung", { isMaster: true });
  const operator = await openSession(election.server.address);
  const outcome = requestSwitchover(operator, { to: THIRD }).catch((error) => error);
  await election.queued(FIRST, THIRD, "hung");
  await operator.close();
  assert.equal((await outcome).code, "SessionClosed");
  await election.queued(FIRST, THIRD, "hung", SECOND);
  assert.equal(leaderships.all.length, 1);
});

Deno.test("standbys rejoin after the request's timeout, even if the request still exists", async () => {
  await using cluster = await threeMasters();
  const { election } = cluster;
  await using hung = await openSession(election.server.address);
  await addSilentCandidate(hung, "hung", { isMaster: true });
  await request(election, { timeoutMs: 3000 });
  await election.queued(FIRST, THIRD, "hung");
  await election.queued(FIRST, THIRD, "hung", SECOND);
  assert.notEqual(await election.observer.exists(layout.switchover.request), undefined);
});

Deno.test("standbys rejoin when the target is gone, so that one can lead", async () => {
  await using cluster = await threeMasters();
  const { election, third } = cluster;
  await using hung = await openSession(election.server.address);
  await addSilentCandidate(hung, "hung", { isMaster: true });
  await request(election, { timeoutMs: 600_000 });
  await election.queued(FIRST, THIRD, "hung");
  await third.die();
  await election.queued(FIRST, "hung", SECOND);
});

Deno.test("a switchover works with a candidate other than masterd behind the target, but not before it", async () => {
  await using election = await TestElection.start();
  const leaderships = new LeadershipLog();
  await using _first = await Master.start(election, 8081, leaderships);
  await leaderships.next(0n);
  await using _second = await Master.start(election, 8082, leaderships);
  await election.queued(FIRST, SECOND);
  await using foreign = await openSession(election.server.address);
  await addSilentCandidate(foreign, "curator", { isMaster: false });
  await using _third = await Master.start(election, 8083, leaderships);
  await election.queued(FIRST, SECOND, "curator", THIRD);
  const { observer } = election;
  assert.deepEqual(await requestSwitchover(observer, { to: THIRD }), {
    kind: "refused",
    refusal: { kind: "foreign-between", participant: "curator", target: THIRD },
  });
  assert.equal((await requestSwitchover(observer, { to: SECOND })).kind, "switched");
  await until(() => election.queue(), (queue) => queue.length === 4);
  assert.deepEqual((await election.queue()).slice(0, 2), [SECOND, "curator"]);
});

Deno.test("switchOver() is rejected during another switchover, and works afterwards", async () => {
  const work = Promise.withResolvers<void>();
  await using cluster = await threeMasters({ 8081: { work: work.promise } });
  const { election, first } = cluster;
  const outcome = requestSwitchover(election.observer, { to: THIRD });
  await first.asked.promise;
  await using other = await openSession(election.server.address);
  assert.deepEqual(await requestSwitchover(other, { to: THIRD }), {
    kind: "refused",
    refusal: { kind: "under-way", target: THIRD },
  });
  work.resolve();
  assert.equal((await outcome).kind, "switched");
  await allQueued(election);
  assert.equal((await requestSwitchover(other, { to: SECOND })).kind, "switched");
});

Deno.test("switchOver() deletes its request when it is aborted", async () => {
  await using cluster = await threeMasters();
  const { election } = cluster;
  await using hung = await openSession(election.server.address);
  await addSilentCandidate(hung, "hung", { isMaster: true });
  const interruption = new AbortController();
  const outcome = requestSwitchover(election.observer, { to: THIRD, signal: interruption.signal });
  const reason = new Error("the operator interrupts");
  const rejected = assert.rejects(outcome, reason);
  await election.queued(FIRST, THIRD, "hung");
  interruption.abort(reason);
  await rejected;
  assert.equal(await election.observer.exists(layout.switchover.request), undefined);
  await election.queued(FIRST, THIRD, "hung", SECOND);
});

Deno.test("candidates ignore an unreadable request and log this once", async () => {
  await using cluster = await threeMasters();
  const { election, leaderships, first, second, third } = cluster;
  const { observer } = election;
  const { request: path } = layout.switchover;
  const isLogged = () =>
    [first, second, third].every(({ candidate }) =>
      candidate.logged(/ignoring an invalid switchover request/) === 1
    );
  await observer.createPath(path);
  await until(isLogged, Boolean);
  assert.deepEqual(await requestSwitchover(observer, {}), {
    kind: "refused",
    refusal: { kind: "foreign-request", path },
  });
  await observer.delete(path);
  assert.equal((await requestSwitchover(observer, {})).kind, "switched");
  await allQueued(election);
  assert.equal(leaderships.all.length, 2);
});

Deno.test("an old ready node does not prevent a switchover", async () => {
  await using cluster = await threeMasters();
  const { observer } = cluster.election;
  await observer.createPath(layout.switchover.ready);
  await observer.setData(layout.switchover.ready, new Uint8Array(10_000).fill(0xff));
  assert.equal((await requestSwitchover(observer, { to: THIRD })).kind, "switched");
});

/** Requests a switchover to the third master without waiting for it. */
async function request(election: TestElection, { timeoutMs }: { timeoutMs: number }) {
  const { observer } = election;
  const { request: path } = layout.switchover;
  await observer.createPath(path.slice(0, path.lastIndexOf("/")));
  const latchName = (await election.pathOf(THIRD)).slice(layout.latch.length + 1);
  const target = { participant: THIRD, latchName };
  const data = encodeRequest({ id: crypto.randomUUID(), target, from: FIRST, timeoutMs });
  await observer.create(path, data, { mode: "ephemeral" });
}

Deno.test("a request of 0.5.0 that waits for units outlasts its timeout", async () => {
  await using election = await TestElection.start();
  const stored =
    '{"format":1,"id":"7","target":{"participant":"b:1","latchName":"x"},"from":"a:1","timeoutMs":1,"waitsForUnits":true}';
  const request = decodeRequest(new TextEncoder().encode(stored))!;
  const reader = new SwitchoverReader(election.observer, { layout, logger: SILENT_LOGGER });
  assert.ok(reader.deadlineOf(request) > monotonicNow() + MAX_SWITCHOVER_MS);
});
